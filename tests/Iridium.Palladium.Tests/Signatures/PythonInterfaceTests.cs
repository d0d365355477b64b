using System.Text.Json;
using Iridium.Palladium.Signatures;

namespace Iridium.Palladium.Tests.Signatures;

public sealed class PythonInterfaceTests
{
    private const string Models = """
        from dataclasses import dataclass, field
        from decimal import Decimal
        from enum import Enum, auto

        class Size(Enum):
            SMALL = "s"
            LARGE = "l"

        class Level(Enum):
            LOW = auto()
            HIGH = auto()

        @dataclass(frozen=True)
        class Item:
            "Something to buy."
            name: str
            price: Decimal = Decimal(0)

        @dataclass
        class Order:
            items: list[Item]
            parent: "Order | None" = None
            tags: set[str] = field(default_factory=set)
            count: int = field(init=False)

            def __post_init__(self):
                self.count = len(self.items)
        """;

    private const string Imports = """
        import datetime as dt, functools, models
        from decimal import Decimal
        from typing import Literal, NamedTuple, NotRequired, Optional, TypedDict
        from uuid import UUID
        from models import Item, Order, Size
        class Point(NamedTuple):
            x: int
            y: int = 0
        class Row(TypedDict):
            day: dt.date
            note: NotRequired[str]
        type Prices = dict[Size, Decimal]
        type Loop = list[Loop]

        """;

    private static PythonScript Compile(string source) =>
        PythonScript.Compile(Imports + source, "shop.py", name =>
            name == "models" ? new PythonModule(Models, "models.py") : null
        );

    private static T Call<T>(string source, string arguments)
    {
        PythonScript script = Compile(source);
        Assert.Empty(script.Errors);
        return script.Start().Call<T>("f", PythonInterface.Of(script.Verified).Bind("f", JsonElement.Parse(arguments)));
    }

    [Theory]
    [InlineData("int", "2.0", "2")]
    [InlineData("int", "123456789012345678901234567890", "123456789012345678901234567890")]
    [InlineData("float", "2", "2.0")]
    [InlineData("Decimal", "0.10", "Decimal('0.10')")]
    [InlineData("Decimal", "\"19.99\"", "Decimal('19.99')")]
    [InlineData("bytes", "\"aGk=\"", "b'hi'")]
    [InlineData(
        "dt.datetime",
        "\"2030-01-31T09:30:00Z\"",
        "datetime.datetime(2030, 1, 31, 9, 30, tzinfo=datetime.timezone.utc)"
    )]
    [InlineData("dt.time", "\"09:30\"", "datetime.time(9, 30)")]
    [InlineData("dt.timedelta", "\"1.00:00:30\"", "datetime.timedelta(days=1, seconds=30)")]
    [InlineData("UUID", "\"00000000-0000-0000-0000-00000000002a\"", "UUID('00000000-0000-0000-0000-00000000002a')")]
    [InlineData("Optional[dt.date]", "null", "None")]
    [InlineData("'tuple[int, Size]'", "[1, \"l\"]", "(1, <Size.LARGE: 'l'>)")]
    [InlineData("models.Level", "2", "<Level.HIGH: 2>")]
    [InlineData("dict[int, str]", """{"7": "a"}""", "{7: 'a'}")]
    [InlineData("dict[dt.date, int]", """{"2030-01-31": 1}""", "{datetime.date(2030, 1, 31): 1}")]
    [InlineData("Prices", """{"s": 1.50}""", "{<Size.SMALL: 's'>: Decimal('1.50')}")]
    [InlineData("frozenset[Item]", """[{"name": "tea"}]""", "frozenset({Item(name='tea', price=Decimal('0'))})")]
    [InlineData("Point", "[3]", "Point(x=3, y=0)")]
    [InlineData("Row", """{"day": "2030-01-31"}""", "{'day': datetime.date(2030, 1, 31)}")]
    [InlineData(
        "Order",
        """{"items": [], "parent": {"items": [{"name": "tea", "price": 2}]}}""",
        "Order(items=[], parent=Order(items=[Item(name='tea', price=Decimal('2'))], parent=None, tags=set(), "
            + "count=1), tags=set(), count=0)"
    )]
    [InlineData("Loop", "[[[]]]", "[[[]]]")]
    [InlineData("object", """{"a": [1]}""", "{'a': [1]}")]
    public void An_argument_is_converted_by_its_hint(string hint, string json, string expected) =>
        Assert.Equal(expected, Call<string>($"def f(x: {hint}): return repr(x)", $"[{json}]"));

