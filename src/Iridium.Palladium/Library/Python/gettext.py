# Catalogs are not read: every message stays as it is written.


def gettext(message): return message
def dgettext(domain, message): return message
def pgettext(context, message): return message
def dpgettext(domain, context, message): return message
def ngettext(msgid1, msgid2, n): return msgid1 if n == 1 else msgid2
def dngettext(domain, msgid1, msgid2, n): return ngettext(msgid1, msgid2, n)
def npgettext(context, msgid1, msgid2, n): return ngettext(msgid1, msgid2, n)
def dnpgettext(domain, context, msgid1, msgid2, n): return ngettext(msgid1, msgid2, n)
def find(domain, localedir=None, languages=None, all=False): return [] if all else None


class NullTranslations:
    def __init__(self, fp=None):
        self._fallback = None

    def add_fallback(self, fallback):
        if self._fallback:
            self._fallback.add_fallback(fallback)
        else:
            self._fallback = fallback

    def info(self): return {}
    def charset(self): return None
    def gettext(self, message): return self._fallback.gettext(message) if self._fallback else message
    def pgettext(self, context, message): return self._fallback.pgettext(context, message) if self._fallback else message
    def ngettext(self, msgid1, msgid2, n): return (self._fallback.ngettext if self._fallback else ngettext)(msgid1, msgid2, n)

    def npgettext(self, context, msgid1, msgid2, n):
        return (self._fallback.npgettext if self._fallback else npgettext)(context, msgid1, msgid2, n)


def translation(domain, localedir=None, languages=None, class_=None, fallback=False):
    if not fallback:
        raise FileNotFoundError(2, "No translation file found for domain", domain)
    return NullTranslations()
