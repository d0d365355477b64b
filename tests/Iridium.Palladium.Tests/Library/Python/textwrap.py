# Paragraphs of a width, indents added and taken away.
import textwrap

text = "The quick brown fox jumped over the lazy dog-house, twice;   honestly -- extraordinarily so."
for width in (12, 20, 40):
    print(textwrap.fill(text, width))
print(textwrap.wrap(text, 15, max_lines=3, placeholder="…"), textwrap.wrap("abcdefghij kl", 4), textwrap.wrap(""))
print(textwrap.wrap("a abcdefgh", 3, break_long_words=False), textwrap.wrap("well-known", 6, break_on_hyphens=False))
print(textwrap.fill("one two three four", 12, initial_indent="* ", subsequent_indent="  "))
print(textwrap.shorten("Hello   wide  world", 12), textwrap.shorten("Hello world", 11))
block = """
    first
      second

    third
"""
print(repr(textwrap.dedent(block)), repr(textwrap.indent("a\n\n b\n", "> ")), repr(textwrap.indent("a\n\nb", "-", lambda line: True)))
for options in ({"width": 0}, {"width": 3, "max_lines": 1}):
    try:
        textwrap.wrap("abc", **options)
    except ValueError as error:
        print(error)
