# A program always runs in the "C" locale with UTF-8, so that it behaves the same on every node.
LC_CTYPE, LC_NUMERIC, LC_TIME, LC_COLLATE, LC_MONETARY, LC_MESSAGES, LC_ALL = range(7)
CHAR_MAX = 127


class Error(Exception):
    pass


def setlocale(category, locale=None):
    if locale not in (None, "", "C", "POSIX", "C.UTF-8", "C.utf8", (None, None)):
        raise Error("unsupported locale setting")
    return "C"


def localeconv():
    return {
        **dict.fromkeys("int_curr_symbol currency_symbol mon_decimal_point mon_thousands_sep positive_sign negative_sign".split(), ""),
        **dict.fromkeys("""int_frac_digits frac_digits p_cs_precedes p_sep_by_space n_cs_precedes n_sep_by_space p_sign_posn
                           n_sign_posn""".split(), CHAR_MAX),
        "mon_grouping": [], "decimal_point": ".", "thousands_sep": "", "grouping": []}


def currency(val, symbol=True, grouping=False, international=False):
    raise ValueError("Currency formatting is not possible using the 'C' locale.")


def getlocale(category=LC_CTYPE): return ("C", "UTF-8") if category == LC_CTYPE else (None, None)
def getdefaultlocale(envvars=()): return "C", "UTF-8"
def getencoding(): return "utf-8"
def getpreferredencoding(do_setlocale=True): return "utf-8"
def strcoll(os1, os2, /): return (os1 > os2) - (os1 < os2)
def strxfrm(string, /): return string
def delocalize(string): return string
def atof(string, func=float): return func(string)
def atoi(string): return int(string)
def format_string(f, val, grouping=False, monetary=False): return f % val
