from _re import Match, Pattern, PatternError, compile, error, escape, findall, finditer, fullmatch, match, purge, search
from _re import split, sub, subn


class RegexFlag(int):
    """Behaves as an IntFlag, without bringing `enum` into every program that ignores case."""
    _names = {256: "ASCII", 2: "IGNORECASE", 4: "LOCALE", 32: "UNICODE", 8: "MULTILINE", 16: "DOTALL", 64: "VERBOSE",
              128: "DEBUG"}
    value = property(int)

    @property
    def name(self):
        return "|".join([name for bit, name in self._names.items() if self & bit]) or "NOFLAG"

    def __repr__(self): return "re." + self.name.replace("|", "|re.")
    def __contains__(self, other): return self & other == other
    def __or__(self, other): return RegexFlag(int(self) | int(other))
    def __and__(self, other): return RegexFlag(int(self) & int(other))
    def __xor__(self, other): return RegexFlag(int(self) ^ int(other))

    __ror__, __rand__, __rxor__ = __or__, __and__, __xor__


NOFLAG = RegexFlag.NOFLAG = RegexFlag(0)
IGNORECASE = RegexFlag.IGNORECASE = I = RegexFlag(2)
LOCALE = RegexFlag.LOCALE = L = RegexFlag(4)
MULTILINE = RegexFlag.MULTILINE = M = RegexFlag(8)
DOTALL = RegexFlag.DOTALL = S = RegexFlag(16)
UNICODE = RegexFlag.UNICODE = U = RegexFlag(32)
VERBOSE = RegexFlag.VERBOSE = X = RegexFlag(64)
DEBUG = RegexFlag.DEBUG = RegexFlag(128)
ASCII = RegexFlag.ASCII = A = RegexFlag(256)
