import copy
import io
import xml.etree.ElementTree as ET
from xml.sax.saxutils import escape, quoteattr, unescape

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


source = """<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE shop [<!ENTITY who "A&#100;a"> <!ENTITY sign "<b>&who;</b>!"> <!ATTLIST line unit CDATA "kg">]>
<!-- orders --><shop xmlns:t="urn:tax" owner='&who; &lt;&#10;
x'><order id="1"><line t:vat="7">tea &amp; <![CDATA[<cake>]]></line>after<line unit="g">é</line></order>
<order id="2" rush=""><?print now?><note>&sign;</note><t:sum xmlns="urn:d"><e/></t:sum></order></shop>"""
shop = ET.fromstring(source)
print(ET.tostring(shop), shop.attrib, len(shop), list(shop.itertext()), [element.tag for element in shop.iter()], sep="\n")
for path in ["order/line", ".//line[@unit='g']", "*[@rush]", "order[2]/*", "order[last()-1]", "order[note]", "order[line='é']", ".//b/..", "order/",
             ".//line[.!='é']", ".//t:sum/{urn:d}e", ".//{*}e", ".//{urn:tax}*", ".//*[@t:vat]", "none", ".", "/a", "order[0]", "x:y", "order[@]"]:
    attempt(lambda: [(found.tag, *found.attrib.values()) for found in shop.findall(path, {"t": "urn:tax"})])
print(shop.findtext("order/line"), repr(shop.findtext("order")), shop.findtext("none", 0), shop.find("order").get("id"), shop.find("none"))

root = ET.Element("root", {"a": '"1"\n'}, b="<")
ET.SubElement(root, "item").text = "é > 1"
root.extend([ET.Comment("c"), ET.PI("p", "q"), ET.Element(ET.QName("urn:x", "br"))])
root.insert(0, copy.deepcopy(root[0]))
ET.SubElement(root[0], "br").tail = "t"
root.remove(root[1])
ET.register_namespace("x", "urn:x")
ET.indent(root)
ET.dump(root)
print(ET.tostring(root[0], "utf-8", xml_declaration=True), ET.tostring(root[0], "latin-1"), ET.tostring(root[0], method="html"))
print(ET.tostring(root[0], "unicode", "text"), ET.tostring(root[-1], default_namespace="urn:x", short_empty_elements=False))
attempt(ET.tostring, ET.Element("a", b=1))
attempt(root.append, "a")
file = io.BytesIO()
ET.ElementTree(root[0]).write(file, "utf-16")
print(ET.parse(io.BytesIO(file.getvalue())).getroot().text, ET.XML("<?xml version='1.0' encoding='latin-1'?><a>é</a>".encode("latin-1")).text)
print([(event, getattr(value, "tag", value)) for event, value in ET.iterparse(io.StringIO("<a xmlns='u'><b/></a>"), ("start", "end", "start-ns"))])
parser = ET.XMLParser(target=ET.TreeBuilder(insert_comments=True))
for byte in "<a b='&#233;'>é\r\n<!--c--><![CDATA[d]]></a >".encode():
    parser.feed(bytes([byte]))
print(ET.tostring(parser.close()))
for text in ["", "text", "<a>", "<a", "<a></b>", "<a/><b/>", "<a/>x", "<a b=1/>", "<a b='1' b='2'/>", "<a b='<'/>", "<a>&x;</a>", "<a>a & b</a>",
             "<a>&#0;</a>", "<a>\n \1</a>", "<p:a/>", " <?xml version='1.0'?><a/>", "<a><!-- - -- --></a>", "<a>]]></a>", "<1/>", b"<a>\xff</a>",
             "<!DOCTYPE a [<!ENTITY e '&e;'>]><a>&e;</a>", "<!DOCTYPE a [<!ENTITY e SYSTEM 'file:///etc/passwd'>]><a>&e;</a>"]:
    attempt(ET.fromstring, text)
print(escape("<&>"), unescape("&amp;lt;&gt;"), quoteattr('a"b'), quoteattr("'\"\n"))
