using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Palladium.Tests.Upgrades;

namespace Iridium.Palladium.Tests.Host;

/// <summary>
/// What a host function receives from a script that was compiled against it, or against an earlier one.
/// </summary>
public sealed class HostContractTests
{
    private static readonly HostFunctions Typed = new HostFunctions()
        .Add("text", (string value) => value)
        .Add("data", (byte[] value) => value.Length)
        .Add("count", (int value) => value)
        .Add("ratio", (double value) => value)
        .Add("narrow", (float value) => value > 0)
        .Add("money", (decimal value) => $"{value}")
        .Add("moment", (DateTimeOffset value) => value.Year)
        .Add("color", (Color? value = Color.Green) => $"{value}")
        .Add("names", (List<string> value) => value.Count)
        .Add("notes", (string?[] value) => value.Length)
        .Add("unique", (HashSet<int> value) => value.Count)
        .Add("table", (Dictionary<string, int> value) => value.Count)
        .Add("point", (Point value) => value.X + value.Y)
        .Add("order", (Order value) => value)
        .Add("lines", (params string[] value) => value.Length)
        .Add("ticket", (Ticket value) => value)
        .Add("price", (Price value) => value.Cents)
        .Add("access", (FileAccess value) => $"{value}")
        .Add("due", (DateTime? value) => $"{value:O}")
        .Add("dues", (List<DateTime> value) => $"{value[0]:O}")
        .Add("agenda", (Dictionary<DateTime, Meeting> value) => $"{value.Keys.First():O} {value.Values.First().At:O}")
        .Add("anything", (JsonElement value) => value);

    private enum Color
    {
        Red,
        Green,
    }

    private record struct Point(int X, int Y);

    private sealed record Order(string Id, Line[] Lines, int Priority = 3)
    {
        public int Size => Lines.Length;
    }

    private sealed record Line(string Article);

    private sealed record Meeting(DateTime At);

    private readonly struct Price(int cents)
    {
        public int Cents => cents;
    }

    private sealed class Ticket
    {
        public List<string> Tags { get; } = [];

        public int Votes { get; private set; }

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<string> Notes { get; } = [];
    }

    [Theory]
    [InlineData("text(b'abc')", "'value' must be str, not bytes")]
    [InlineData("text(date(2026, 1, 2))", "'value' must be str, not date")]
    [InlineData("text(float('nan'))", "'value' must be str, not float")]
    [InlineData("text(...)", "missing required argument: 'value'")]
    [InlineData("data('abcd')", "'value' must be bytes, not str")]
    [InlineData("count(2.0)", "'value' must be int, not float")]
    [InlineData("ratio(2 ** 53 + 1)", "'value' is too large or has too many digits for the host's float")]
    [InlineData("ratio(Decimal('0.1'))", "'value' must be float, not Decimal")]
    [InlineData("narrow(1e300)", "'value' is too large")]
    [InlineData("money(1e-40)", "'value' is too large or has too many digits for the host's Decimal")]
    [InlineData("money(Decimal('0.01') / 3)", "too many digits")]
    [InlineData("moment(datetime(2026, 1, 2))", "'value' must be a datetime with a time zone")]
    [InlineData("color(1)", "'value' must be the name of a Color, not int")]
    [InlineData("color('1')", "'value' must be the name of a Color")]
    [InlineData("names(['a', None])", "'value[1]' must be str, not None")]
    [InlineData("lines('a', None)", "'value' must be str, not None")]
    [InlineData("unique([1, 1])", "'value' must be set[int], not list")]
    [InlineData("table({1: 2})", "'value' has a key that must be str, not int")]
    [InlineData("point({'x': 1})", "'value' lacks the field 'y', which the host's Point requires")]
    [InlineData("order({'id': None, 'lines': []})", "'value.id' must be str, not None")]
    [InlineData("order({'id': 'a', 'Id': 'b', 'lines': []})", "'value' has the field 'id' in two spellings")]
    [InlineData("order({'id': 'a', 'lines': [{}]})", "'value.lines[0]' lacks the field 'article'")]
    [InlineData("order({'id': 'a', 'lines': [], 'rush': 1})", "has the field 'rush', which the host's Order lacks")]
    [InlineData("ticket({'tags': ['a']})", "'value' has the field 'tags', which the host's Ticket cannot set")]
    [InlineData("ticket({'votes': 1})", "'value' has the field 'votes', which the host's Ticket cannot set")]
    [InlineData("price({'cents': 1})", "'value' has the field 'cents', which the host's Price cannot set")]
    [InlineData("color('Red, Green')", "'value' must be the name of a Color")]
    public void A_value_that_would_be_changed_is_rejected(string call, string error)
    {
        string message = Assert.Throws<UncaughtException>(() => Evaluate(call, Typed, Typed)).Message;

        Assert.StartsWith("TypeError", message);
        Assert.Contains(error, message);
    }

