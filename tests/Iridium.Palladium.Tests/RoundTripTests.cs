using System.Text.Json;
using Iridium.Palladium.Exchange;

namespace Iridium.Palladium.Tests;

/// <summary>What a function returns as JSON can be passed back to it, and arrives as it was.</summary>
public sealed class RoundTripTests
{
    private const string Prelude = """
        import datetime as dt, enum, math, uuid
        from dataclasses import dataclass, field
        from decimal import Decimal
        from typing import Generic, Literal, NamedTuple, Optional, TypedDict, TypeVar
        K, V = TypeVar("K"), TypeVar("V")
        class Size(enum.Enum):
            SMALL = "s"
        class Level(enum.IntEnum):
            LOW = 1
        @dataclass
        class Box[T]:
            item: T
        @dataclass
        class Pair(Generic[K, V]):
            second: V
            first: K
        @dataclass
        class Tree[T](Box[list["Tree[T]"]]):
            label: T
        @dataclass
        class Line:
            price: Decimal
            total: Decimal = field(init=False)
            def __post_init__(self): self.total = 2 * self.price
        class Point[T](NamedTuple):
            x: T
        class Row[T](TypedDict):
            cell: T
        type Page[T] = list[T]
        Table = dict[str, V]

        """;

    /// <summary>Hints with values, which can be keys too.</summary>
    private static readonly (string Hint, string Value)[] Keys =
    [
        ("int", "-7"),
        ("int", "10 ** 30"),
        ("bool", "False"),
        ("float", "2.0"),
        ("float", "1e-07"),
        ("float", "1e22"),
        ("float", "-math.inf"),
        ("str", "'true'"),
        ("Optional[int]", "None"),
        ("Decimal", "Decimal('1.10')"),
        ("dt.date", "dt.date(2030, 1, 31)"),
        ("dt.datetime", "dt.datetime(2030, 1, 31, 9, 30, 0, 5, dt.UTC)"),
        ("uuid.UUID", "uuid.UUID(int=42)"),
        ("Size", "Size.SMALL"),
        ("Level", "Level.LOW"),
        ("Literal['a', 1]", "1"),
        ("float | int", "9007199254740993"),
        ("int | float", "2.5"),
        ("Decimal | str", "'007'"),
        ("dt.date | str", "'2030-01-31'"),
    ];

    private static readonly (string Hint, string Value)[] Scalars =
    [
        .. Keys,
        ("float", "math.nan"),
        ("Decimal", "Decimal('Infinity')"),
        ("bytes", "b'hi'"),
        ("dt.time", "dt.time(9, 30, 0, 5, dt.timezone(dt.timedelta(hours=2)))"),
        ("dt.timedelta", "dt.timedelta(days=-3, microseconds=7)"),
        ("Line", "Line(Decimal('1.5'))"),
        ("list[float] | list[int]", "[1, 2]"),
    ];

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void A_result_is_accepted_as_an_argument(int seed)
    {
        var random = new Random(seed);
        (string Hint, string Value)[] cases = [.. Enumerable.Range(0, 100).Select(_ => Generate(random, depth: 3))];
        string source =
            Prelude
            + string.Concat(
                cases.Select(
                    (one, index) =>
                        $"def make{index}(): return {one.Value}\ndef take{index}(value: {one.Hint}): return [repr(make{index}()), repr(value)]\n"
                )
            );
        PythonScript script = PythonScript.Compile(source, "shop.py");
        Assert.Empty(script.Errors);
        PythonProgram program = script.Start();
        var signatures = PythonInterface.Of(script.Verified);

        Assert.All(cases.Index(), one =>
        {
            JsonElement result = program.Call<JsonElement>($"make{one.Index}");
            CallData arguments = signatures.Bind($"take{one.Index}", JsonElement.Parse($"[{result.GetRawText()}]"));
            string[] both = program.Call<string[]>($"take{one.Index}", arguments);
            Assert.Equal(both[0], both[1]);
        });
    }

    [Fact]
    public void Keys_are_spelled_as_json_dumps_does()
    {
        PythonProgram program = PythonScript
            .Compile("def f(): return {True: 0, None: 0, 2.0: 0, 1e22: 0, 3: 0}")
            .Start();

        Assert.Equal(
            ["true", "null", "2.0", "1e+22", "3"],
            program.Call<JsonElement>("f").EnumerateObject().Select(member => member.Name)
        );
    }

    private static (string Hint, string Value) Generate(Random random, int depth)
    {
        if (depth == 0 || random.Next(4) == 0)
            return Scalars[random.Next(Scalars.Length)];
        (string hint, string value) = Generate(random, depth - 1);
        (string keyHint, string key) = Keys[random.Next(Keys.Length)];
        return random.Next(14) switch
        {
            0 or 12 or 13 => ($"dict[{keyHint}, {hint}]", $"{{{key}: {value}}}"),
            1 => ($"tuple[{keyHint}, {hint}]", $"({key}, {value})"),
            2 => ($"frozenset[{keyHint}]", $"frozenset([{key}])"),
            3 => ($"Optional[{hint}]", value),
            4 => ($"Box[{hint}]", $"Box({value})"),
            5 => ($"Pair[{keyHint}, {hint}]", $"Pair({value}, {key})"),
            6 => ($"Tree[{hint}]", $"Tree([Tree([], {value})], {value})"),
            7 => ($"Point[{hint}]", $"Point({value})"),
            8 => ($"Row[{hint}]", $"{{'cell': {value}}}"),
            9 => ($"Page[{hint}]", $"[{value}]"),
            10 => ($"Table[{hint}]", $"{{'a': {value}}}"),
            _ => ($"list[{hint}]", $"[{value}, {value}]"),
        };
    }
}
