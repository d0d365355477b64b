# Signs with a meaning in HTML, there and back.
import html

text = """<a href="x">'Tom' & Jerry</a>"""
print(html.escape(text), html.escape(text, quote=False), html.unescape(html.escape(text)) == text)
print(html.unescape("&lt;&copy;&eacute;&#233;&#xE9;&euro;&hellip;&amp;amp; &unknown; &copy 5 &#0; & &;"))
