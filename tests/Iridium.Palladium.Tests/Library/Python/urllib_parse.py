# Addresses taken apart, joined, quoted; queries there and back.
from urllib.parse import parse_qs, parse_qsl, quote, quote_plus, unquote, unquote_plus, urlencode, urljoin, urlparse, urlsplit

address = urlparse("https://ann:pw@www.Example.com:8080/a/b;p?q=1&r=2#top")
print(address, address.hostname, address.port, address.username, address.geturl(), address._replace(query="").geturl())
print(urlsplit("//host/path"), urlsplit("mailto:a@b.c").path, urlparse("/a?b").query)
for link in ("g", "./g/", "../g", "/g", "//g", "?y", "#s", "https://other", "../../../g", ""):
    print(repr(link), urljoin("http://a/b/c/d;p?q", link))
print(quote("a b/ü&"), quote("a/b", safe=""), quote_plus("a b&"), unquote("a%20b%C3%BC%zz"), unquote_plus("a+b%2B"))
print(urlencode({"a": 1, "b": "x y", "c": "ü"}), urlencode([("k", [1, 2])], doseq=True))
print(parse_qs("a=1&b=&a=2&c=%20x"), parse_qsl("a=1&b=", keep_blank_values=True))
try:
    print(urlparse("http://a:port/").port)
except ValueError as error:
    print(error)
