using Iridium.Palladium.Library.Modules.Regex;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>The metering of regular expressions, JSON and records. No test here measures time.</summary>
public sealed class ParserAndRecordTests
{
    private const string Maker =
        "import collections, contextlib\nnew = collections.namedtuple('P', 'a').__new__\nMaker = type(new)";

    private const string DeletedKeys = "d = dict.fromkeys(range(40000)); d[key] = 1\nfor i in range(40000): del d[i]";

    [Theory]
    [InlineData("import json; key = ()\n" + DeletedKeys, "json.dumps(d)")]
    [InlineData("import dataclasses; key = 'a'\n" + DeletedKeys, "dataclasses.bind('f', ('a',), {}, (), d)")]
    [InlineData("import json; s = ' ' * 10**6 + '1' * 5000", "json.loads(s)", 15_000)]
    [InlineData("import json; s = '[' * 9999 + ' ' * 4_000_000", "json.loads(s)", 70_000)]
    [InlineData("import re; p = re.compile('|'.join(['[ωψ]'] * 20)); s = 'a' * 256", "p.search(s)", 300)]
    public void Skipped_input_costs_fuel(string before, string work, int least = 2000) =>
        Assert.InRange(
            Run($"{before}\ntry: {work}\nexcept Exception: pass").FuelUsed - Run(before).FuelUsed,
            least,
            long.MaxValue
        );

    [Theory]
    [InlineData(32, "make(tuple)")]
    [InlineData(40, "make(tuple)")]
    [InlineData(40, "dataclasses.assign(Plain(), names, names, True)")]
    public void Each_lookup_of_a_long_field_name_costs_fuel(int fields, string work)
    {
        string before = $$"""
            {{Maker}}
            import dataclasses
            class Plain: pass
            names = ('a' * 64_000,) * {{fields}}
            make = Maker('f', names, {names[0]: 1})
            """;
        Assert.InRange(Run($"{before}\n{work}").FuelUsed - Run(before).FuelUsed, fields * 2000, long.MaxValue);
    }

    [Theory]
    [InlineData("parse_int", "1")]
    [InlineData("parse_float", "1.")]
    public void The_text_of_a_number_for_a_hook_takes_memory(string hook, string start)
    {
        string before = $"import json; s = '[{start}' + '1' * 50000 + ']'";
        Assert.InRange(
            Run($"{before}\njson.loads(s, {hook}=len)").Values!.Meter.Used - Run(before).Values!.Meter.Used,
            100_000,
            long.MaxValue
        );
    }

    [Theory]
    [InlineData("[ab]x|[cd]x")]
    [InlineData("[^ab]*")]
    [InlineData("[^ab]*?0")]
    [InlineData(@"(?i)(.{500000})\1")]
    public void A_slow_scan_stops_at_the_work_limit(string pattern)
    {
        RegexProgram program = PatternObject.Compile(Meter.Unlimited(), pattern, RegexFlags.None);
        var state = new MatchState();
        state.Begin(program, 0);
        (string text, long steps) = (new string('ω', 1_000_000), 100_000);
        var meter = new Meter(1 << 20, maxWork: 200_000);
        Assert.Throws<WorkLimitException>(() =>
            RegexMatcher.Search<char>(program, text, state, MatchKind.Anywhere, meter, ref steps)
        );
    }

    [Theory]
    [InlineData("import re\nassert not re.match('aab{2147483646}', 'aa') and not re.match('aab{2147483646}c', 'aa')")]
    [InlineData(Maker + "\ntry: Maker('f', (1,), {})(tuple)\nexcept TypeError: pass\nelse: assert False")]
    [InlineData(Maker + "\ntry: contextlib.contextmanager(new)()\nexcept TypeError: pass\nelse: assert False")]
    [InlineData(Maker + "\ntry: contextlib.contextmanager(new)(a=tuple)\nexcept TypeError: pass\nelse: assert False")]
    [InlineData(
        Maker + "\ntry: Maker('f' * 10**5, (), {})(tuple, 1)\nexcept TypeError as error: assert len(str(error)) < 3000"
    )]
    public void Extreme_arguments_have_an_ordinary_outcome(string source) => Run(source);

    [Fact]
    public void Missing_arguments_are_listed_without_copying_long_names()
    {
        var machine = new PythonMachine(
            Compile(Maker + "\ntry: Maker('f', ('a' * 10**5,) * 30, {})(tuple)\nexcept TypeError: pass")
        );
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 10_000_000, []).Stop);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 << 20);
    }

    [Theory]
    [InlineData("import re\nfor match in re.finditer('(?:a|b)*c', ('a' * 2000 + 'c') * 3): pass")]
    [InlineData("import re\nre.search('(?:a|b)*c', ('a' * 400 + 'd') * 2)")]
    [InlineData("""import json; json.loads('[' + '{"key": 1}, ' * 20 + '{}]', object_hook=len)""")]
    [InlineData("""import json; json.loads('[' + '{"key": 1}, ' * 20 + '{}]', parse_int=len)""")]
    [InlineData("""import json; json.loads('[' + '{"key": 1}, ' * 11000 + '{}]')""")]
    [InlineData(
        "import re\ntexts = ['a😀' * 90 * (1 + i % 3) for i in range(10)]\n"
            + "for i in range(60): re.match('a', texts[i * i % 13 % 10])"
    )]
    public void A_restored_operation_is_charged_the_same(string source)
    {
        VerifiedImage image = Compile(source);
        Assert.Equal(
            Charges(machine => machine),
            Charges(machine => (PythonMachine)Snapshot.Restore(Snapshot.Take(machine), image).Machine!)
        );

        (long Fuel, long Bytes) Charges(Func<PythonMachine, PythonMachine> betweenSlices)
        {
            var machine = new PythonMachine(image);
            while (!Interpreter.Instance.Run(machine, 50, []).Ended)
                machine = betweenSlices(machine);
            return (machine.FuelUsed, machine.Values.Meter.Used);
        }
    }

    private static PythonMachine Run(string source)
    {
        var machine = new PythonMachine(Compile(source));
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 10_000_000, []).Stop);
        return machine;
    }

    private static VerifiedImage Compile(string source) =>
        Verifier.Verify(PythonScript.Compile(source).Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!;
}
