using Iridium.Palladium.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>What takes long costs much fuel, and what no fuel pays for is short. Nothing here looks at a clock.</summary>
public sealed class UnpaidWorkTests
{
    private const string Trees = "t = u = ()\nfor i in range(12): t = (t, t); u = (u, u)";
    private const string Gaps = "import json\nd = dict.fromkeys(range(20000))\nfor i in range(19999): del d[i]";

    [Theory]
    [InlineData(Trees, "list[t] | list[u]")]
    [InlineData(Gaps, "d.copy()")]
    [InlineData(Gaps, "repr(d)")]
    [InlineData(Gaps, "json.dumps(d)")]
    [InlineData("t = (KeyError,) * 10**4", "try: {}[0]\nexcept t: pass")]
    [InlineData("class A: pass\nk = [type('B', (A,), {}) for i in range(500)]", "A.x = 1")]
    [InlineData("z = zip(*[iter(())] * 10**4)", "next(z, 0)")]
    [InlineData("", "'%.1000f' % 1e308")]
    [InlineData("b = bytes(10**5)", "b.isascii()")]
    [InlineData("import re\ns = 'a' * 1000", "re.findall('a', s)")]
    [InlineData("import re\ns = 'a' * 10**4; p = re.compile('.' * 10**4)", "p.match(s)")]
    [InlineData("import re\ns = 'a' * 10**4 + 'c'", "re.match('a*?b', s)")]
    public void Long_work_costs_fuel(string before, string work) =>
        Assert.InRange(FuelOf($"{before}\n{work}") - FuelOf(before), 1000, long.MaxValue);

    [Fact]
    public void Code_without_a_jump_stops_when_its_fuel_is_used_up_in_both_engines()
    {
        string source = Trees + string.Concat(Enumerable.Repeat("\nt == u", 20));
        (Machine interpreted, Machine compiled) = (Start(source), Start(source));
        compiled.Values!.Function.Compile();
        RunResult result = Interpreter.Instance.Run(interpreted, 1000, []);
        Assert.Equal(Stop.OutOfFuel, result.Stop);
        Assert.Equal(result, Interpreter.Instance.Run(compiled, 1000, []));
        Assert.Equal(Snapshot.Take(interpreted), Snapshot.Take(compiled));
    }

    [Fact]
    public void A_guess_looks_at_some_names_only() =>
        Assert.Null(Suggestion.For("totel", Enumerable.Repeat("other", 10_000).Append("total")));

    private static long FuelOf(string source)
    {
        Machine machine = Start(source);
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 10_000_000, []).Stop);
        return machine.FuelUsed;
    }

    private static Machine Start(string source) =>
        new(Verifier.Verify(PythonScript.Compile(source).Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!);
}
