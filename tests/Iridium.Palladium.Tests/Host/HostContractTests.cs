using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Linkage;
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
        .Add("anything", (JsonElement value) => value)
        .Add("extras", (Dictionary<string, object> value) => value.Count)
        .Add("boxed", (object value) => value is byte[]);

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

    private sealed record NewLine([FormerName("Article")] string Sku);

    private enum Shade
    {
        Red,
        Green,
        Blue,
    }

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
    [InlineData("anything({'a': [b'abc']})", "'value' has bytes, which JSON lacks")]
    [InlineData("extras({'a': b'abc'})", "'value.a' has bytes, which JSON lacks")]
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
    [InlineData("ticket(ticket({'tags': ['a'], 'votes': 2}))", "{'tags': ['a'], 'votes': 2, 'notes': []}")]
    [InlineData("boxed(b'abc')", "True")]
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
            "HostError: f() was not called, because it has changed since this version was compiled: the change of "
                + "the parameter id from int to str, and the change of the result from int to str.",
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
    [InlineData("api.move(1, 2, 3)", false)]
    [InlineData("call(api.move, 1, 2, 3)", false)]
    [InlineData("api.move(*[1, 2, 3])", false)]
    [InlineData("[api.move][0](1, 2, 3)", false)]
    [InlineData("move(1, 2, 3)", true)]
    [InlineData("host.move(1, 2, 3)", true)]
    [InlineData("api.move(1, source=2, target=3)", true)]
    [InlineData("call(api.move, 1, source=2, target=3)", true)]
    public void An_upgrade_does_not_reorder_the_arguments_of_code_that_has_not_finished(string call, bool isSafe)
    {
        string source = $"""
            import host
            from host import move
            from iridium import call
            def flow():
                import host as api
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

    [Fact]
    public void A_version_knows_a_renamed_field_by_its_own_name_in_arguments_and_results()
    {
        HostFunctions before = new HostFunctions().Add("f", (Line[] lines) => lines);
        HostFunctions after = new HostFunctions().Add("f", (NewLine[] lines) =>
            Array.ConvertAll(lines, line => new NewLine($"{line.Sku}!"))
        );

        Assert.Equal("[{'article': 'a!!'}]", Evaluate("f(f([{'article': 'a'}]))", before, after));
        Assert.Equal("[{'sku': 'a!!'}]", Evaluate("f(f([{'sku': 'a'}]))", after, after));
        Assert.Contains(
            "two spellings",
            Assert.Throws<UncaughtException>(() => Evaluate("f([{'article': 'a', 'sku': 'b'}])", before, after)).Message
        );
    }

    public static TheoryData<Delegate, Delegate, string> Releases =>
        new()
        {
            { (int a, string b) => 0, (string b, int a, bool c = true) => 0, "" },
            { (int a, string b) => 0, (decimal a, string? b) => 0, "" },
            { (int a = 1) => 0, ([FormerName("a")] long b) => 0, "" },
            { (Color a) => Color.Red, (Shade a) => Shade.Red, "" },
            { (List<Line> a) => a, (NewLine[] a) => a, "" },
            { () => { }, () => new Line(""), "" },
            { (int a) => 0, (int a, string author) => 0, "the new required parameter author" },
            { (int a = 0) => 0, () => 0, "the missing parameter a" },
            { (double a = 0.5) => 0, (double a) => 0, "the missing default of the parameter a" },
            { (string? a) => 0, (string a) => 0, "the change of the parameter a from str | None to str" },
            { (int[] a) => 0, (string[] a) => 0, "the change of the parameter a from list[int] to list[str]" },
            {
                (Shade a) => 0,
                (Color a) => 0,
                "the change of the parameter a from Literal['Red', 'Green', 'Blue'] to Literal['Red', 'Green']"
            },
            {
                (Dictionary<string, Line> a) => 0,
                (Dictionary<string, Meeting> a) => 0,
                "the missing field Meeting.article; the new required field Meeting.at"
            },
            { () => new Line(""), () => new Meeting(default), "the missing field Meeting.article" },
            { () => 0, () => "", "the change of the result from int to str" },
        };

    [Theory, MemberData(nameof(Releases), DisableDiscoveryEnumeration = true)]
    public void A_change_that_can_fail_a_valid_call_is_found_without_one(Delegate before, Delegate after, string found)
    {
        var script = PythonScript.Compile("from host import f", host: new HostFunctions().Add("f", before));

        var comparison = new ContractComparison(
            HostSignatures.Find(script.Verified, "host.f")!,
            new HostFunctions().Add("f", after).ContractOf("host.f")
        );

        Assert.Equal(found, string.Join("; ", comparison.Changes));
    }

    [Theory]
    [InlineData("\n{")]
    [InlineData("\n{\"parameters\":null}")]
    [InlineData("\n{\"parameters\":{\"value\":null}}")]
    [InlineData("\n{\"parameters\":{\"value\":{\"type\":\"X\"}},\"records\":{\"X\":null}}")]
    [InlineData("\n{\"parameters\":{\"value\":{\"type\":\"]]'[\"}}}")]
    public void A_forged_signature_does_not_fit(string signature) =>
        Assert.NotEmpty(new ContractComparison(signature, Typed.ContractOf("host.order")).Changes);

    [Fact]
    public void A_star_import_takes_nested_records_and_only_the_functions_in_use()
    {
        var script = PythonScript.Compile("from host import *\ndef run(): return text(Order.__name__)", host: Typed);

        Assert.Equal("Order", script.Start().Call<string>("run"));
        Assert.Equal(["host.text"], HostImports.Of(script.Verified).ToArray());
        Assert.Equal(
            "a",
            PythonScript
                .Compile("from host import *\ndef run(): return globals()['text']('a')", host: Typed)
                .Start()
                .Call<string>("run")
        );
    }

    [Theory]
    [InlineData("import host\ndef run(): host.nope()")]
    [InlineData("import host as api\nclass A:\n    def run(self): return api.nope")]
    [InlineData("def run():\n    from host import nope\n    nope()")]
    public void An_unknown_function_is_a_compile_error_also_in_a_function_that_only_the_host_calls(string source) =>
        Assert.Contains("nope", Assert.Single(PythonScript.Compile(source, host: Typed).Errors).Message);

    /// <remarks>The compiler writes no documentation file for the tests, so this reads the product's.</remarks>
    [Fact]
    public void Stubs_have_the_documentation_and_the_members_of_enums()
    {
        HostFunctions host = new HostFunctions()
            .Add("stubs", Typed.WriteStubs)
            .Add("name", new Palladium.Host.PythonTypes(Naming.Default).ForStub)
            .Add("retry", (HostFunctionOptions options, Color color) => 0)
            .Add("quoted", [System.ComponentModel.Description("\"\"\"\n# contract: quoted {\\")] () => 0);
        string stub = host.Describe("host");

        Assert.Contains("\"\"\"Writes host.pyi and the other stub files to a folder. Editors", stub);
        Assert.Contains("\n\n    Args:\n        type: The type of a parameter or result.\n        is_taken: ", stub);
        Assert.Matches("\n    max_attempts: int\n    \"\"\"[A-Z]", stub);
        Assert.Contains("color: Literal[\"Red\", \"Green\"]", stub);
        Assert.Equal("0", Evaluate("quoted()", host, host));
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
