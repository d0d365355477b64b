from _re import Match, Pattern, PatternError, compile, error, escape, findall, finditer, fullmatch, match, purge, search
from _re import split, sub, subn


class RegexFlag(int):
    """Behaves like an IntFlag, without pulling `enum` into every program that uses a flag."""
    _names = {256: "ASCII", 2: "IGNORECASE", 4: "LOCALE", 32: "UNICODE", 8: "MULTILINE", 16: "DOTALL", 64: "VERBOSE",
              128: "DEBUG"}
    value = property(int)

    @property
    def name(self):
        return "|".join([name for bit, name in self._names.items() if self & bit]) or "NOFLAG"

    def __repr__(self): return "re." + self.name.replace("|", "|re.") + (f"|{self >> 9 << 9:#x}" if self >> 9 else "")
    def __len__(self): return self.bit_count()
    def __contains__(self, other): return self & other == other
    def __iter__(self): return (RegexFlag(bit) for bit in self._names if self & bit)
    def __invert__(self): return RegexFlag(~int(self) & 511)
    def __or__(self, other): return RegexFlag(int(self) | int(other))
    def __and__(self, other): return RegexFlag(int(self) & int(other))
    def __xor__(self, other): return RegexFlag(int(self) ^ int(other))

    __ror__, __rand__, __rxor__ = __or__, __and__, __xor__


NOFLAG = RegexFlag.NOFLAG = RegexFlag(0)
IGNORECASE = RegexFlag.IGNORECASE = I = RegexFlag.I = RegexFlag(2)
LOCALE = RegexFlag.LOCALE = L = RegexFlag.L = RegexFlag(4)
MULTILINE = RegexFlag.MULTILINE = M = RegexFlag.M = RegexFlag(8)
DOTALL = RegexFlag.DOTALL = S = RegexFlag.S = RegexFlag(16)
UNICODE = RegexFlag.UNICODE = U = RegexFlag.U = RegexFlag(32)
VERBOSE = RegexFlag.VERBOSE = X = RegexFlag.X = RegexFlag(64)
DEBUG = RegexFlag.DEBUG = RegexFlag(128)
ASCII = RegexFlag.ASCII = A = RegexFlag.A = RegexFlag(256)
