using System.Text.Json;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// What passes between a program and its host is paid for or bounded, and fails only with the documented exceptions.
/// </summary>
public sealed class HostExchangeTests
{
    private const string Header = """
        import iridium
        from datetime import timedelta, timezone
        from host import echo, reject, take
        class A: pass
        class S(str): pass
        cycle = []; cycle.append(cycle)
        large = [[0] * 100] * 1000
        def having(item, **attributes):
            for name, value in attributes.items(): setattr(item, name, value)
            return item

        """;

    private static readonly Limits Small = new()
    {
        Fuel = 200_000,
        Memory = 4 << 20,
        Output = 10_000,
    };

    private static readonly HostFunctions Functions = new HostFunctions()
        .Add("take", (object? value) => 1)
        .Add("echo", (object? value) => value)
        .Add("reject", int () => throw new HostException("no"));

    [Theory]
    [InlineData("take([having(A(), _hidden=cycle), large])")]
    [InlineData("take([having(A(), other=cycle, _value_=1), large])")]
    [InlineData("take([having(S(), other=cycle), large])")]
    [InlineData("take([having(type('Fraction', (), {})(), other=cycle, _numerator=1, _denominator=2), large])")]
    [InlineData("take([having(type('UUID', (), {})(), other=cycle, int=1), large])")]
    [InlineData("a = A(); vars(a)[1] = cycle; take([a, large])")]
    [InlineData("take([timezone(timedelta(0), 'x' * 10**5)] * 100)")]
    [InlineData("take([getattr(iridium.instance('a'), 'x' * 10**5)] * 100)")]
    [InlineData(
        "f = lambda: 0; f.__name__ = 'f' * 10**5\n    for i in range(100):\n        try: iridium.send(f)\n"
            + "        except Exception: pass"
    )]
    [InlineData("for i in range(300):\n        try: reject()\n        except Exception: pass")]
    public void The_work_of_a_host_call_costs_fuel(string body) =>
        Assert.Equal(
            nameof(Limits.Fuel),
            Assert.Throws<LimitException>(() => Start($"def entry():\n    {body}").Call("entry")).Limit
        );

    [Fact]
    public void An_object_with_private_cycles_is_cheap_to_pass() =>
        Assert.Equal(
            1L,
            Start("def entry():\n    a = A(); a.name = 1; a._left = a._right = a\n    return take(a)").Call("entry")
        );

    [Fact]
    public void A_large_integer_returns_from_the_host_without_its_digits_being_written() =>
        Assert.Equal(true, Start("def entry(): return echo(1 << 400_000) == 1 << 400_000").Call("entry"));

    [Fact]
    public void An_error_does_not_contain_the_digits_of_a_key()
    {
        PythonProgram program = Start("def entry(): return {having(A(), _value_=1 << 100_000): i for i in range(2)}");
        Assert.InRange(Assert.Throws<InvalidResultException>(() => program.Call("entry")).Message.Length, 0, 200);
    }

    [Fact]
    public void A_decimal_key_has_a_bounded_number_of_digits()
    {
        PythonProgram program = Start("from decimal import Decimal\ndef entry(): return {Decimal('7' * 6000): 1}");
        Assert.Throws<InvalidResultException>(() => program.Call<Dictionary<string, int>>("entry"));
    }

    [Fact]
    public void A_read_only_dictionary_has_unpredictable_hashes()
    {
        var table =
            (Dictionary<long, int>)Start("def entry(): return {1: 2}").Call<IReadOnlyDictionary<long, int>>("entry");
        Assert.Equal(2, table[1]);
        Assert.IsType<SeededComparer<long>>(table.Comparer);
    }

    [Fact]
    public void Names_that_collide_for_a_known_seed_do_not_break_a_traceback()
    {
        IEnumerable<string> names = Enumerable
            .Range(0, 100_000)
            .Select(number => $"v{number}")
            .Where(name => ((ulong)PlainData.HashString(name, 0) * 0x9E37_79B9_7F4A_7C15 >> 32 & 255) == 0)
            .Take(40);
        PythonProgram program = Start(
            $"def entry():\n    {string.Join(" = ", names)} = 0\n    raise KeyError({string.Join(", ", names)})"
        );
        Assert.Throws<UncaughtException>(() => program.Call("entry"));
    }

