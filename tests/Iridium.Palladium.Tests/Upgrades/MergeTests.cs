namespace Iridium.Palladium.Tests.Upgrades;

/// <summary>
/// Each row is a program whose <c>use()</c> is called, an edit to its source, and what <c>show()</c> returns after the
/// upgrade.
/// </summary>
public class MergeTests
{
    private const string Records = "from dataclasses import dataclass, field\n";

    [Theory]
    [InlineData(
        "A = 10\nb = (10,)\nc = [10]\nD = [10]\nE = [10]\nf = 10\ndef use():\n E.append(0)\ndef put():\n"
            + " global f; f = 0\ndef show(): return A, b, c, D, E, f",
        "10",
        "20",
        "(20, (20,), [10], [20], [10, 0], 10)"
    )]
    [InlineData(
        "from datetime import date\nYEAR = date.today().year + 10\ndef use(): pass\ndef show(): return YEAR",
        "10",
        "20",
        "2033"
    )]
    [InlineData(
        "import random\nN = random.randint(0, 1) + 10\nseen = []\ndef use(): seen.append(N)\n"
            + "def show(): return seen == [N]",
        "10",
        "20",
        "True"
    )]
    [InlineData(
        "import logging\nlog = logging.getLogger('a')\nN = 10\ndef use(): log.setLevel(5)\n"
            + "def show(): return N, log is logging.getLogger('a'), log.level",
        "10",
        "20",
        "(20, True, 5)"
    )]
    [InlineData(
        "import decimal\ndecimal.getcontext().prec = 10\ndef use(): decimal.getcontext().prec = 3\n"
            + "def show(): return decimal.Decimal(1) / 3",
        "10",
        "20",
        "Decimal('0.333')"
    )]
    [InlineData(
        "import asyncio\nQ = asyncio.Queue(10)\ndef use(): pass\ndef show(): return Q.maxsize",
        "10",
        "20",
        "10"
    )]
    [InlineData(
        "log = []\nT = {'log': log, 'n': 10}\ndef use(): log.append(1)\ndef show(): return T, T['log'] is log",
        "10",
        "20",
        "({'log': [1], 'n': 20}, True)"
    )]
    [InlineData(
        "P = {'a': [10], 'b': [1]}\np = P['a']\ndef use():\n global p; p = P['b']\ndef show(): return P, p",
        "10",
        "20",
        "({'a': [20], 'b': [1]}, [1])"
    )]
    [InlineData(
        "A, B = object(), object()\nM = [A]\ndef use(): pass\ndef show(): return M[0] is B",
        "[A]",
        "[B]",
        "True"
    )]
    [InlineData(
        "f = lambda: 10\nheld = []\ndef use(): held.append(f)\ndef show(): return f(), held[0] is f",
        "10",
        "20",
        "(20, True)"
    )]
    [InlineData(
        "def make(n=10):\n def step():\n  nonlocal n; n += 1; return n\n return step\nf = make()\n"
            + "def use(): f()\ndef show(): return f()",
        "10",
        "20",
        "12"
    )]
    [InlineData(
        "held = []\ndef on(f):\n held.append(f); return lambda: f()\n@on\ndef g(): return 10\ndef use(): pass\n"
            + "def show(): return [f() for f in held]",
        "10",
        "20",
        "[20]"
    )]
    [InlineData(
        "class A:\n n = 10\n m = 10\n class B:\n  @staticmethod\n  def f(): return 10\nh = []\ndef use():\n"
            + " A.n += 1; h.extend([A.B(), A.B.f])\ndef show(): return A.n, A.m, h[0].f(), h[1]()",
        "10",
        "20",
        "(11, 20, 20, 20)"
    )]
    [InlineData(
        "class K:\n def __init__(s, n): s.n = n\n def __hash__(s): return s.n * 10\n"
            + " def __eq__(s, o): return s.n == o.n\nd = {}\ndef use(): d.update({K(n): n for n in range(30)})\n"
            + "def show(): return d[K(7)]",
        "10",
        "20",
        "7"
    )]
    [InlineData(
        Records
            + "@dataclass(frozen=True, slots=True)\nclass P:\n a: int\n #b: int = 2\ns = set()\n"
            + "def use(): s.add(P(1))\ndef show(): return s, P(1) in s",
        "#",
        "",
        "({P(a=1, b=2)}, True)"
    )]
    [InlineData(
        "from collections import namedtuple\nP = namedtuple('P', 'a b')\nd = {}\n"
            + "def use(): d[P(a=1, b=2)] = 3\ndef show(): return d, d[P(a=1, b=2)]",
        "a b",
        "b a",
        "({P(b=2, a=1): 3}, 3)"
    )]
    [InlineData(
        "from enum import Flag, auto\nclass F(Flag):\n #X = auto()\n R = auto()\n W = auto()\nh = []\n"
            + "def use(): h.append(F.R | F.W)\ndef show(): return h[0] is F.R | F.W, h[0].value",
        "#",
        "",
        "(True, 6)"
    )]
    [InlineData(
        "from enum import IntEnum\nclass E(IntEnum):\n A = 10\nd = {}\ndef use(): d[E.A] = 1\n"
            + "def show(): return d[E.A], list(d)",
        "10",
        "20",
        "(1, [<E.A: 20>])"
    )]
    [InlineData(
        "class A: pass\nT = {A: 10}\nh = {}\ndef use(): h[A] = id(A)\ndef show(): return T[A], h[A] == id(A)",
        "10",
        "20",
        "(20, True)"
    )]
    [InlineData(
        "from abc import ABC\nclass A(ABC):\n def __init_subclass__(c): R.append(c)\nR = []\nclass B(A): pass\n"
            + "#class C(A): pass\nh = []\ndef use(): h.append(B())\ndef show(): return len(R), isinstance(h[0], A)",
        "#",
        "",
        "(2, True)"
    )]
    [InlineData(
        "def round(x): return 'own'\ndef g():\n while True: yield round(1.2)\nn = g()\ndef use(): next(n)\n"
            + "def show(): return next(n), round(1.2)",
        "def round(x): return 'own'",
        "",
        "('own', 1)"
    )]
    [InlineData(
        "import json\ndef g():\n while True: yield json.dumps([1])\nn = g()\ndef use(): next(n)\n"
            + "def show(): return next(n)",
        "import json\ndef g():\n while True: yield json.dumps([1])",
        "def g(): yield",
        "'[1]'"
    )]
    [InlineData(
        "h = []\ndef use():\n from fractions import Fraction\n h.append(Fraction(1, 3))\ndef show():\n"
            + " from fractions import Fraction\n return h[0] + Fraction(1, 10)",
        "10",
        "3",
        "Fraction(2, 3)"
    )]
    [InlineData(
        "class E(Exception): pass\nh = []\ndef use():\n try: raise E(10)\n except E as e: h.append(e)\n"
            + "def show(): return isinstance(h[0], E), h[0].__traceback__.tb_lineno",
        "10",
        "20",
        "(True, 4)"
    )]
    public void The_merge_follows_the_rules(string source, string before, string after, string expected)
    {
        var program = new UpgradedProgram(source);
        Assert.Equal("None", program.Call("use"));
        program.Upgrade(source.Replace(before, after, StringComparison.Ordinal));
        Assert.Equal(expected, program.Call("show"));
    }

