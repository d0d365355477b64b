from ast import literal_eval

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


for source in ["1", " -1.5e3", "0x_1F", "0o17", "0b11", "1_000", "1+2j", "-1-2j", "+3", ".5", "1.", "2J", "...", "None", "(True, False)",
               "()", "(1)", "(1,)", "1, 2", "1,\n", "[]", "[1, [2, (3, {4: {5}})],]", "{}", "{1: 2, 'a': b'b',}", "set()", "{1}",
               "'a' \"b\"", r"'\x41\u00e9\N{BULLET}\101\n\\'", r"b'\xff\0' Rb'\n'", r"r'\''", "'''a\n'b'''", "u''", "\n[1,  # one\n 2]\n\n",
               "'a\\\nb'"]:
    attempt(literal_eval, source)
for source in ["x", "f(1)", "1 + 2", "1 * 2", "--1", "-True", "not 1", "a.b", "[1][0]", "[x for x in y]", "lambda: 1", "f'a'", "1 if 2 else 3",
               "{**a}", "[*a]", "1 < 2", "set([1])", "__import__('os').system('id')", "1j + 1", 5, b"1"]:
    try:
        print("accepted", literal_eval(source))
    except ValueError as error:
        print(str(error)[:24])
for source in ["", "[1", "1]", "(1]", "[1 2]", "'a", "1 2", "a b", "{1: }", "01", "'a' b'b'", "b'é'", "1\n2", "\n 1", "x = 1", "if", "$", "[,]",
               "[" * 300 + "]" * 300, "{[1]: 2}"]:
    try:
        print("accepted", literal_eval(source))
    except (SyntaxError, TypeError) as error:
        print(type(error).__name__, error if source else "")