    [Theory]
    [InlineData("x: int", "[true]", "f() argument 'x' must be an integer, not true.")]
    [InlineData("x: int | None", "[1.5]", "f() argument 'x' must be an integer or null, not 1.5.")]
    [InlineData("x: Size", "[\"m\"]", "f() argument 'x' must be one of \"s\", \"l\", not \"m\".")]
    [InlineData("x: dt.date", "[\"2030-02-31\"]", "must be a date such as")]
    [InlineData(
        "x: Order | None",
        """[{"items": [{"name": 1}]}]""",
        "f() argument 'x.items[0].name' must be a string, not 1."
    )]
    [InlineData("x: Item", "[{}]", "'x.name' is missing; Item requires it")]
    [InlineData("x: Item", """[{"nam": ""}]""", "'x.nam' is not a field of Item, which has name, price")]
    [InlineData("x, y=1", "[]", "f() is missing the required argument 'x'. Its signature is f(x, y=1).")]
    [InlineData("x", "[1, 2]", "f() takes 1 positional argument but got 2")]
    [InlineData("x", """{"z": 1}""", "unexpected keyword argument 'z'")]
    [InlineData("x", """{"0": 1, "x": 1}""", "multiple values for argument 'x'")]
    [InlineData("x", "5", "must be an object of named arguments or an array")]
    [InlineData("x", "[\"\\ud800\"]", "cannot be passed")]
    public void A_mismatch_names_the_argument(string parameters, string arguments, string expected) =>
        Assert.Contains(
            expected,
            Assert.Throws<ArgumentException>(() => Call<object>($"def f({parameters}): pass", arguments)).Message
        );

    [Theory]
    [InlineData(
        "def f(a, /, b, *c: float, d: Size, **e: Decimal): return repr((a, b, c, d.name, e))",
        """{"0": 1, "1": 2, "2": 3, "d": "s", "z": 4}""",
        "(1, 2, (3.0,), 'SMALL', {'z': Decimal('4')})"
    )]
    [InlineData("def f(a, /, b: int = None): return repr((a, b))", """{"b": null, "a": 1}""", "(1, None)")]
    [InlineData("async def f(a: Item): return a.name", """[{"name": "tea"}]""", "tea")]
    [InlineData(
        "def supply(g): return functools.partial(g, 'db')\n@supply\ndef f(db: str, n: int): return db * n",
        "[2]",
        "dbdb"
    )]
    [InlineData("def f(a: int): pass\nf = lambda a: a", "[\"rebound\"]", "rebound")]
    public void Arguments_reach_every_kind_of_parameter(string source, string arguments, string expected) =>
        Assert.Equal(expected, Call<string>(source, arguments));

    [Fact]
    public void Functions_are_described_by_their_hints_and_docstrings()
    {
        Vm.Image.VerifiedImage image = Compile(
            """"
            def add(item: Item,
                    count: int = 1, note: str | None = None) -> Size:
                """Adds an item.

                Twice if asked.
                """
            def _private(): pass
            """"
        ).Verified;
        var shop = PythonInterface.Of(image);

        FunctionSignature add = Assert.Single(shop.Functions);
        Assert.Equal("add(item: Item, count: int = 1, note: str | None = None) -> Size", add.Text);
        Assert.Equal("Adds an item.\n\nTwice if asked.", add.Documentation);
        Assert.Equal(
            """{"type":"object","properties":{"item":{"$ref":"#/components/schemas/Item"},"count":{"type":"integer","format":"int64","default":1},"note":{"type":["string","null"]}},"additionalProperties":false,"required":["item"]}""",
            shop.Schemas.WriteArguments(add).ToJsonString()
        );
        Assert.Equal("""{"type":"string","enum":["s","l"]}""", shop.Schemas.WriteClasses()["Size"]!.ToJsonString());
        Assert.Equal(["shop.py", "models.py"], PythonInterface.SourcesOf(image).Select(source => source.Module.File));
    }

    [Fact]
    public void Aliases_that_expand_exponentially_are_cut_short()
    {
        string aliases = string.Concat(
            Enumerable.Range(1, 60).Select(n => $"type A{n} = tuple[A{n - 1}, A{n - 1}, A{n - 1}, A{n - 1}]\n")
        );
        PythonInterface read = PythonInterface.Of(Compile($"type A0 = int\n{aliases}def f(x: A60): pass").Verified);
        Assert.Throws<ArgumentException>(() => read.Bind("f", JsonElement.Parse("[1]")));
    }
}