    [Theory]
    [InlineData(
        "class A: pass\nd = {}\ndef use(): d['a7'] = [A()]",
        "A",
        "B",
        "d['a7'][0] is an object of the removed class A"
    )]
    [InlineData(
        "class A: pass\nd = []\ndef use(): d.append(A())",
        "class A:",
        "class A(dict):",
        "d[0] is an object of the class A, whose built-in base type has changed"
    )]
    [InlineData(
        "from enum import Enum\nclass S(Enum):\n A = 1\n B = 2\nclass O: pass\no = O()\ndef use(): o.status = S(2)",
        " B = 2",
        " C = 2",
        "o.status is the removed enum member S.B"
    )]
    [InlineData(
        "from enum import Enum\nclass S(Enum):\n A = 1\n B = 2\ns = set()\ndef use(): s.update(S)",
        "B = 2",
        "B = 1",
        "s has keys that have become equal"
    )]
    [InlineData(
        Records + "@dataclass(frozen=True)\nclass P:\n a: int\ns = set()\ndef use(): s.add(P(1))",
        "frozen=True",
        "",
        "s has a key that can no longer be hashed"
    )]
    [InlineData(
        Records + "@dataclass\nclass P:\n a: int = 1\n #b: int = field(kw_only=True)\nh = []\ndef use(): h.append(P())",
        "#",
        "",
        "h[0] is an object of P that lacks the new field `b`"
    )]
    [InlineData(
        "class A:\n def __init__(s, x=0):\n  if x: s.n = 1\n  #else: s.n = 2\nh = []\ndef use(): h.append(A())",
        "#",
        "",
        "h[0] is an object of A that lacks the attribute `n`"
    )]
    [InlineData(
        "class A: pass\ndef g():\n mine = A()\n yield\nn = g()\ndef use(): next(n)",
        "A",
        "B",
        "<suspended g()>.mine is an object of the removed class A"
    )]
    [InlineData(
        "def use(): pass\n#while True: pass",
        "#",
        "",
        "The top-level code was aborted at app.py:2: it needs more than 3,000,000 fuel"
    )]
    [InlineData("def use(): pass\n#x = [bytes(100_000) for _ in range(1000)]", "#", "", "bytes of memory")]
    [InlineData(
        "def use(): pass\n#input()",
        "#",
        "",
        "reads input() at app.py:2, which is not allowed during an upgrade. Put it under `if not upgrading():`"
    )]
    [InlineData("import time\ndef use(): pass\n#time.sleep(1)", "#", "", "sleeps or waits at app.py:3")]
    [InlineData(
        "from iridium import migration\ndef use(): pass\n#@migration\n#def spin(old):\n# while True: pass",
        "#",
        "",
        "The migration spin() was aborted"
    )]
    [InlineData(
        "from iridium import migration\ndef use(): pass\n#@migration\n#def fail(old): old['x']",
        "#",
        "",
        "The migration fail() raised KeyError: 'x' at app.py:4"
    )]
    public void A_rejection_names_its_cause(string source, string before, string after, string expected)
    {
        var program = new UpgradedProgram(source);
        Assert.Equal("None", program.Call("use"));
        Assert.Contains(expected, program.Reject(source.Replace(before, after, StringComparison.Ordinal)));
    }
}
