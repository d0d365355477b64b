using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Tests.Code;

/// <summary>
/// <c>mistakes.txt</c> has scripts with what a deploy says about them, and <c>no_mistakes.txt</c> has correct scripts
/// that resemble them.
/// </summary>
public sealed class MistakeTests
{
    private const string Between = "\n=====\n";
    private const string Separator = "\n-----";

    /// <summary>The golden file's path in the repository, to regenerate it. Review the diff afterward.</summary>
    private static readonly string? Accept = Environment.GetEnvironmentVariable("IRIDIUM_ACCEPT_MISTAKES");

    /// <summary>Bodies of a handler that are deep, or in which each line doubles the paths to a value.</summary>
    private static readonly Dictionary<string, Func<string>> Hostile = new()
    {
        ["a long sum"] = () => " event.data.amount" + Repeat(5000, _ => "+1"),
        ["a long URL"] = () => " http.get('a'" + Repeat(5000, _ => "+'a'") + ")",
        ["a chain of aliases"] = () => Repeat(5000, n => $" a{n} = a{n + 1}\n") + " a5000 = event\n a0.id",
        ["a coroutine's aliases"] = () => " a0 = handle(1)\n" + Repeat(3000, n => $" a{n + 1} = a{n} or a{n}\n"),
        ["a doubling text"] = () =>
            " a0 = 'x'\n" + Repeat(100, n => $" a{n + 1} = f'{{a{n}}}{{a{n}}}{{a{n}}}'\n http.get(a{n})\n"),
        ["a cycle of functions"] = () =>
            " f0(event)\n" + Repeat(2000, n => $"def f{n}(e): f{(n + 1) % 2000}(e.data)\n"),
    };

    public enum Status
    {
        Open,
        Paid,
    }

    public sealed record Customer([FormerName("Label")] string Name);

    public sealed record Line(string Text, decimal Price);

    public sealed record Invoice(
        string Email,
        decimal Amount,
        double Discount,
        DateOnly DueDate,
        Status Status,
        Customer? Customer,
        Line[] Lines
    );

    public sealed record Payment(decimal Amount, string Method);

    public sealed class Form
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement> Answers { get; set; } = [];
    }

    public static TheoryData<string> HostileNames => [.. Hostile.Keys];

    [Fact]
    [Trait("Category", "Core")]
    public void Messages_match_the_golden_file()
    {
        string expected = Read("mistakes.txt");
        IEnumerable<string> cases =
            from pair in expected.Split(Between)
            let source = pair.Split(Separator)[0]
            select $"{source}{Separator}\n{FindingsOf(source)}";
        string actual = string.Join(Between, cases) + "\n";
        if (Accept is not null)
            File.WriteAllText(Accept, actual);
        else
            Assert.Equal(expected, actual);
    }

    [Fact]
    [Trait("Category", "Core")]
    public void Correct_scripts_get_no_warning() =>
        Assert.All(Read("no_mistakes.txt").Split(Between).Select(FindingsOf), found => Assert.True(found == "", found));

    [Theory]
    [InlineData("requests.get('https://a.com/x', secret=['k', KEY])", "https://a.com k key")]
    [InlineData("httpx.post(url=f'{BASE}/v1/{x}')", "https://base.com")]
    [InlineData("http.request('GET', BASE + x)", "https://base.com")]
    [InlineData("call(requests.get, 'http://ada:pw@a.com:81/%s' % x)", "http://a.com:81")]
    [InlineData("requests.Session(secret=KEY).put('https://a.com?{}'.format(x))", "https://a.com key")]
    [InlineData("with httpx.Client(base_url=BASE) as c: c.get('/x', secret='k')", "https://base.com k")]
    [InlineData("g('https://a.com'); g(BASE)\ndef g(url): http.get(url)", "https://a.com https://base.com")]
    [InlineData("http.get(f'https://{x}.a.com/', secret=f'key-{x}'); http.get(f'https://a.com:{x}')", "")]
    [InlineData("print('https://a.com'); x.get('https://a.com', secret='k')", "")]
    public void Secrets_and_servers_are_read_from_the_source(string line, string expected)
    {
        const string Start = "import httpx, requests\nfrom iridium import call, http\n";
        PythonScript script = Compile($"{Start}BASE, KEY = 'https://base.com', 'key'\ndef f(x):\n {line}");

        Assert.Empty(script.Errors);
        Assert.Equal(expected, string.Join(' ', script.Connections.Select(use => use.Name)));
    }

    [Theory]
    [MemberData(nameof(HostileNames))]
    public void A_hostile_script_is_checked_to_its_end_on_a_small_stack(string name)
    {
        string source =
            $"from iridium import http, on\n@on('invoice.issued')\nasync def handle(event):\n{Hostile[name]()}\n"
            + "@on('invoice.paid')\ndef last(event): event.data.metod";
        PythonScript script = null!;
        var thread = new Thread(() => script = Compile(source), 512 << 10);
        thread.Start();
        thread.Join();

        Assert.Equal("did you mean 'method'?", Assert.Single(script.Errors).Hint);
    }

    private static string Repeat(int count, Func<int, string> part) =>
        string.Concat(Enumerable.Range(0, count).Select(part));

    private static string Read(string file) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Code", file));

    private static string FindingsOf(string source)
    {
        PythonScript script = Compile(source);
        IEnumerable<SourceError> findings = script.Errors.Concat(script.Warnings).OrderBy(one => one.Line);
        return string.Join(
            '\n',
            findings.Select(one => $"{(script.Errors.Contains(one) ? "error" : "warning")} {one}")
        );
    }

    private static PythonScript Compile(string source)
    {
        HostFunctions host = new HostFunctions { MissingGrants = new Dictionary<string, string>() }
            .Add("get_invoice", Invoice (string id) => null!)
            .Add("send_mail", (string to) => { })
            .Add("approve", (string id) => true, new HostFunctionOptions { IsAsync = true });
        host.AddEvent("invoice.issued", typeof(Invoice));
        host.AddEvent("invoice.paid", typeof(Payment));
        host.AddEvent("form.sent", typeof(Form));
        return PythonScript.Compile(source, "rules.py", host: host);
    }
}
