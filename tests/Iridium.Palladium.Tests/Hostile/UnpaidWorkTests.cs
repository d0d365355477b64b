using Iridium.Vm.Execution;
using Iridium.Vm.Values;
using static Iridium.Palladium.Tests.Hostile.Scripts;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>Long operations cost proportional fuel, and uncharged ones are short. No test here measures time.</summary>
public sealed class UnpaidWorkTests
{
    private const string Trees = "t = u = ()\nfor i in range(12): t = (t, t); u = (u, u)";
    private const string DeletedKeys = "import json\nd = dict.fromkeys(range(20000))\nfor i in range(19999): del d[i]";
    private const string Long = "import re, sys\ns = '0' * 10**5; u = '\\x80' * 10**4; b = bytes([255]) * 10**4";
    private const string Big = "import decimal, math, random\nn = 1 << 80000";
    private const string Groups = "import re\nm = re.match('()' * 2000, '')";

    /// <summary>1,100 keys in the bucket of a key that has a different hash.</summary>
    private const string Chain = """
        inverse = pow(0x9E3779B97F4A7C15, -1, 2**64)
        keys = {key for i in range(8800) if (key := (2**62 + i) * inverse % 2**64) < 2**61 - 1}
        class Key:
            def __hash__(self): return 0
        """;

    [Theory]
    [InlineData(Chain, "Key() in keys")]
    [InlineData(Long, "repr(u)", 10_000)]
    [InlineData(Long, "u.encode('ascii', 'xmlcharrefreplace')", 10_000)]
    [InlineData(Long, "b.decode('ascii', 'backslashreplace')", 5000)]
    [InlineData(Long, "bytes.fromhex(s)", 10_000)]
    [InlineData(Long, "s.removeprefix('0')")]
    [InlineData(Long, "sys._sys.module(s)")]
    [InlineData(Long + "; s = f'%{s}d'", "s % 1")]
    [InlineData(Long + "; s = '{' + s + '}'", "s.format(1)")]
    [InlineData(Long + "; s += r'\\n'", "re.sub('a', s, '')")]
    [InlineData("class A: __slots__ = [f'a{n}' for n in range(5000)]", "A().__class__ = A")]
    [InlineData(Big, "sum([n] * 20)")]
    [InlineData(Big, "math.gcd(n, *[0] * 20)")]
    [InlineData(Groups, "m.lastgroup")]
    [InlineData(Trees, "list[t] | list[u]")]
    [InlineData(DeletedKeys, "d.copy()")]
    [InlineData(DeletedKeys, "repr(d)")]
    [InlineData(DeletedKeys, "json.dumps(d)")]
    [InlineData("t = (KeyError,) * 10**4", "try: {}[0]\nexcept t: pass")]
    [InlineData("class A: pass\nk = [type('B', (A,), {}) for i in range(500)]", "A.x = 1")]
    [InlineData("z = zip(*[iter(())] * 10**4)", "next(z, 0)")]
    [InlineData("", "'%.1000f' % 1e308")]
    [InlineData("b = bytes(10**5)", "b.isascii()")]
    [InlineData("import re\ns = 'a' * 1000", "re.findall('a', s)")]
    [InlineData("import re\ns = 'a' * 10**4; p = re.compile('.' * 10**4)", "p.match(s)")]
    [InlineData("import re\ns = 'a' * 10**4 + 'c'", "re.match('a*?b', s)")]
    public void Long_work_costs_fuel(string before, string work, int least = 1000) =>
        Assert.InRange(FuelOf($"{before}\n{work}") - FuelOf(before), least, long.MaxValue);

    /// <summary>
    /// Live objects are counted only after enough memory was charged, so an uncharged allocation could exhaust the
    /// host's.
    /// </summary>
    [Theory]
    [InlineData(Big, "-1 % n")]
    [InlineData(Big, "sum([n, 1])")]
    [InlineData(Big, "math.gcd(n, 0)")]
    [InlineData(Big + "; random.seed(1)", "random.randrange(n)")]
    [InlineData(Big + "; random.seed(1)", "random.getstate()")]
    [InlineData(Big + "; r = range(n)", "r[-1]")]
    [InlineData(Big + "; r = range(n)", "reversed(r)")]
    [InlineData(Big + "; d = decimal.Decimal('1e20000')", "int(d)")]
    [InlineData(Groups, "m.regs")]
    [InlineData("import re\ns = r'\\1' * 1000", "re.sub('(a)', s, '')")]
    [InlineData("import json\ns = 'a' * 10**4", "json.JSONDecodeError(s, '', 0)")]
    [InlineData("t = (0,) * 1000", "KeyError().args = t")]
    [InlineData("t = (0,) * 1000\nasync def g(): yield", "g().athrow(KeyError, t)")]
    public void A_large_result_takes_memory(string before, string work) =>
        Assert.InRange(
            Run($"{before}\n{work}").Values!.Meter.Used - Run(before).Values!.Meter.Used,
            9000,
            long.MaxValue
        );

    [Theory]
    [InlineData("import re\ns = '😀' * 20000; kept = [re.match('.', s) for i in range(900)]")]
    [InlineData("(br'\\N{HANGUL SYLLABLE HIH}' * 200).decode('unicode_escape')")]
    [InlineData(
        """
            import copy, sys
            sys.setrecursionlimit(3000)
            nested = []
            for i in range(2000): nested = [nested]
            def deep(n): return deep(n - 1) if n else copy.deepcopy(nested)
            deep(2990)
            """
    )]
    public void The_host_does_not_repeat_uncharged_work(string source)
    {
        PythonMachine machine = Start(source);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 20_000_000, []).Stop);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 40 << 20);
    }

    [Fact]
    public void Code_without_a_jump_stops_when_its_fuel_is_used_up_in_both_engines()
    {
        string source = Trees + string.Concat(Enumerable.Repeat("\nt == u", 20));
        (PythonMachine interpreted, PythonMachine compiled) = (Start(source), Start(source));
        compiled.Values.Function.Compile();
        RunResult result = Interpreter.Instance.Run(interpreted, 1000, []);
        Assert.Equal(Stop.OutOfFuel, result.Stop);
        Assert.Equal(result, Interpreter.Instance.Run(compiled, 1000, []));
        Assert.Equal(Snapshot.Take(interpreted), Snapshot.Take(compiled));
    }

    [Theory]
    [InlineData("def f(NAMES, last): pass", "f(NAMES, last=1)")]
    [InlineData("f = lambda: (NAMES)", "f()")]
    public void A_call_with_many_names_has_the_same_price_in_both_engines(string definition, string call)
    {
        string names = string.Join(", ", Enumerable.Range(0, 40).Select(number => $"a{number}"));
        string source =
            $"def run():\n    NAMES = range(40)\n    {definition}\n    for _ in range(5): {call}\nrun()".Replace(
                "NAMES",
                names
            );
        PythonMachine compiled = Start(source);
        foreach (FunctionBody body in compiled.Values.Program.Functions.Where(body => body.Code.Module == 0))
            body.Compile();
        Interpreter.Instance.Run(compiled, 10_000_000, []);
        Assert.Equal(FuelOf(source), compiled.FuelUsed);
    }

    [Fact]
    public void A_suggestion_examines_a_bounded_number_of_names() =>
        Assert.Null(Suggestion.For("totel", Enumerable.Repeat("other", 10_000).Append("total")));
}