    [Theory]
    [InlineData(
        "ratio(7), narrow(0.1), money(9.99), money(5), money(Decimal('1.50'))",
        "(7.0, True, '9.99', '5', '1.50')"
    )]
    [InlineData("color(), color('Red'), color(None)", "('Green', 'Red', '')")]
    [InlineData("notes(('a', None)), names({'a'}), unique({1, 2}), anything(None)", "(2, 1, 2, None)")]
    [InlineData("order(order({'id': 'a', 'lines': [{'article': 'b'}]})).priority", "3")]
    [InlineData("ticket({'notes': ['a']}).notes, access('Read, Write')", "(['a'], 'ReadWrite')")]
    [InlineData("due(datetime.fromisoformat('2026-01-02T03:00+02:00'))", "'2026-01-02T01:00:00.0000000Z'")]
    [InlineData("dues([datetime.fromisoformat('2026-01-02T03:00+02:00')])", "'2026-01-02T01:00:00.0000000Z'")]
    [InlineData("dues([datetime(2026, 1, 2)])", "'2026-01-02T00:00:00.0000000'")]
    [InlineData(
        "agenda({(at := datetime.fromisoformat('2026-01-02T03:00+02:00')): {'at': at}})",
        "'2026-01-02T01:00:00.0000000Z 2026-01-02T01:00:00.0000000Z'"
    )]
    public void A_value_that_stays_the_same_is_accepted(string calls, string result) =>
        Assert.Equal(result, Evaluate(calls, Typed, Typed));

    [Fact]
    public void A_parameter_that_is_retyped_or_gathers_arguments_is_named()
    {
        HostFunctions before = new HostFunctions().Add("f", (int id) => id).Add("g", (params int[] ids) => 0);
        HostFunctions after = new HostFunctions().Add("f", (string id) => id).Add("g", (int[] ids) => 0);

        Assert.StartsWith(
            "HostError: f() was not called, because it has changed since this version was compiled: its parameter "
                + "'id' was int, and is now str.",
            Assert.Throws<UncaughtException>(() => Evaluate("f(1)", before, after)).Message.Replace("iridium.", "")
        );
        Assert.Contains(
            "'ids' no longer takes any number of arguments",
            Assert.Throws<UncaughtException>(() => Evaluate("g(1)", before, after)).Message
        );
    }

    [Fact]
    public void The_remaining_arguments_follow_reordered_parameters()
    {
        HostFunctions before = new HostFunctions().Add("f", (int a, int b, params int[] rest) => "");
        HostFunctions after = new HostFunctions().Add("f", (int b, int a, int c = 9, params int[] rest) =>
            $"{a} {b} {c} {rest.Sum()}"
        );

        Assert.Equal("'1 2 9 7'", Evaluate("f(1, 2, 3, 4)", before, after));
    }

    [Fact]
    public void The_methods_of_host_objects_get_their_arguments_by_name()
    {
        HostFunctions before = new HostFunctions().AddObject<Cart>("cart").Add("cart", () => new Cart());
        HostFunctions after = new HostFunctions().AddObject<NewCart>("cart").Add("cart", () => new NewCart());

        Assert.Equal("'2 tea for 350'", Evaluate("cart().add('tea', 350, count=2)", before, after));
    }

    [Fact]
    public void A_former_name_cannot_be_used_again_or_by_a_new_version()
    {
        HostFunctions host = new HostFunctions().Add("send", [FormerName("post")] () => 0);

        Assert.Throws<ArgumentException>(() => host.Add("post", () => 0));
        Assert.Throws<ArgumentException>(() => host.Add("f", ([FormerName("a")] int b, int a = 0) => 0));
        Assert.NotEmpty(PythonScript.Compile("from host import post", host: host).Errors);
    }

    [Theory]
    [InlineData("move(1, 2, 3)", false)]
    [InlineData("host.move(1, 2, 3)", false)]
    [InlineData("call(move, 1, 2, 3)", false)]
    [InlineData("move(*[1, 2, 3])", false)]
    [InlineData("[move][0](1, 2, 3)", false)]
    [InlineData("move(1, source=2, target=3)", true)]
    [InlineData("call(host.move, 1, source=2, target=3)", true)]
    public void An_upgrade_does_not_reorder_the_arguments_of_code_that_has_not_finished(string call, bool isSafe)
    {
        string source = $"""
            import host
            from host import move
            from iridium import call
            def flow():
                yield
                {call}
            waiting = None
            def begin():
                global waiting
                waiting = flow()
                next(waiting)
            """;
        foreach (string next in (string[])[source, source.Replace(call, "move(1, 3, 2)")])
        {
            var program = new UpgradedProgram(
                source,
                host: new HostFunctions().Add("move", (int sum, int source, int target) => 0)
            );
            program.Call("begin");
            program.Host = new HostFunctions().Add("move", (int sum, int target, int source) => 0);

            Assert.Contains(
                "the parameters of host.move() have changed from (sum, source, target) to (sum, target, source)",
                isSafe ? Assert.Single(program.Upgrade(next).Warnings) : program.Reject(next)
            );
        }
    }

    private static string Evaluate(string expression, HostFunctions compiledAgainst, HostFunctions current)
    {
        var script = PythonScript.Compile(
            $"""
            from datetime import date, datetime
            from decimal import Decimal
            from host import {string.Join(", ", compiledAgainst.Names.Select(name => name["host.".Length..]))}
            def run(): return repr(({expression}))
            """,
            host: compiledAgainst
        );
        var program = new PythonProgram(script.Verified, "app", Limits.Default, PythonHost.Default, current);
        program.RunTopLevelCode(blocks: true, CancellationToken.None).GetAwaiter().GetResult();
        return program.Call<string>("run");
    }

    private sealed class Cart
    {
        public string Add(string item, int cents, int count = 1) => "";
    }

    private sealed class NewCart
    {
        [FormerName("Add")]
        public string Put(int count, int cents, string item) => $"{count} {item} for {cents}";
    }
}
