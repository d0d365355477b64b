"""Makes random programs. The same seed gives the same program."""
import random

SHOW = '''def show(call):
    try:
        print(repr(call()))
    except Exception as error:
        print(f"{type(error).__name__}: {error}")

'''


class Maker:
    """Expressions of a wanted type, up to a depth."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.pick = self.random.choice

    def many(self, make, least=0, most=4):
        return [make() for _ in range(self.random.randint(least, most))]

    # Numbers

    def integer(self, depth=2):
        if depth == 0 or self.random.random() < 0.3:
            return self.pick(["0", "1", "-1", "2", "3", "7", "10", "-5", "255", "1000", "True", "2**31", "-2**63", "2**63 - 1",
                              "10**18", "12345678901234567890", "0xff", "1_000", str(self.random.randint(-10**6, 10**6))])
        left, right = self.integer(depth - 1), self.integer(depth - 1)
        return self.pick([
            f"({left} + {right})", f"({left} - {right})", f"({left} * {right})", f"({left} // {right})", f"({left} % {right})",
            f"({left} & {right})", f"({left} | {right})", f"({left} ^ {right})", f"({left} << {len(right) * 7 % 70})",
            f"({left} >> {len(right) % 9})", f"(-{left})", f"(~{left})", f"abs({left})", f"(({left}) ** {len(right) % 5})",
            f"min({left}, {right})", f"max({left}, {right})", f"round({left}, -{len(left) % 4})", f"({left}).bit_length()",
            f"int({self.float(depth - 1)})", f"len({self.text(depth - 1)})", f"sum({self.list(depth - 1)})",
            f"({left} if {self.truth(depth - 1)} else {right})", f"pow({left}, {len(right) % 6}, {right})",
            f"int({self.pick(['0', '12', ' -7 ', '1_0', 'x', '١٢', 'ff', '0x1f', '1.5', ''])!r}{self.pick(['', ', 16', ', 0', ', 2'])})",
        ])

    def float(self, depth=2):
        if depth == 0 or self.random.random() < 0.3:
            return self.pick(["0.0", "-0.0", "0.1", "1.5", "2.5", "-3.75", "1e16", "1e-7", "123456.789", "1e22", "1e300", "3.0", "0.3",
                              "float('inf')", "float('nan')", "5e-324", "2.675", "1/3", repr(self.random.uniform(-1000, 1000)),
                              repr(self.random.random() * 10 ** self.random.randint(-30, 30))])
        left, right = self.number(depth - 1), self.float(depth - 1)
        return self.pick([
            f"({left} + {right})", f"({left} - {right})", f"({left} * {right})", f"({left} / {right})", f"({left} // {right})",
            f"({left} % {right})", f"({right} ** {self.pick(['2', '0.5', '-1', '3', '0'])})", f"round({right}, {len(right) % 5})",
            f"float({left})", f"abs({right})", f"math.floor({right})", f"math.ceil({right})", f"math.sqrt({left})", f"divmod({left}, {right})",
            f"float({self.pick(['1e5', ' .5 ', 'nan', '-Infinity', '1_0.5', 'x', '1e400', '0x10'])!r})", f"({right}).is_integer()",
            f"({right}).as_integer_ratio()", f"math.fsum([{left}, {right}, 0.1])", f"int({right})", f"hash({self.pick(['0.5', '1e300', '-1.0', '10**30', '-7', 'True'])})", f"complex({left}, 2)",
        ])

    def number(self, depth=2):
        return self.pick([self.integer, self.float])(depth)

    def truth(self, depth=2):
        if depth == 0:
            return self.pick(["True", "False"])
        left, right = self.any(depth - 1), self.any(depth - 1)
        return self.pick([
            f"({left} == {right})", f"({left} != {right})", f"(not {left})", f"bool({left})", f"({self.number(depth - 1)} < {self.number(depth - 1)})",
            f"({self.text(depth - 1)} < {self.text(depth - 1)})", f"({self.text(depth - 1)} in {self.text(depth - 1)})", f"({left} in {self.list(depth - 1)})",
            f"isinstance({left}, {self.pick(['int', 'str', '(int, float)', 'list', 'bool', 'int | None'])})", f"({left} and {right})", f"({left} or {right})",
            f"(1 < {self.number(depth - 1)} <= 100)", f"({self.list(depth - 1)} < {self.list(depth - 1)})", f"({left} is None)", f"({left} < {right})",
        ])

    # Texts

    words = ["", "a", "abc", "Hello, World", "  pad  ", "Straße", "ﬁn", "İstanbul", "éa\u0301", "日本語", "😀 ok 😀", "a,b,,c", "x=1;y=2", "line\nnext\r\nlast",
             "tab\tstop", "CamelCaseWord", "snake_case_word", "it's \"quoted\"", "0042", "-17", "3.14", "ΑΣ ΣΑΣ", "ǆ", "½²", "zero\0byte", "back\\slash",
             "\u2028sep", "\x1b[0m", "they're bill's", "%d %s", "{} {x}", "ÀÉÎ", "аБв", "a b  c   d", "\U0010ffff", "ab" * 5]

    def text(self, depth=2):
        if depth == 0 or self.random.random() < 0.25:
            return repr(self.pick(self.words))
        left, right, number = self.text(depth - 1), self.text(depth - 1), str(self.random.randint(-3, 12))
        return self.pick([
            f"({left} + {right})", f"({left} * {self.pick(['2', '0', '-1', '3'])})", f"{left}{self.slice()}", f"{left}[{number}]",
            f"{left}.{self.pick(['upper', 'lower', 'title', 'capitalize', 'swapcase', 'casefold', 'strip', 'lstrip', 'rstrip', 'expandtabs'])}()",
            f"{left}.{self.pick(['isdigit', 'isalpha', 'isalnum', 'isupper', 'islower', 'istitle', 'isspace', 'isnumeric', 'isdecimal', 'isidentifier', 'isprintable', 'isascii'])}()",
            f"{left}.{self.pick(['split', 'rsplit'])}({self.pick(['', repr(' '), repr(','), 'None, 1', repr('a') + ', 1', 'maxsplit=2', repr('')])})",
            f"{left}.{self.pick(['strip', 'lstrip', 'rstrip', 'removeprefix', 'removesuffix', 'partition', 'rpartition'])}({self.pick([right, repr('a'), repr(' ab')])})",
            f"{left}.replace({self.pick([right, repr('a'), repr('')])}, {right}{self.pick(['', ', 1', ', -1', ', count=2'])})",
            f"{left}.{self.pick(['find', 'rfind', 'index', 'rindex', 'count', 'startswith', 'endswith'])}({self.pick([right, repr('a'), repr('')])}{self.pick(['', ', 1', ', -3', ', 1, -1', ', None, 2'])})",
            f"{left}.{self.pick(['center', 'ljust', 'rjust'])}({number}{self.pick(['', ', ' + repr('*'), ', ' + repr('é')])})", f"{left}.zfill({number})",
            f"{left}.join({self.pick(['[' + left + ', ' + right + ']', right, self.list(depth - 1)])})", f"{left}.splitlines({self.pick(['', 'True'])})",
            f"{left}.encode({self.pick(['', repr('utf-8'), repr('latin-1'), repr('ascii') + ', ' + repr('replace'), repr('ascii'), repr('ascii') + ', ' + repr('xmlcharrefreplace'), repr('utf-16')])})",
            f"{left}.translate(str.maketrans({self.pick([repr('abc') + ', ' + repr('xyz'), '{' + repr('a') + ': None}', repr('a') + ', ' + repr('b') + ', ' + repr('c')])}))",
            f"repr({left})", f"ascii({left})", f"str({self.any(depth - 1)})", f"sorted({left})", f"{left}[::-1]", f"[ord(c) for c in {left}]", f"max({left}, default=None)",
            self.format(depth - 1), self.format(depth - 1), f"min({left}, {right}, key=len)", f"(hash(str({left})) == hash(str({right})))", f"textwrap.fill({self.text(0)} * 3, 20)",
        ])

    def format(self, depth=1):
        specification = (self.pick(["", "", "<", ">", "^", "=", "*^", "é<", "0="]) + self.pick(["", "", "+", "-", " "]) + self.pick(["", "", "", "#"]) +
                         self.pick(["", "", "0"]) + self.pick(["", "", "5", "12", "20"]) + self.pick(["", "", ",", "_"]) + self.pick(["", "", ".0", ".2", ".10"]) +
                         self.pick(["", "", "d", "f", "g", "e", "%", "s", "x", "X", "b", "o", "n", "c", "G", "E", "F"]))
        value = self.pick([self.integer, self.float, self.text, self.any])(depth)
        # Before an =, CPython 3.13.0 shows what an escape means instead of what was written.
        named = self.number(depth).replace("\\'", "").replace("\\", "/")
        percent = "%" + self.pick(["", "-", "+", " ", "0", "#"]) + self.pick(["", "8", "3", "*"]) + self.pick(["", ".2", ".0"]) + self.pick("dsrfgexXoic%aEGu")
        return self.pick([
            f"format({value}, {specification!r})", f"f'{{ {value} :{specification}}}'" if "'" not in value and "\\" not in value else f"str({value})",
            f"'{{:{specification}}}'.format({value})", f"{percent!r} % ({value},)", f"'{{0!r:>12}}|{{x[0]}}'.format({value}, x={self.list(depth)})",
            f"{percent!r} % {value}", f"'%(a)s %(b)5.1f' % {{'a': {value}, 'b': {self.number(0)}}}", f"f'{{ {named} = :.3f}}'", f"'{{}} {{}}'.format({value})",
        ])

    # Collections

    def slice(self):
        part = lambda: self.pick(["", "", "0", "1", "2", "-1", "-2", "5", "100", "-100", "None"])
        return f"[{part()}:{part()}{self.pick(['', '', ':' + self.pick(['1', '2', '-1', '-2', '3', '0'])])}]"

    def list(self, depth=2):
        if depth <= 0:
            return self.pick(["[]", "[1, 2, 3]", "[3, 1, 2, 1]", "list('hello')", "[None, 1]", "[1.5, 2, True]", "['b', 'a', 'C']", "[[1], [2, 3]]", "[*range(6)]"])
        left, right, number = self.list(depth - 1), self.list(depth - 1), self.pick(["0", "1", "2", "-1", "7"])
        return self.pick([
            f"[{', '.join(self.many(lambda: self.any(depth - 1)))}]", f"({left} + {right})", f"({left} * {number})", f"{left}{self.slice()}", f"{left}[{number}]",
            f"sorted({left}{self.pick(['', ', reverse=True', ', key=str', ', key=lambda x: -x', ', key=repr'])})", f"[x for x in {left} if x]", f"[*{left}, *{right}]",
            f"[x * 2 for x in {left}]", f"list(zip({left}, {right}))", f"list(enumerate({left}, {number}))", f"list(map(str, {left}))", f"list(reversed({left}))",
            f"[(x, y) for x in {left} for y in {right} if x != y][:5]", f"tuple({left})", f"list({self.text(depth - 1)})", f"{left}.index({number})", f"{left}.count({number})",
            f"list(range({self.integer(0)} % 50, {number}, {self.pick(['1', '-3', '2'])}))", f"{left} == {right}", f"max({left})", f"min({left}, default='none')", f"sum({left}, {number})",
            f"change({left}, lambda x: x.{self.pick(['append(5)', 'extend(' + right + ')', 'insert(1, 0)', 'pop()', 'pop(0)', 'remove(1)', 'reverse()', 'sort()', 'clear()', 'pop(9)', 'sort(key=str)'])})",
            f"change({left}, lambda x: operator.setitem(x, slice({self.pick(['0, 2', 'None, None, 2', '1, 1', '-1, None'])}), {right}))", f"any({left})", f"all({left})", f"list(filter(None, {left}))",
            f"list(itertools.{self.pick(['accumulate', 'pairwise', 'chain'])}({left}))[:4]", f"list(itertools.combinations({left}, 2))[:5]", f"list(itertools.islice({left}, {number}, 5))",
            f"sorted(collections.Counter({left}).items(), key=str)", f"collections.Counter({left}).most_common(2)", f"collections.deque({left}, maxlen=3)", f"functools.reduce(lambda a, b: a + b, {left})",
            f"sorted(set({left}), key=repr)", f"sorted(set({left}) {self.pick('&|-^')} set({right}), key=repr)", f"len(frozenset({left}))", f"{left}.copy()", f"list(dict.fromkeys({left}))",
        ])

    def dict(self, depth=2):
        if depth <= 0:
            return self.pick(["{}", "{'a': 1}", "{'b': 2, 'a': 1}", "{1: 'x', 1.0: 'y', True: 'z'}", "dict(zip('abc', range(3)))", "{(1, 2): [3]}", "{'a': {'b': [1, 2, {'c': None}]}}"])
        left, right, key = self.dict(depth - 1), self.dict(depth - 1), self.pick(["'a'", "'b'", "1", "None", "(1, 2)", "[1]"])
        return self.pick([
            "{" + ", ".join(self.many(lambda: f"{self.pick([self.text, self.integer])(0)}: {self.any(depth - 1)}")) + "}", f"ordered({left} | {right})", f"{{**{left}, **{right}}}",
            f"{left}.get({key})", f"{left}.get({key}, 'none')", f"{left}[{key}]", f"list({left}.items())", f"list({left}.keys())", f"{left}.keys()", f"{left}.values()", f"{left}.items()",
            f"{{v: k for k, v in {left}.items()}}", f"{{k: str(v) for k, v in {left}.items() if v}}", f"({key} in {left})", f"{left} == {right}", f"len({left})", f"list({left})", f"sorted({left})",
            f"change({left}, lambda x: x.{self.pick(['pop(' + key + ')', 'pop(' + key + ', None)', 'update(' + right + ')', 'setdefault(' + key + ', [])', 'popitem()', 'clear()', 'update(z=1)'])})",
            f"change({left}, lambda x: x.__setitem__({key}, 9))", f"change({left}, lambda x: x.__delitem__({key}))", f"dict({self.list(depth - 1)})", f"json.dumps({left}, sort_keys=True)",
            f"json.dumps({left}, indent=2)", f"json.loads(json.dumps({left}))", f"sorted({left}.keys() & {right}.keys(), key=str)", f"min({left}, key={left}.get)", f"dict(sorted({left}.items()))",
        ])

    def any(self, depth=2):
        return self.pick([self.integer, self.float, self.text, self.text, self.list, self.dict, lambda depth: self.pick(
            ["None", "()", "(1,)", "b'ab\\xff'", "...", "range(3)", "2+3j", "bytearray(b'x')", "True", "NotImplemented", "int", "frozenset({1})"])])(depth)

    # Modules

    def json(self):
        text = self.pick(['{"a": [1, 2.5, null, true], "b": {"c": "\\\\u00e9\\\\n"}}', '[1, 2,]', '{"a": 1, "a": 2}', '1e5', '-0', '"\\\\ud83d\\\\ude00"', '{a: 1}', '{"a" 1}', '', 'nul',
                          '[1] x', 'NaN', '-Infinity', '123456789012345678901234567890', '1.0', '  [ ]  ', '{"a": }', '"abc', '[1 2]', '01', '"\\\\x"', '{"a": "tab\\tin"}', '\\ufeff[]'])
        options = self.pick(["", "", ", indent=2", ", indent='--'", ", sort_keys=True", ", ensure_ascii=False", ", separators=(',', ':')", ", default=str", ", skipkeys=True", ", allow_nan=False"])
        return self.pick([f"json.loads('{text}')", f"json.dumps({self.any(2)}{options})", f"json.loads(json.dumps({self.any(1)}))", f"json.loads('{text}', parse_float=str)",
                          f"json.loads('{text}', object_pairs_hook=list)"])

    def when(self):
        numbers = (self.random.randint(1, 9999) if self.random.random() < 0.2 else self.random.randint(1970, 2040), self.random.randint(1, 12), self.random.randint(1, 31))
        clock = (self.random.randint(0, 23), self.random.randint(0, 59), self.random.randint(0, 59), self.pick([0, 0, 5, 123456]))
        day = f"datetime.date{numbers}"
        zone = self.pick(["", "", "", ", tzinfo=datetime.timezone.utc", ", tzinfo=datetime.timezone(datetime.timedelta(hours=-5, minutes=30))", ", tzinfo=zoneinfo.ZoneInfo('Europe/Berlin')",
                          ", tzinfo=zoneinfo.ZoneInfo('America/New_York'), fold=1"])
        moment = f"datetime.datetime({', '.join(map(str, numbers + clock))}{zone})"
        span = f"datetime.timedelta({self.pick(['days', 'hours', 'minutes', 'seconds', 'weeks', 'milliseconds', 'microseconds'])}={self.pick([1, -1, 0.5, 1.25, 100, -36, 1000000, 0])})"
        shape = "".join(self.many(lambda: "%" + self.pick("YmdHMSfzZjaAbBpIyUwWGVucxX%eF") + self.pick(["", "-", " ", "/", ":"]), 1, 5))
        iso = self.pick(["2024-02-29", "2024-02-30", "2024-01-05T10:20:30", "2024-01-05 10:20:30.123456+02:00", "20240105T102030Z", "2024-W01-3", "2024-01-05T10", "10:20", "2024-01-05T10:20:30.5", "x", ""])
        return self.pick([
            f"({moment} + {span})", f"({day} - {span})", f"({moment} - {self.pick([moment, 'datetime.datetime(2024, 1, 1)', 'datetime.datetime(2024, 1, 1, tzinfo=datetime.timezone.utc)'])})",
            f"{moment}.strftime({shape!r})", f"{moment}.isoformat({self.pick(['', repr(' '), 'timespec=' + repr('minutes'), 'timespec=' + repr('milliseconds')])})", f"str({moment})", f"{day}.strftime({shape!r})",
            f"datetime.datetime.fromisoformat({iso!r})", f"datetime.date.fromisoformat({iso!r})", f"datetime.time.fromisoformat({iso!r})", f"{moment}.timestamp()", f"{day}.isocalendar()", f"{moment}.timetuple()",
            f"datetime.datetime.strptime({moment}.strftime({shape!r}), {shape!r})", f"{moment}.astimezone(datetime.timezone.utc)", f"{moment}.astimezone(zoneinfo.ZoneInfo('Asia/Tokyo'))", f"{moment}.replace(day=31)",
            f"({span} * 3, {span} / 2, {span} // 7, -{span}, abs({span}), {span}.total_seconds(), str({span}))", f"({moment} < {moment})", f"{day}.weekday()", f"{moment}.utcoffset()", f"f'{{{moment}:%d.%m.%Y}}'",
            f"({moment}.tzname(), {moment}.dst(), {moment}.date(), {moment}.time())", f"datetime.datetime.fromtimestamp({self.random.randint(0, 2**32)}, datetime.timezone.utc)", f"({span}) % datetime.timedelta(hours=7)",
            f"datetime.datetime.strptime({self.pick(['2024-01-05', '5 Jan 2024', '05/01/24 10:20 PM', '2024-13-01', '2024-01-05 x'])!r}, {self.pick(['%Y-%m-%d', '%d %b %Y', '%d/%m/%y %I:%M %p'])!r})",
        ])

    def expression(self, depth=2):
        """A regular expression."""
        if depth == 0:
            return self.pick([r"\w", r"\d+", "a", "b", ".", "[a-z]+", "[^ ,]", r"\s*", r"\b", "^", "$", "é", "[A-Z]", "ab", r"\S+?", "(?i:A)", r"\W"])
        left, right = self.expression(depth - 1), self.expression(depth - 1)
        return self.pick([left + right, f"{left}|{right}", f"({left}){right}", f"(?:{left}){self.pick(['*', '+', '?', '{2}', '{1,3}?', '*?'])}", f"(?P<name>{left}){right}?", f"{left}(?={right})",
                          f"(?<!a){left}", f"({left})\\1", f"{left}(?!{right})", f"({left})?{right}", f"[{self.pick(['abc', '^a-f', 'é-ü', '0-9_'])}]+{right}", left + ", " + right])

    def matching(self):
        pattern, text = self.expression(self.random.randint(1, 3)), self.text(self.pick([0, 0, 1]))
        if ")*" in pattern or ")+" in pattern:
            text = f"str({text})[:14]"         # repetitions within repetitions take minutes on longer ones
        flags = self.pick(["", "", "", ", flags=re.I", ", flags=re.M | re.S", ", flags=re.A"])
        new = self.pick(["'-'", r"r'<\g<0>>'", r"r'\1'", "lambda m: m.group().upper()", "''", r"r'\g<name>'"])
        return self.pick([f"re.findall({pattern!r}, str({text}){flags})", f"re.sub({pattern!r}, {new}, str({text}){flags})", f"re.split({pattern!r}, str({text}){flags})", f"re.search({pattern!r}, str({text}){flags})",
                          f"[(m.span(), m.groups(), m.groupdict(), m.lastgroup) for m in re.finditer({pattern!r}, str({text}){flags})]", f"re.fullmatch({pattern!r}, str({text}){flags})", f"re.match({pattern!r}, str({text}){flags})",
                          f"re.subn({pattern!r}, {new}, str({text}), count=2)", f"re.escape(str({text}))", f"re.compile({pattern!r}{flags})"])

    def decimal(self):
        number = lambda: self.pick([f"D('{self.pick(['0', '1.10', '-2.50', '1e5', '1E-10', '123456789.987654321', 'NaN', 'Infinity', '-0.00', '0.005', '2.675', '19.99', '100', '3', '7'])}')",
                                    f"D({self.random.randint(-999, 999)})", f"D('{self.random.uniform(-100, 100):.3f}')"])
        left, right = number(), self.pick([number(), number(), "2", "0"])
        return self.pick([f"({left} {self.pick(['+', '-', '*', '/', '//', '%', '**', '<', '==', '>='])} {right})", f"{left}.quantize(D('{self.pick(['0.01', '1', '1e1', '0.000'])}'){self.pick(['', ', decimal.ROUND_HALF_UP', ', rounding=decimal.ROUND_DOWN'])})",
                          f"str({left} * {right})", f"round({left}, {self.pick('0123')})", f"f'{{{left}:{self.pick(['.2f', ',.2f', '>12', 'e', '.3g', '%', '+.1f', ',', ''])}}}'", f"{left}.normalize()", f"{left}.sqrt()", f"int({left})",
                          f"float({left})", f"{left}.as_tuple()", f"sum([{left}, {right}])", f"{left}.to_integral_value()", f"abs(-{left})", f"D({self.float(0)})", f"{left}.compare({right})", f"hash({left}) == hash({right})", f"divmod({left}, 7)",
                          f"max({left}, {right})", f"{left}.is_nan()", f"round({left})", f"{left} + 1.5", f"fractions.Fraction({self.integer(0)}, {self.integer(0)})", f"fractions.Fraction('1/3') + fractions.Fraction({left})"])


def expressions(maker):
    kind = maker.pick([maker.number, maker.text, maker.text, maker.list, maker.dict, maker.format, maker.truth, maker.json, maker.when, maker.matching, maker.decimal])
    yield ("import collections, datetime, decimal, fractions, functools, itertools, json, math, operator, re, textwrap, zoneinfo\nfrom decimal import Decimal as D\n\n" + SHOW +
           "def change(value, call):\n    return call(value), value\n\n"
           "def ordered(value):\n    return sorted(value, key=repr) if isinstance(value, set) else value\n\n")
    for _ in range(12):
        yield f"show(lambda: {kind()})\n"


def statements(maker):
    """Functions that are full of control flow; everything they do is written down."""
    counter = 0

    def name():
        return maker.pick("abcd")

    def value():
        return maker.pick([name(), name(), maker.integer(0), f"{name()} + {name()}", f"{name()} * 2", f"[{name()}]", f"({name()}, {name()})", maker.text(0), f"{name()}[0]", f"len({name()})", f"-{name()}",
                           f"f'{{{name()}}}'", f"[x for x in range({maker.random.randint(0, 4)}) if x != {name()}]", f"g({name()})", "None", f"{name()} if {name()} else {name()}", f"(lambda x, y={name()}: (x, y))({name()})"])

    def block(depth, indent, loop):
        nonlocal counter
        lines = []
        for _ in range(maker.random.randint(1, 3)):
            counter += 1
            pad = "    " * indent
            inner = lambda in_loop=loop: block(depth - 1, indent + 1, in_loop)
            choices = [lambda: [f"{pad}{name()} = {value()}"], lambda: [f"{pad}{name()} = {value()}"], lambda: [f"{pad}log({counter}, {value()})"], lambda: [f"{pad}log({counter}, {value()})"],
                       lambda: [f"{pad}{name()} += {value()}"], lambda: [f"{pad}{name()}, {name()} = {value()}, {value()}"], lambda: [f"{pad}{name()}, *{name()} = {value()}"]]
            if depth > 0:
                choices += [
                    lambda: [f"{pad}if {value()}:", *inner(), f"{pad}else:", *inner()],
                    lambda: [f"{pad}for {name()} in range({maker.random.randint(0, 3)}):", *inner(True), f"{pad}else:", *inner()],
                    lambda: [f"{pad}try:", *inner(), f"{pad}except {maker.pick(['TypeError', 'Exception', '(ValueError, IndexError)'])} as error:", f"{pad}    log('caught', error)", *inner(), f"{pad}finally:", *inner(False)],
                    lambda: [f"{pad}try:", *inner(), f"{pad}except {maker.pick(['TypeError', 'ValueError'])}:", *inner(), f"{pad}else:", *inner()],
                    lambda: [f"{pad}with Guard({counter}, {maker.pick(['True', 'False'])}) as {name()}:", *inner()],
                    lambda: [f"{pad}match {value()}:", f"{pad}    case {maker.pick(['int()', '[x]', '[first, *rest]', '(1 | 2)', 'None', 'str() as found', '{}'])}:", *block(depth - 1, indent + 2, loop), f"{pad}    case _:", *block(depth - 1, indent + 2, loop)]]
            if depth < 2:
                choices += [lambda: [f"{pad}return {value()}"], lambda: [f"{pad}raise {maker.pick(['ValueError', 'TypeError', 'KeyError'])}({value()})"], lambda: [f"{pad}yield_({value()})"]]
                if loop:
                    choices += [lambda: [f"{pad}break"], lambda: [f"{pad}continue"]]
            lines += maker.pick(choices)()
        return lines

    body = "\n".join(block(3, 1, False))
    is_generator = maker.random.random() < 0.4
    body = body.replace("yield_(", "yield (" if is_generator else "log(0, ")
    yield '''steps = 0

def log(*parts):
    global steps
    steps += 1
    if steps < 60:
        print(*[repr(part) for part in parts])

class Guard:
    def __init__(self, name, hides):
        self.name, self.hides = name, hides
    def __enter__(self):
        log("enter", self.name)
        return self.name
    def __exit__(self, kind, error, trace):
        log("exit", self.name, kind and kind.__name__)
        return self.hides

def g(x):
    return x[1:] if isinstance(x, (str, list, tuple)) else x - 1

'''
    yield f"def f(a, b=2, *c, d=None):\n{body}\n" + ("    yield a\n" if is_generator else "") + "\n"
    for arguments in ("1", "'xy', 3", "[1, 2], 0, 5, d=[7]", "0, b=''"):
        call = f"list(f({arguments}))" if is_generator else f"f({arguments})"
        yield f"try:\n    log('result', {call})\nexcept Exception as error:\n    log(type(error).__name__, error, repr(error.__context__))\nsteps = 0\n"


def classes(maker):
    """A small world of classes that inherit, override and call one another."""
    names = ["A", "B", "C", "D"]
    methods = ["run", "name", "__str__", "__repr__", "__len__", "__eq__", "__add__", "__getitem__", "__call__", "__contains__", "__iter__", "__lt__", "__bool__", "__getattr__", "__hash__"]
    bodies = {
        "run": "(self, x=1):\n        return [{0}, x, {1}]", "name": "(self):\n        return {0!r}", "__str__": "(self):\n        return 'str-' + {0!r}", "__repr__": "(self):\n        return '<{0} ' + str(self.value) + '>'",
        "__len__": "(self):\n        return {2}", "__eq__": "(self, other):\n        return isinstance(other, A) and self.value == other.value", "__add__": "(self, other):\n        return type(self)(self.value + getattr(other, 'value', other))",
        "__getitem__": "(self, key):\n        if key == 3:\n            raise IndexError(key)\n        return (key, {2})", "__call__": "(self, *parts, **named):\n        return (parts, named, {2})",
        "__contains__": "(self, item):\n        return item == {2}", "__iter__": "(self):\n        yield {2}\n        yield from 'ab'", "__lt__": "(self, other):\n        return self.value < other.value",
        "__bool__": "(self):\n        return {2} > 1", "__getattr__": "(self, name):\n        if name.startswith('_'):\n            raise AttributeError(name)\n        return 'no ' + name", "__hash__": "(self):\n        return -{2} - 5",
    }
    yield SHOW
    for index, name in enumerate(names):
        bases = maker.random.sample(names[:index], min(index, maker.random.randint(1, 2))) if index else []
        bases.sort(reverse=True)
        yield f"class {name}{'(' + ', '.join(bases) + ')' if bases else ''}:\n    kind = {name.lower()!r}\n"
        if not index:
            yield "    def __init__(self, value=0):\n        self.value = value\n"
        elif maker.random.random() < 0.4:
            yield f"    def __init__(self, value=5, extra={index}):\n        super().__init__(value)\n        self.extra = extra\n"
        for method in maker.random.sample(methods, maker.random.randint(1, 6)):
            more = "super().run(x)" if index and maker.random.random() < 0.5 else "self.kind"
            yield f"    def {method}{bodies[method].format(repr(name) if method == 'run' else name, more, maker.random.randint(0, 3))}\n"
        if maker.random.random() < 0.4:
            yield f"    @property\n    def size(self):\n        return {index}\n" + (f"    @size.setter\n    def size(self, new):\n        self.value = new\n" if maker.random.random() < 0.5 else "")
        if maker.random.random() < 0.3:
            yield "    @classmethod\n    def make(cls, *parts):\n        return cls(*parts)\n    @staticmethod\n    def double(x):\n        return x * 2\n"
        yield "\n"
    yield "things = [A(1), B(2), C(3), D(1), D()]\n"
    for _ in range(16):
        one, other = f"things[{maker.random.randint(0, 4)}]", f"things[{maker.random.randint(0, 4)}]"
        yield "show(lambda: " + maker.pick([
            f"{one}.run()", f"{one}.run(2)", f"{one}.name()", f"str({one})", f"len({one})", f"{one} == {other}", f"({one} + {other}).value", f"({one} + 1).value", f"{one}[1]", f"{one}(1, a=2)", f"2 in {one}", f"list({one})",
            f"({one} < {other})", f"bool({one})", f"{one}.missing", f"{one}.size", f"setattr({one}, 'size', 9)", f"{one}.value", f"{one}.make(4).value", f"{one}.double(4)", f"hash({one}) == hash({other})", f"sorted(things)[0].value",
            f"[t.__name__ for t in type({one}).__mro__]", f"isinstance({one}, B)", f"issubclass(type({one}), C)", f"vars({one})", f"{one}.kind", f"f'{{{one}}}' == str({one})", f"{one} != {other}", f"{{{one}: 1}}[{other}]",
            f"hasattr({one}, 'extra')", f"getattr({one}, 'extra', None)", f"{one}.run(*[1, 2, 3])", f"type({one})(1, 2, 3)", f"{one}.__class__.__name__", f"max({one}, {other}).value", f"repr({one}) if '__repr__' in dir({one}) and not repr({one}).startswith('<__') else 0"]) + ")\n"


def make(seed):
    maker = Maker(seed)
    return "".join(maker.pick([expressions, expressions, expressions, statements, classes])(maker))