    [Fact]
    public void Reading_a_growing_string_needs_none_of_the_programs_memory()
    {
        // The exit skips the code that turns such strings into plain ones.
        PythonProgram program = Start(
            "import sys\ns = 'a' * 1_000_000\nfor i in range(3): s += 'b'\nother = bytes(1_000_000)\nsys.exit()"
        );
        Assert.Equal(1_000_003, program.Get<string>("s").Length);
        Assert.Throws<MissingFunctionException>(() => program.Call("s"));
    }

    [Fact]
    public void Reports_of_failed_tasks_are_within_the_output_limit()
    {
        int printed = 0;
        PythonScript
            .Compile(
                """
                import asyncio
                def fail(): raise ValueError("a" * 2000)
                async def entry():
                    for i in range(20): asyncio.get_running_loop().call_soon(fail)
                    await asyncio.sleep(0)
                """
            )
            .Start(Small, new PythonHost { Output = text => printed += text.Length })
            .Call("entry");
        Assert.InRange(printed, 2000, Small.Output);
    }

    [Fact]
    public void A_received_deque_is_charged_for()
    {
        var heap = Heap.Unlimited();
        DataReader.ToValue(
            heap,
            DataWriter.ToBytes(
                Start("from collections import deque\nvalue = deque([None] * 10_000)").Get<Value>("value")
            )
        );
        Assert.InRange(heap.Meter.Used, 160_000, 600_000);
    }

    [Fact]
    public void A_sender_cannot_forge_a_member_of_an_enum()
    {
        PythonProgram program = Start(
            "class B: SECRET = 'secret'\nforged = having(B(), _name_='SECRET', _value_=1)\n"
                + "named = having(B(), _name_='a')"
        );
        var type = (ClassObject)program.Get<Value>("B").Ref!;
        Assert.True(Receive("forged").IsInteger);
        Assert.True(Receive("named").IsBound);

        Value Receive(string variable) =>
            DataReader.ToValue(Heap.Unlimited(), DataWriter.ToBytes(program.Get<Value>(variable)), _ => type);
    }

    [Fact]
    public void Unreadable_JSON_is_an_invalid_argument()
    {
        PythonProgram program = Start("def entry(value): pass");
        foreach (string json in (string[])[new string('7', 5000), "\"\\ud800\""])
            Assert.Throws<ArgumentException>(() => program.Call("entry", JsonDocument.Parse(json)));
    }

    [Fact]
    public void A_union_does_not_read_a_large_argument_again_and_again()
    {
        string options = string.Join(
            ", ",
            Enumerable.Range(0, 1000).Select(number => $"tuple[Any, Literal[{number}]]")
        );
        PythonInterface described = Describe(
            $"from typing import Any, Literal, Union\ndef entry(value: Union[{options}]): pass"
        );
        JsonElement arguments = JsonDocument.Parse($"[[[{new string(' ', 1_000_000)}], -1]]").RootElement;
        Assert.Contains(
            "too complex",
            Assert.Throws<ArgumentException>(() => described.Bind("entry", arguments)).Message
        );
    }

    [Fact]
    public void A_schema_does_not_repeat_a_long_string_without_bound()
    {
        string classes = string.Concat(
            Enumerable
                .Range(0, 200)
                .Select(number => $"@dataclass\nclass C{number}(B): pass\ndef f{number}(c: C{number}): pass\n")
        );
        PythonInterface described = Describe(
            $"from dataclasses import dataclass\n@dataclass\n"
                + $"class B: text: str = '{new string('a', 100_000)}'\n{classes}"
        );
        Assert.InRange(described.Schemas.WriteClasses().ToJsonString().Length, 0, 5_000_000);
    }

    private static PythonInterface Describe(string source) => PythonInterface.Of(PythonScript.Compile(source).Verified);

    private static PythonProgram Start(string source) =>
        PythonScript.Compile(Header + source, host: Functions).Start(Small);
}
