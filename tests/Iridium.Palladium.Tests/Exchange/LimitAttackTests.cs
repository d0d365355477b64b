using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>Scripts that attack the limits, and correct scripts that the prices must not punish.</summary>
public sealed class LimitAttackTests
{
    /// <summary><c>work()</c> takes about two thirds of the fuel.</summary>
    private const string Work = "import asyncio\ntext = 'a' * 1_300_000\ndef work(): text.isalpha()";

    private static readonly Limits Small = new()
    {
        Fuel = 2_000_000,
        Memory = 16 << 20,
        Output = 1000,
    };

    [Theory]
    [InlineData("text = 'a' * 200_000; text.strip(text)")]
    [InlineData("text = 'a' * 500_000; text.startswith((text[:-1] + 'b',) * 100_000)")]
    [InlineData("import hashlib; hashlib.pbkdf2_hmac('sha256', b'p' * 3_000_000, b'salt', 10**6)")]
    [InlineData("import re; re.sub('()', r'\\1' * 50_000, 'a' * 20_000)")]
    [InlineData(
        "import re; p = re.compile('x|' + '(?=a)' * 6000); [(i := p.finditer('xx'), next(i)) for _ in range(2000)]"
    )]
    [InlineData("import itertools; itertools.product(*[[0] * 500_000] * 30)")]
    [InlineData("print('a' * 2000)")]
    [InlineData("9 ** 9 ** 9")]
    public void A_program_can_be_called_after_a_limit(string attack)
    {
        PythonProgram program = Start($"def first():\n    {attack}\ndef second(order):\n    return len(order)");
        Assert.IsType<LimitException>(Record.Exception(() => program.Call("first")));
        Assert.Equal(1, program.Call<int>("second", new Dictionary<string, int> { ["a"] = 1 }));
    }

    [Theory]
    [InlineData("async def entry():\n    for _ in range(3):\n        print('a' * 400)\n        await asyncio.sleep(0)")]
    [InlineData("async def part(): print('a' * 400)\nasync def entry(): await asyncio.gather(part(), part(), part())")]
    [InlineData("def entry():\n    print('a' * 600)\n    return (print('a' * 600) for _ in [0])")]
    public void The_parts_of_a_call_share_its_output_limit(string script) =>
        Assert.Equal(
            nameof(Limits.Output),
            Assert.Throws<LimitException>(() => Start($"import asyncio\n{script}").Call("entry")).Limit
        );

    /// <summary>Each part fits into the limit, and two do not.</summary>
    [Theory]
    [InlineData("async def entry():\n    work()\n    await asyncio.sleep(0)\n    work()")]
    [InlineData("def entry():\n    work()\n    return (work() for _ in [0])")]
    [InlineData("async def part(): work()\ndef entry():\n    work()\n    return part()")]
    public void The_parts_of_a_call_share_its_fuel(string script)
    {
        PythonProgram program = Start($"{Work}\n{script}");
        program.Call("work");
        Assert.Equal(nameof(Limits.Fuel), Assert.Throws<LimitException>(() => program.Call("entry")).Limit);
    }

    [Fact]
    public async Task A_call_does_not_pay_for_the_steps_of_another()
    {
        PythonProgram program = Start(
            $"""
            {Work}
            released = asyncio.Event()
            async def first():
                await released.wait()
                work()
            async def second():
                released.set()
                await asyncio.sleep(0)
                work()
                await asyncio.sleep(0)
            """
        );
        await Task.WhenAll(program.CallAsync<object>("first"), program.CallAsync<object>("second"));
    }

    [Fact]
    public void Errors_on_one_long_line_share_its_text()
    {
        var warnings = PythonScript.Compile(string.Concat(Enumerable.Repeat("undefined;", 1000))).Warnings;
        Assert.Same(warnings[0].LineText, warnings[^1].LineText);
    }

    [Fact]
    public void A_scripts_own_MemoryError_is_an_ordinary_exception()
    {
        PythonProgram program = Start(
            "count = 0\ndef fail():\n    global count\n    count += 1\n    raise MemoryError('mine')"
        );
        Assert.Contains("mine", Assert.Throws<UncaughtException>(() => program.Call("fail")).Message);
        Assert.Equal(1, program.Get<int>("count"));
    }

