using System.Text.Json;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>
/// Subclasses of the library's values, and times in user-defined zones, on their way out of a program.
/// </summary>
public sealed class LibraryValueExchangeTests
{
    private const string Definitions = """
        import collections, decimal, enum, fractions, uuid
        from datetime import *
        def sub(base): return type("Sub", (base,), {})
        class Rate(decimal.Decimal, enum.Enum): FULL = "0.19"
        class Level(enum.Enum): LOW = 1
        class Seasonal(tzinfo):
            def __init__(self, **more):
                self._hours = 1
                vars(self).update(more)
            def utcoffset(self, at): return timedelta(hours=self._hours + (at is not None and 3 < at.month < 11))
        def winter(**more): return datetime(2026, 1, 15, tzinfo=Seasonal(**more))
        def later(at): return f"{type(at.tzinfo).__name__} {at + timedelta(days=180)}"
        """;

    [Theory]
    [InlineData("sub(decimal.Decimal)('1.50'), Rate.FULL, sub(fractions.Fraction)(1, 3)", """[1.50,0.19,"1/3"]""")]
    [InlineData(
        "sub(date)(2020, 1, 2), sub(datetime)(2020, 1, 2), sub(timedelta)(1)",
        """["2020-01-02","2020-01-02T00:00:00","1.00:00:00"]"""
    )]
    [InlineData(
        "sub(collections.deque)([1]), sub(uuid.UUID)(int=1)",
        """[[1],"00000000-0000-0000-0000-000000000001"]"""
    )]
    [InlineData(
        "winter(), winter(_hook=len), time(9, tzinfo=Seasonal())",
        """["2026-01-15T00:00:00+01:00","2026-01-15T00:00:00+01:00","09:00:00.0000000+01:00"]"""
    )]
    public void A_result_is_its_base_value(string expression, string json)
    {
        PythonProgram program = Start(expression);

        Assert.Equal(json, program.Get<JsonElement>("value").GetRawText());
        Assert.Equal(json, AsResult(program).GetRawText());
    }

    [Theory]
    [InlineData("winter()", "later(got)", "Seasonal 2026-07-14 00:00:00+02:00")]
    [InlineData("winter(_hook=len)", "later(got)", "timezone 2026-07-14 00:00:00+01:00")]
    [InlineData("(start := winter()), start + timedelta(days=180)", "got[1] - got[0]", "180 days, 0:00:00")]
    [InlineData("Seasonal()", "datetime(2026, 7, 1, tzinfo=got)", "2026-07-01 00:00:00+02:00")]
    [InlineData(
        "{Rate.FULL: sub(uuid.UUID)(int=1)}",
        "got",
        "{<Rate.FULL: Decimal('0.19')>: UUID('00000000-0000-0000-0000-000000000001')}"
    )]
    public void A_received_value_works(string sent, string use, string expected)
    {
        PythonProgram program = Start($"{sent}\ndef take(got): return str({use})\narguments = (value,), {{}}");

        Assert.Equal(
            expected,
            program.Call<string>("take", new CallData(DataWriter.ToBytes(program.Get<Value>("arguments"))))
        );
    }

    [Fact]
    public void A_float_key_keeps_its_sign() =>
        Assert.Equal("""{"-1.5":1,"1.5":2,"-2.0":3}""", AsResult(Start("{-1.5: 1, 1.5: 2, -2.0: 3}")).GetRawText());

    [Theory]
    [InlineData("{1: 'a', '1': 'b'}")]
    [InlineData("{1: 'a', Level.LOW: 'b'}")]
    public void Keys_that_become_equal_are_rejected(string expression) =>
        Assert.StartsWith(
            "Two keys of a dict",
            Assert.Throws<InvalidCastException>(() => AsResult(Start(expression))).Message
        );

    [Fact]
    public void A_rejection_gives_its_reason_once() =>
        Assert.StartsWith(
            "'function' objects are not plain data",
            Assert.Throws<InvalidCastException>(() => AsResult(Start("later"))).Message
        );

    [Theory]
    [InlineData("winter()", "datetime.datetime(2026, 1, 15, 0, 0, tzinfo=<Seasonal +01:00>)")]
    [InlineData("type('Markup', (str,), {'__repr__': lambda self: 1 / 0})('<b>')", "Markup('<b>')")]
    [InlineData("type('Money', (decimal.Decimal,), {'__repr__': lambda self: 1 / 0})(2)", "Money(Decimal('2'))")]
    [InlineData(
        "[fractions.Fraction(-303, 25), Rate.FULL, uuid.UUID(int=1)]",
        "[Fraction(-303, 25), Rate.FULL, UUID('00000000-0000-0000-0000-000000000001')]"
    )]
    public void A_preview_shows_the_value(string expression, string preview) =>
        Assert.Contains(
            $"value = {preview}\n",
            Assert.Throws<UncaughtException>(() => Start($"{expression}\nvalue.missing")).Traceback
        );

    private static PythonProgram Start(string expression) =>
        PythonScript.Compile($"{Definitions}\nvalue = {expression}").Start();

    private static JsonElement AsResult(PythonProgram program) =>
        new ValueWriter(JsonSerializerOptions.Default).Write<JsonElement>(
            DataReader.ToHostValue(PythonCalls.Serialize(program.Get<Value>("value"), maxBytes: 10_000), isPublic: true)
        );
}
