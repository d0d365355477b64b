using System.Text;
using System.Text.Json;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>Calls from C# into a script.</summary>
public sealed class CallTests
{
    private const string Rules = """
        COUNTRIES = {"DE", "FR"}
        seen = 0


        def problems(order, most=100):
            global seen
            seen += 1
            found = []
            if order["country"] not in COUNTRIES:
                found.append(f"we do not deliver to {order.country}")
            for line in order.lines:
                if line.quantity > most:
                    found.append(f"{line.quantity} of {line.article} are too many")
            return found
        """;

    private readonly PythonProgram _rules = Start(Rules);

    [Fact]
    public void The_environment_is_what_the_host_gives()
    {
        var host = new PythonHost { Environment = new Dictionary<string, string> { ["STAGE"] = "test" } };
        Assert.Equal(
            "{'STAGE': 'test'}",
            PythonScript.Compile("import os\nseen = str(dict(os.environ))").Start(host: host).Get<string>("seen")
        );
    }

    [Fact]
    public void A_rule_gets_a_record_and_gives_a_list()
    {
        var order = new Order("Ada", "CH", [new Line("pen", 3), new Line("ink", 500)], Status.Paid);
        Assert.Equal(
            ["we do not deliver to CH", "500 of ink are too many"],
            _rules.Call<List<string>>("problems", order)
        );
        Assert.Empty(_rules.Call<string[]>("problems", order with { Country = "DE" }, 500));
    }

    [Fact]
    public void Variables_persist_between_calls()
    {
        JsonElement order = JsonSerializer.SerializeToElement(new { country = "FR", lines = Array.Empty<int>() });
        for (int call = 0; call < 3; call++)
            _rules.Call("problems", order);
        Assert.Equal(3, _rules.Get<int>("seen"));
        _rules.Set("seen", 10);
        _rules.Call("problems", order);
        Assert.Equal(11L, _rules.Call("problems", order) is List<object?> ? _rules.Get<long>("seen") - 1 : 0);
    }

    [Theory]
    [InlineData("None", "null")]
    [InlineData("[1, 2.5, True, None, 'ä']", "[1,2.5,true,null,\"ä\"]")]
    [InlineData("{'a': (1, 2), 3: {4}}", """{"a":[1,2],"3":[4]}""")]
    [InlineData("10 ** 30", "1000000000000000000000000000000")]
    [InlineData("datetime(2024, 2, 29, 12, 30)", "\"2024-02-29T12:30:00\"")]
    [InlineData("date(2024, 2, 29)", "\"2024-02-29\"")]
    [InlineData("Decimal('19.90')", "19.90")]
    [InlineData("Point(1, 2)", """{"x":1,"y":2}""")]
    [InlineData("Color.RED", "\"red\"")]
    [InlineData("(n * n for n in range(4))", "[0,1,4,9]")]
    [InlineData(
        "order",
        """{"customer":"Ada","country":"DE","lines":[{"article":"pen","quantity":3}],"status":"Paid"}"""
    )]
    public void Values_are_returned_as_JSON(string expression, string json)
    {
        PythonProgram program = Start(
            $"""
            from dataclasses import dataclass
            from datetime import date, datetime
            from decimal import Decimal
            from enum import Enum

            @dataclass
            class Point:
                x: int
                y: int

            class Color(Enum):
                RED = "red"

            def give(order):
                return {expression}
            """
        );
        var order = new Order("Ada", "DE", [new Line("pen", 3)], Status.Paid);
        Assert.Equal(json, program.Call<JsonElement>("give", order).GetRawText());
    }

