import codecs
import io

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


for text in "bücher", "ドメイン-名例", "plain", "":
    print(text.encode("punycode"), text.encode("punycode").decode("punycode") == text)
print("Bücher.Straße。example.".encode("idna"), b"xn--bcher-kva.example".decode("idna"), bytes("ü", "idna"), bytearray("ü", "punycode"))
for text in "1 + 1 = 2", "A≢Α.", "☺-", "日本語", "é😀a~":
    print(text.encode("utf-7"), str(text.encode("utf-7"), "utf7") == text)
attempt("a..b".encode, "idna")
attempt(b"a-!".decode, "punycode")
attempt("a".encode, "no such")
print([codecs.lookup(name).name for name in ("UTF8", "latin-1", "US-ASCII", "utf_16_le", "windows-1252", "hex")])
print(codecs.getencoder("utf-8")("é"), codecs.utf_8_decode(b"a\xc3"), codecs.utf_8_decode(b"\xffa\xc3", "replace"), codecs.utf_16_le_decode(b"a\0b"))
for name in "utf-8", "utf-8-sig", "utf-16", "utf-32-be":
    data = b"".join(codecs.iterencode("é😀", name))
    print(data, list(codecs.iterdecode([bytes([byte]) for byte in data], name)))
attempt(codecs.getincrementaldecoder("utf-8")().decode, b"\xc3", True)
stream = io.BytesIO()
codecs.getwriter("utf-16")(stream).writelines(["é\n", "b"])
print(stream.getvalue(), list(codecs.getreader("utf-16")(io.BytesIO(stream.getvalue()))))
backwards = codecs.CodecInfo(lambda text, errors="strict": (text[::-1].encode(), len(text)),
                             lambda data, errors="strict": (bytes(data).decode()[::-1], len(data)), name="backwards")
codecs.register({"back_wards": backwards}.get)
print("abc".encode("Back-Wards"), b"abc".decode("back_wards"), codecs.encode("ab", "back wards"), codecs.lookup("back_wards").name)
