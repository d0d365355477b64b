import io
from xml.parsers import expat
from xml.sax.saxutils import XMLGenerator
from xml.sax.xmlreader import AttributesImpl

TEXT = '<!DOCTYPE a [<!ENTITY e "x">]><a xmlns:n="urn:n" k="1"><n:b n:c="2">t&amp;&e;<![CDATA[<]]></n:b><!--c--><?p q?></a>'
for separator in None, " ":
    parser = expat.ParserCreate(namespace_separator=separator)
    parser.buffer_text, parser.ordered_attributes = True, bool(separator)
    for event in ("StartElement EndElement CharacterData Comment ProcessingInstruction StartNamespaceDecl EndNamespaceDecl "
                  "StartCdataSection EntityDecl").split():
        setattr(parser, f"{event}Handler", lambda *arguments, event=event: print(event, arguments))
    parser.ParseFile(io.BytesIO(TEXT.encode()))
try:
    expat.ParserCreate().Parse("<a>\n</b>", True)
except expat.ExpatError as error:
    print(error, error.lineno, error.offset, expat.ErrorString(error.code))

for out, is_short in (io.StringIO(), True), (io.BytesIO(), False):
    writer = XMLGenerator(out, "ascii", is_short)
    writer.startDocument()
    writer.startPrefixMapping("n", "urn:n")
    writer.startElementNS(("urn:n", "a"), None, {(None, "k"): '"'})
    writer.startElement("b", AttributesImpl({"c": "<"}))
    writer.endElement("b")
    writer.characters("é&")
    writer.endElementNS(("urn:n", "a"), None)
    writer.endDocument()
    print(out.getvalue())
