from datetime import datetime, timedelta, timezone
from email import utils

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


for text in ["Ada <ada@example.org>", '"Lovelace, Ada \\"A\\"" <a.b@c.d>', "ada@example.org (Ada L)", "<a@b>", "Ada B. King (x) <a@b>", "ada",
             "", "a@b, c@d", "a@b@c", "a@b <c@d>", "a@", '"a b"@c', "Zoë <z@é.fr>", "a@b)", "not an address"]:
    print(utils.parseaddr(text))
print(utils.getaddresses(["A <a@b>, c@d", '"x, y" <e@f>']), utils.getaddresses(["team: a@b, c@d;"]), utils.getaddresses(["a@b <c@d>"]))
for pair in ("Ada", "a@b"), ("", "a@b"), ('L, "A"', "a@b"), ("Zoë Smith", "a@b"), ("日本語", "a@b"):
    print(utils.formataddr(pair))
for text in ["Mon, 02 Mar 2026 10:00:00 +0100", "2 Mar 26 10:00 EST", "Sunday, 06-Nov-94 08:49:37 GMT", "Sun Nov  6 08:49:37 1994",
             "Mon,2 March 2026 1:02:03 -0000", "2 Mar 2026 10:00:00-0330", "2 Mar 2026 10:00:00 +0100 (CET)", "31 Feb 2026 10:00", "soon", ""]:
    print(utils.parsedate_tz(text), end=" ")
    attempt(utils.parsedate_to_datetime, text)
moment = datetime(2026, 3, 2, 10, 0, tzinfo=timezone(timedelta(hours=-3.5)))
print(utils.format_datetime(moment), utils.format_datetime(moment.replace(tzinfo=None)), utils.formatdate(0), utils.formatdate(1e9, usegmt=True))
attempt(utils.format_datetime, moment, True)
print(utils.mktime_tz(utils.parsedate_tz("2 Mar 2026 10:00 +0100")), utils.make_msgid("x", "example.org").endswith(".x@example.org>"))
print(utils.quote('a"\\'), utils.unquote('"a\\"b"'), utils.unquote("<a>"), utils.encode_rfc2231("é a", "utf-8"), utils.decode_rfc2231("a'b'c"))