    [Fact]
    public void Values_survive_a_round_trip()
    {
        PythonProgram echo = Start("def echo(value): return value");
        Assert.Equal(new DateTime(2024, 2, 29, 1, 2, 3, 4), Echo(new DateTime(2024, 2, 29, 1, 2, 3, 4)));
        Assert.Equal(
            new DateTime(2024, 2, 29, 1, 2, 3, DateTimeKind.Utc),
            Echo(new DateTime(2024, 2, 29, 1, 2, 3, DateTimeKind.Utc))
        );
        Assert.Equal(
            DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(2)),
            Echo(DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(2)))
        );
        Assert.Equal(new DateOnly(2024, 2, 29), Echo(new DateOnly(2024, 2, 29)));
        Assert.Equal(new TimeOnly(23, 59), Echo(new TimeOnly(23, 59)));
        Assert.Equal(TimeSpan.FromDays(1.5), Echo(TimeSpan.FromDays(1.5)));
        Assert.Equal(19.9m, Echo(19.9m));
        Assert.Equal(Status.Paid, Echo(Status.Paid));
        Assert.Equal(ulong.MaxValue, Echo(ulong.MaxValue));
        Assert.Equal([1, 2, 255], Echo<byte[]>([1, 2, 255]));
        Assert.Equal((1, "two"), Echo((1, "two")));
        Assert.Equal(new Dictionary<string, int> { ["a"] = 1 }, Echo(new Dictionary<string, int> { ["a"] = 1 }));
        Assert.Equal(["a", "b"], Echo(new HashSet<string> { "a", "b" }));
        Assert.Null(Echo<string?>(null));

        T Echo<T>(T value) => echo.Call<T>("echo", value);
    }

    [Fact]
    public void An_uncaught_exception_is_reported_with_its_location()
    {
        var failed = Assert.Throws<UncaughtException>(() => _rules.Call("problems", new { Country = "DE" }));
        Assert.Equal("AttributeError", failed.Type);
        Assert.Contains("rules.py", failed.Traceback);
        Assert.Contains("for line in order.lines:", failed.Traceback);
        Assert.Equal(1, _rules.Get<int>("seen"));
    }

    [Fact]
    public void A_missing_function_is_reported_with_the_available_ones()
    {
        var missing = Assert.Throws<MissingFunctionException>(() => _rules.Call("problem", 1));
        Assert.Equal("The program has no function 'problem'. Did you mean 'problems'?", missing.Message);
        Assert.Equal(
            "'seen' is a int and cannot be called.",
            Assert.Throws<MissingFunctionException>(() => _rules.Call("seen")).Message
        );
    }

    [Fact]
    public void A_script_with_errors_cannot_be_started()
    {
        PythonScript script = PythonScript.Compile("if 1\n    pass\nx = = 2\n", "rules.py");
        Assert.Equal(
            ["1:5 expected ':'", "3:5 invalid syntax"],
            script.Errors.Select(error => $"{error.Line}:{error.Column} {error.Message}")
        );
        Assert.Equal(2, Assert.Throws<InvalidScriptException>(() => script.Start()).Errors.Length);
    }

    [Theory]
    [InlineData("while True: pass", "Fuel")]
    [InlineData("try:\n        while True: pass\n    finally:\n        total = -1", "Fuel")]
    [InlineData("kept = []\n    while True: kept.append('x' * 1000 + str(len(kept)))", "Memory")]
    [InlineData("while True: print('x' * 1000)", "Output")]
    public void A_call_that_exceeds_a_limit_is_undone_and_the_program_continues(string body, string limit)
    {
        PythonProgram program = Start(
            $"total = 0\ndef greedy():\n    global total\n    total += 1\n    {body}\n\ndef read(): return total\n",
            new Limits
            {
                Fuel = 10_000_000,
                Memory = 4 << 20,
                Output = 1 << 20,
            }
        );
        var cut = Assert.Throws<LimitException>(() => program.Call("greedy"));
        Assert.Equal(limit, cut.Limit);
        Assert.Contains($"Limits.{limit}", cut.Message);
        Assert.Equal(0, program.Call<int>("read"));
    }

    [Fact]
    public void A_call_that_has_called_the_host_keeps_its_changes_at_a_limit_and_lists_its_effects()
    {
        const string Source =
            "from host import charge\npaid = []\ndef pay():\n    paid.extend([charge(), charge()])\n    while True: pass\n";
        PythonProgram program = PythonScript
            .Compile(Source, host: new HostFunctions().Add("charge", () => 7))
            .Start(new Limits { Fuel = 100_000 });

        var cut = Assert.Throws<LimitException>(() => program.Call("pay"));

        Assert.EndsWith("These effects remain: host.charge() 2 times.", cut.Message);
        Assert.Equal([7, 7], program.Get<int[]>("paid"));
    }

    [Fact]
    public void An_uncaught_MemoryError_of_an_async_call_is_the_limit_and_is_undone()
    {
        PythonProgram program = Start(
            "kept = []\nasync def greedy():\n    while True: kept.append('x' * (100_000 + len(kept)))\n"
                + "def read(): return len(kept)",
            new Limits { Memory = 1 << 20 }
        );
        Assert.Contains(":3  while True", Assert.Throws<LimitException>(() => program.Call("greedy")).Traceback);
        Assert.Equal(0, program.Call<int>("read"));
    }

    [Fact]
    public void A_fraction_is_copied_as_a_string_and_private_state_is_not_dropped_silently()
    {
        PythonProgram program = Start(
            "import fractions, pathlib\ndef share(): return [fractions.Fraction(-1, 8)]\n"
                + "def path(): return pathlib.PurePosixPath('a')"
        );
        Assert.Equal(["-1/8"], program.Call<string[]>("share"));
        Assert.Contains(
            "only private attributes",
            Assert.Throws<InvalidResultException>(() => program.Call<object>("path")).Message
        );
    }

    [Fact]
    public void A_call_can_be_cancelled_and_the_program_continues()
    {
        using var cancelled = new CancellationTokenSource();
        PythonProgram program = Start(
            "def wait():\n    print('.')\n    while True: pass\n\ndef answer(): return 42\n",
            new Limits { Fuel = long.MaxValue },
            new PythonHost { Output = _ => cancelled.Cancel() }
        );
        Assert.Throws<OperationCanceledException>(() => program.Call<int>("wait", cancelled.Token));
        Assert.Equal(42, program.Call<int>("answer"));
    }

    [Fact]
    public void The_host_supplies_input_time_and_randomness_and_receives_the_output()
    {
        var output = new StringBuilder();
        PythonProgram program = Start(
            """
            import random, sys
            print(sys.argv[1], input("name? "), random.randint(1, 6))
            if __name__ == "__main__": print("not run")
            print(__name__)
            """,
            host: new PythonHost
            {
                Output = text => output.Append(text),
                Input = () => "Ada",
                Arguments = ["rules.py", "one"],
                Random = new Random(1),
            }
        );
        Assert.Matches(@"^name\? one Ada [1-6]\nrules\n$", output.ToString());
        Assert.Equal("rules", program.Get<string>("__name__"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("import asyncio\n")]
    public void An_async_function_is_run_to_its_end(string import)
    {
        string wait = import.Length > 0 ? "await asyncio.sleep(0)" : "pass";
        PythonProgram program = Start(
            $"{import}async def twice(n):\n    {wait}\n    return 2 * n\nasync def main(n): return await twice(n) + 1\n"
        );
        Assert.Equal(7, program.Call<int>("main", 3));
    }

    [Fact]
    public void Threads_share_a_program_and_lose_no_call()
    {
        PythonProgram program = Start(
            "total = 0\ndef add(number):\n    global total\n    total += number\n    return total\n"
        );
        Parallel.For(0, 1000, _ => program.Call<int>("add", 1));
        Assert.Equal(1000, program.Get<int>("total"));
    }

    [Theory]
    [InlineData("return 'x'", "The result must be int, not str.")]
    [InlineData("return [1, 'x']", "The result must be int, not list.")]
    [InlineData(
        "return problems",
        "A function cannot be copied out of the program: return numbers, strings, lists, dicts or dataclasses."
    )]
    [InlineData(
        "x = []\n    x.append(x)\n    return x",
        "The result is more than 64 objects deep, or contains itself."
    )]
    public void A_result_that_cannot_be_converted_says_why(string body, string message)
    {
        PythonProgram program = Start($"def problems():\n    {body}\n");
        Assert.EndsWith(message, Assert.Throws<InvalidResultException>(() => program.Call<int>("problems")).Message);
    }

    private static PythonProgram Start(string text, Limits? limits = null, PythonHost? host = null)
    {
        PythonScript script = PythonScript.Compile(text, "rules.py");
        Assert.Empty(script.Errors);
        return script.Start(limits, host);
    }

    private enum Status
    {
        Open,
        Paid,
    }

    private sealed record Line(string Article, int Quantity);

    private sealed record Order(string Customer, string Country, Line[] Lines, Status Status);

    [Fact]
    public void Objects_of_an_array_keep_their_own_names()
    {
        using var json = System.Text.Json.JsonDocument.Parse(
            """[{"a": 1, "b": 2}, {"a": 3, "b": 4, "a": 5}, {"b": 6, "b": 7}]"""
        );
        PythonProgram program = PythonScript
            .Compile("def show(items): return str([dict(one) for one in items])")
            .Start();
        Assert.Equal("[{'a': 1, 'b': 2}, {'a': 5, 'b': 4}, {'b': 7}]", program.Call<string>("show", json.RootElement));
    }
}
