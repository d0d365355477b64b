namespace Iridium.Palladium.Tests.Exchange;

/// <summary>What <c>Python/native_paths.py</c> cannot show by its output.</summary>
public sealed class NativePathTests
{
    /// <summary>
    /// The VM finds native code by the order in which a library function captures variables, which an edit can silently
    /// change.
    /// </summary>
    [Theory]
    [InlineData("Item(1, size=2)")]
    [InlineData("Point(1, y=2)")]
    [InlineData("cached(1, 2)")]
    [InlineData("table[first]")]
    [InlineData("table[Color.RED]")]
    [InlineData("max(first, second)")]
    [InlineData("low, high = map(abs, (1, 2))")]
    public void Common_library_calls_run_no_Python_code(string expression)
    {
        PythonProgram program = PythonScript
            .Compile(
                $$"""
                import collections, dataclasses, enum, functools

                @dataclasses.dataclass(frozen=True, order=True)
                class Item:
                    name: int
                    size: int

                Point = collections.namedtuple("Point", "x y")
                Color = enum.Enum("Color", "RED")
                cached = functools.cache(lambda a, b: a)
                first, second = Item(1, 2), Item(1, 3)
                table = {Item(1, 2): 1, Color.RED: 2}

                def repeat():
                    for _ in range(10_000):
                        result = {{expression}}
                    return True
                """
            )
            .Start(new Limits { Fuel = 10_000 * 20 });

        Assert.True(program.Call<bool>("repeat"));
    }

    /// <summary>A .NET exception costs at least 300 units of fuel.</summary>
    [Theory]
    [InlineData("date(2025, 2, 30)")]
    [InlineData("datetime(2025, 13, 1)")]
    [InlineData("date.fromisoformat('2025-02-30')")]
    [InlineData("datetime.fromisoformat('2025-02-30T10:00')")]
    [InlineData("json.loads('[1, 2,]')")]
    [InlineData("json.loads('[-]')")]
    [InlineData("json.loads('{\"cut')")]
    [InlineData("json.loads(r'\"\\u12\"')")]
    public void Invalid_input_raises_without_a_NET_exception(string expression)
    {
        PythonProgram program = PythonScript
            .Compile(
                $"""
                import json
                from datetime import date, datetime

                def count_errors():
                    count = 0
                    for _ in range(100):
                        try: {expression}
                        except ValueError: count += 1
                    return count
                """
            )
            .Start(new Limits { Fuel = 100 * 250 });

        Assert.Equal(100, program.Call<int>("count_errors"));
    }

    [Fact]
    public void A_method_and_the_hash_function_agree_on_a_key()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                class Key:
                    def __init__(self, number): self.number = number
                    def __hash__(self): return self.number
                    def __eq__(self, other): return other == self.number

                def find():
                    numbers = [-1, -2, 0, True, 1 << 70]
                    return all(Key(number) in {number} and number in {Key(number)} for number in numbers)
                """
            )
            .Start();

        Assert.True(program.Call<bool>("find"));
    }

    [Fact]
    public void Spread_arguments_survive_a_recount_of_the_memory()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                class Pair:
                    def __init__(self, left=0, right=0):
                        self.total = left + right

                def repeat(count):
                    arguments = {"left": 1, "right": 2}
                    return sum(Pair(**arguments).total + len([0] * (n % 7)) * 0 for n in range(count))
                """
            )
            .Start(new Limits { Memory = 100_000 });

        Assert.Equal(60_000, program.Call<int>("repeat", 20_000));
    }

    [Fact]
    public void An_undo_replays_arguments_as_they_were_passed()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                seen = []

                def add(order):
                    seen.append(f"{order.lines} {order['note']}")
                    order.lines.append("changed by the script")

                def explode():
                    while True:
                        seen.append("x" * 1000 + str(len(seen)))
                """
            )
            .Start(new Limits { Memory = 1 << 20 });
        var order = new Order(["tea"], null);
        program.Call("add", order);
        order.Lines.Add("milk");
        program.Call("add", order);
        program.Call("add", order with { Note = 1.5m });

        Assert.Throws<LimitException>(() => program.Call("explode"));

        Assert.Equal(
            ["['tea'] None", "['tea', 'milk'] None", "['tea', 'milk'] 1.5"],
            program.Get<List<string>>("seen")
        );
    }

    private sealed record Order(List<string> Lines, decimal? Note);
}
