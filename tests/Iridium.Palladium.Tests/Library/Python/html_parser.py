from html.parser import HTMLParser


class Events(HTMLParser):
    def reset(self):
        super().reset()
        self.events = []

    for kind in "starttag endtag data charref entityref comment decl pi".split():
        vars()[f"handle_{kind}"] = lambda self, *values, kind=kind: self.events.append((kind, *values, *self.getpos()))

    def unknown_decl(self, data): self.events.append(("unknown", data))


def show(*pieces, **options):
    parser = Events(**options)
    for piece in pieces:
        parser.feed(piece)
    parser.close()
    print(parser.events, parser.get_starttag_text())


show('<!DOCTYPE html>\n<P Class="a &amp; b" hidden x=1 y = \'>\' z="">tea &amp; cake&#33;</P >\n<br/><img src=a/b />')
show("<script>if (a < b) { x = '</p>&amp;' }</SCRIPT><style></style>after")
show("<!-- a -- b --><?php x ?><![CDATA[ <a> ]]><!bogus></></1>")
show("a < b <", "3 <a", " href='x", "'>&am", "p; <b")
show("&lt;&#x41;&#66 &unknown; & x", convert_charrefs=False)
show("<a b c=d e='f'g / h>text<!-- never closed")