    [Theory]
    [InlineData("s = set(range(50_000))\nwhile s: s.pop()")]
    [InlineData("d = dict.fromkeys(range(50_000))\nwhile d: del d[next(iter(d))]")]
    [InlineData("import hashlib\nh = hashlib.sha256()\nfor _ in range(5000):\n    h.update(b'a' * 64)\n    h.digest()")]
    [InlineData("text = ''\nwhile len(text) < 500_000: text += 'a😀' * 10")]
    [InlineData("b = bytearray(1_000_000)\nwhile b: del b[:50]")]
    [InlineData("s = set(range(50_000))\nfor i in range(5000): s ^= {i, -i - 1}")]
    [InlineData(
        "k = dict.fromkeys(range(50_000)).keys()\nfor i in range(5000): k & {i}, {i} & k, {i} <= k, k.isdisjoint({i})"
    )]
    [InlineData("a, b = 'a' * 1_000_000, 'b' * 1_000_000\nfor _ in range(5000): a == b, a < b, a.isdigit()")]
    [InlineData("import random\nw = list(range(1, 50_000))\nfor _ in range(5000): random.choices(w, cum_weights=w)")]
    public void Linear_work_has_a_linear_price(string script) => Start(script);

    [Theory]
    [InlineData("i * 7919 % 1000 / 1", 140_000)]
    [InlineData("str(i * 7919 % 1000)", 8193)]
    [InlineData("(i * 7919 % 10, 'a')", 20_001)]
    [InlineData("Key(i * 7919 % 10) if i > 9000 else i % 10", 9010)]
    [Trait("Category", "Long")]
    public void A_long_list_is_sorted_in_steps_and_stably(string key, int count) =>
        PythonScript
            .Compile(
                $"""
                class Key(int):
                    def __lt__(self, other): return int(self) < int(other)
                keys = [{key} for i in range({count})]
                groups = dict()
                for i, key in enumerate(keys): groups.setdefault(key, []).append(i)
                for reverse in False, True:
                    expected = [i for key in sorted(groups, reverse=reverse) for i in groups[key]]
                    assert sorted(range({count}), key=keys.__getitem__, reverse=reverse) == expected
                    copy = keys[:]
                    copy.sort(reverse=reverse)
                    assert copy == sorted(keys, reverse=reverse) == [keys[i] for i in expected]
                """
            )
            .Start();

    [Fact]
    public void A_result_cannot_make_the_hosts_set_collide()
    {
        HashSet<long> keys = Start("def entry():\n    return {n << 32 | n for n in range(1000)}")
            .Call<HashSet<long>>("entry");
        Assert.True(keys.Select(key => keys.Comparer.GetHashCode(key)).Distinct().Count() > 900);
    }

    [Theory]
    [InlineData("a = [0]\n    for _ in range(40): a = [a, a]\n    return a")]
    [InlineData("return ['a' * 1_000_000] * 1000")]
    [InlineData("return [{'a' * 1_000_000: 1}] * 1000")]
    public void A_result_that_expands_is_rejected(string body)
    {
        PythonProgram program = Start($"def entry():\n    {body}");
        Assert.Throws<InvalidResultException>(() => program.Call("entry"));
        Assert.Throws<InvalidResultException>(() => program.Call<System.Text.Json.JsonElement>("entry"));
    }

    [Theory]
    [InlineData("", "x = 1\n", 200_000, "")]
    [InlineData("", "x = 1\n", 160_000, "")]
    [InlineData("def ", "f", 100_000, "(): pass")]
    [InlineData("import a", ".a", 100_000, "")]
    [InlineData("x = [0", " for a in b", 10_000, "]")]
    public void Too_large_a_source_is_an_error(string start, string part, int count, string end) =>
        Assert.Matches(
            "too large|too long|more than",
            PythonScript.Compile(start + string.Concat(Enumerable.Repeat(part, count)) + end).Errors[0].Message
        );

    [Fact]
    public void Inspecting_a_machine_costs_it_nothing()
    {
        var image = PythonScript.Compile("x = 1\ny = 2").Image!;
        var machine = new PythonMachine(Verifier.Verify(image, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!);
        Interpreter.Step(machine, 1, []);
        PythonLocation.Of(machine);
        Assert.Equal(0, machine.Values.Meter.Debt);
    }

    [Fact]
    public void A_compilation_can_be_cancelled()
    {
        using var cancellation = new CancellationTokenSource();
        PythonModule? Find(string name)
        {
            cancellation.Cancel();
            return null;
        }
        string source = "import json\n" + string.Concat(Enumerable.Repeat("x = 1\n", 5000));
        Assert.Throws<OperationCanceledException>(() =>
            PythonScript.Compile(source, find: Find, cancellationToken: cancellation.Token)
        );
    }

    private static PythonProgram Start(string script) =>
        PythonScript.Compile(script).Start(Small, new PythonHost { Output = _ => { } });
}
