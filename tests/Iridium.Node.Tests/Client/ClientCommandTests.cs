using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Iridium.Node.Options;
using Iridium.Node.Programs;

namespace Iridium.Node.Tests.Client;

public sealed class ClientCommandTests(Daemon node) : IClassFixture<Daemon>
{
    private const string Counter = """
        total = 0
        def add(number: int, times: int = 1):
            global total
            total += number * times
            print("now", total)
            return total
        def echo(*values, **named): return [values, named]
        def fail(): return {}["key"]
        """;

    private async Task DeployCounterAsync(params string[] options) =>
        (await node.RunAsync(["deploy", node.Folder.File("counter.py", Counter), .. options])).Succeeded();

    [Fact]
    public async Task A_program_is_called_inspected_and_deleted()
    {
        await DeployCounterAsync();
        Assert.Equal("-5", (await node.RunAsync("call", "counter/a/b", "add", "-5")).Succeeded());
        string id = (await node.RunAsync("send", "counter/a/b", "add", "2", "times=3")).Succeeded();
        Assert.Equal("1", (await node.RunAsync("result", id)).Succeeded());
        Assert.Contains("already completed", (await node.RunAsync("cancel", id)).Succeeded());
        id = (await node.RunAsync("send", "counter/a/b", "add", "7", "--delay", "1d")).Succeeded();
        Assert.Equal("Cancelled the call.", (await node.RunAsync("cancel", id)).Succeeded());
        Assert.Contains("CancelledError", (await node.RunAsync("result", id)).Failed());
        Assert.Equal("""[-1,"a/b"]""", (await node.RunAsync("query", "counter/a/b", "-total, info().key")).Succeeded());
        Assert.Contains("NameError", (await node.RunAsync("query", "counter/a/b", "totl")).Failed());
        (await node.RunAsync("query", "counter/missing", "total")).Failed();
        Assert.Equal("now -5\nnow 1", (await node.RunAsync("logs", "counter/a/b")).Succeeded());
        Assert.Matches(@"(?m)^counter/a/b +\w+ +node1 +1 ", (await node.RunAsync("ps")).Succeeded());
        Assert.Matches(
            @"(?s)\d m?s +call +add\(2, times=3\) +1\n.*call +add\(-5\) +-5\n",
            (await node.RunAsync("history", "counter/a/b")).Succeeded()
        );
        Assert.Matches(@"total +1", (await node.RunAsync("describe", "counter/a/b", "--variables")).Succeeded());
        Assert.Contains(
            "add(number: int, times: int = 1)",
            (await node.RunAsync("deployments", "show", "counter")).Succeeded()
        );

        (await node.RunAsync("resume", "counter/a/b")).Failed();
        (await node.RunAsync("terminate", "counter/a/b")).Succeeded();
        Assert.Equal(
            "terminated",
            JsonElement
                .Parse((await node.RunAsync("describe", "counter/a/b", "--output", "json")).Succeeded())
                .GetProperty("status")
                .GetString()
        );
        Assert.Equal("now -5\nnow 1", (await node.RunAsync("logs", "-f", "counter/a/b")).Succeeded());
        Assert.Equal("Deleted counter/a/b.", (await node.RunAsync("delete", "counter/a/b")).Succeeded());
        (await node.RunAsync("describe", "counter/a/b")).Failed();
    }

    [Fact]
    public async Task A_deletion_takes_unnamed_children_with_it_and_names_the_others()
    {
        node.Folder.File("tracker.py", "ticks = 0");
        string parent = node.Folder.File(
            "elder.py",
            "import tracker\nfrom iridium import start\ndef place():\n    start(tracker)\n    start(tracker, name='kept')"
        );
        (await node.RunAsync("deploy", parent)).Succeeded();
        (await node.RunAsync("call", "elder/1", "place")).Succeeded();
        Assert.Contains("tracker-", (await node.RunAsync("ps", "--parent", "elder/1")).Succeeded());

        Assert.Contains("such as kept.", (await node.RunAsync("delete", "elder/1")).Succeeded());

        string left = (await node.RunAsync("ps", "--parent", "elder/1")).Succeeded();
        Assert.Contains("kept", left);
        Assert.DoesNotContain("tracker-", left);
    }

    [Fact]
    public async Task Describe_shows_each_waiting_task_with_its_line()
    {
        string file = node.Folder.File(
            "waiter.py",
            "import asyncio\napproved = asyncio.Event()\nasync def place():\n"
                + "    await asyncio.wait_for(approved.wait(), 3600)\ndef ping(): pass"
        );
        (await node.RunAsync("deploy", file)).Succeeded();
        string id = (await node.RunAsync("send", "waiter", "place")).Succeeded();
        (await node.RunAsync("call", "waiter", "ping")).Succeeded();

        string description = (await node.RunAsync("describe", "waiter")).Succeeded();

        Assert.Contains("in place() for Event approved until ", description);
        Assert.Contains($"(call {id})", description);
        Assert.Contains("waiter.py:4  await asyncio.wait_for(approved.wait(), 3600)", description);
    }

    [Fact]
    public async Task An_argument_is_json_if_it_parses_and_otherwise_a_string()
    {
        await DeployCounterAsync();
        Assert.Equal(
            """[[5,"5","tea","@ada",{"a":[null]},"aGk=","a=1","--flag"],{"size":"L"}]""",
            (
                await node.RunAsync(
                    "call",
                    "counter",
                    "echo",
                    "5",
                    "\"5\"",
                    "tea",
                    "@ada",
                    """{"a": [null]}""",
                    "aGk=",
                    "\"a=1\"",
                    "size=L",
                    "--",
                    "--flag"
                )
            ).Succeeded()
        );
        Assert.Contains(
            "did you mean --tenant?",
            (await node.RunAsync("call", "counter", "echo", "--tennant", "acme")).Failed(ExitCode.Usage)
        );
    }

    [Theory]
    [InlineData("fail", "KeyError: 'key'")]
    [InlineData("add", "TypeError: add() is missing the required argument 'number'")]
    [InlineData("ad", "Did you mean 'add'?")]
    public async Task An_error_goes_to_standard_error_with_exit_code_1(string function, string message)
    {
        await DeployCounterAsync();
        Assert.Contains(message, (await node.RunAsync("call", "counter/errors", function)).Failed());
    }

    [Fact]
    public async Task Deploy_uploads_the_imported_modules_and_shows_every_error_first()
    {
        Directory.CreateDirectory(Path.Combine(node.Folder.Path, "taxes"));
        node.Folder.File("taxes/rates.py", "import kv\ndef rate(): return kv.set('one argument')");
        string main = node.Folder.File(
            "shop.py",
            "import billing\nfrom taxes import rates\ndef f(): return billing.x + rates.rate()"
        );
        string errors = (await node.RunAsync("deploy", main, "--name", "store")).Failed();
        Assert.Contains("shop.py:1", errors);
        Assert.Contains("taxes/rates.py:2", errors);
        Assert.DoesNotContain("store", (await node.RunAsync("deployments")).Succeeded());

        node.Folder.File("billing.py", "x = 1");
        node.Folder.File("taxes/rates.py", "def rate(): return 19");
        Assert.Equal("Deployed store version 1", (await node.RunAsync("deploy", main, "--name", "store")).Succeeded());
        Assert.Equal(
            "store version 1 is up to date",
            (await node.RunAsync("deploy", main, "--name", "store")).Succeeded()
        );
        Assert.Equal("20", (await node.RunAsync("call", "store", "f")).Succeeded());
        (await node.RunAsync("deployments", "delete", "store")).Succeeded();
    }

    [Fact]
    public async Task Tenants_are_separate_and_have_limits()
    {
        await DeployCounterAsync("--tenant", "acme", "--name", "theirs");
        (await node.RunAsync("call", "theirs", "add", "1")).Failed();
        Assert.Contains(
            "max-concurrent-host-calls=1\n",
            (await node.RunAsync("tenants", "limits", "acme", "max-concurrent-host-calls=1")).Succeeded()
        );
        Assert.Contains(
            "max-concurrent-host-calls=1\n",
            (await node.RunAsync("tenants", "limits", "acme", "max-calls-per-second=1000")).Succeeded()
        );
        Assert.Contains(
            "max-stored-bytes=default (1073741824)\nmax-history-bytes=default (1073741824)\n"
                + "max-program-memory-bytes=default (67108864)\n",
            (await node.RunAsync("tenants", "limits", "acme")).Succeeded()
        );
        (await node.RunAsync("call", "theirs/1", "add", "1", "--tenant", "acme")).Succeeded();
        Assert.Matches(
            @"FROM +CALLS +FUEL +FAILURES +STORED BYTES\s+\d",
            (await node.RunAsync("tenants", "usage", "acme")).Succeeded()
        );
        Assert.Matches(
            @"DEPLOYMENT +CALLS +FUEL\s+theirs +[1-9]",
            (await node.RunAsync("tenants", "deployments", "acme")).Succeeded()
        );
        Assert.Matches(@"acme +active +default +1 ", (await node.RunAsync("tenants")).Succeeded());
    }

    [Fact]
    public async Task Grants_and_isolation_are_set_and_shown()
    {
        (
            await node.RunAsync("tenants", "grants", "strict", "host-modules=kv,crm.orders", "end-programs=no")
        ).Succeeded();
        Assert.Equal(
            "host-modules=kv,crm.orders\nhttp-hosts=none\nprivate-hosts=default\ncall-programs=yes\nstart-programs=yes\nend-programs=no",
            (await node.RunAsync("tenants", "grants", "strict", "http-hosts=none")).Succeeded()
        );
        Assert.Contains(
            "is not a grant",
            (await node.RunAsync("tenants", "grants", "strict", "modules=kv")).Failed(ExitCode.Usage)
        );
        Assert.Contains(
            "'https://a.com', which is not a host",
            (await node.RunAsync("tenants", "grants", "strict", "http-hosts=https://a.com")).Failed()
        );

        (await node.RunAsync("tenants", "set", "strict", "--isolation", "shared:free")).Succeeded();
        Assert.Matches("strict +active +shared:free ", (await node.RunAsync("tenants")).Succeeded());
        Assert.Contains(
            "is not an isolation",
            (await node.RunAsync("tenants", "set", "strict", "--isolation", "shared")).Failed(ExitCode.Usage)
        );
        (await node.RunAsync("tenants", "delete", "strict")).Succeeded();
    }

    [Fact]
    public async Task Characters_that_disguise_text_are_escaped_in_results()
    {
        await DeployCounterAsync("--name", "disguise");
        const string Escaped = """[["a\u202Eb"],{}]""";

        Assert.Equal(Escaped, (await node.RunAsync("call", "disguise", "echo", "a\u202Eb")).Succeeded());
        string id = (await node.RunAsync("send", "disguise", "echo", "a\u202Eb")).Succeeded();
        Assert.Equal(Escaped, (await node.RunAsync("result", id, "--output", "json")).Succeeded());
        Assert.Equal(Escaped, (await node.RunAsync("query", "disguise", "echo('a\u202Eb')")).Succeeded());
    }

    [Fact]
    public async Task A_limit_can_have_commas_or_a_unit()
    {
        string limits = (
            await node.RunAsync(
                "tenants",
                "limits",
                "units",
                "max-fuel-per-call=5,000,000",
                "max-program-memory-bytes=128MiB"
            )
        ).Succeeded();
        Assert.Matches("(?s)max-program-memory-bytes=134217728\n.*max-fuel-per-call=5000000\n", limits);
        Assert.Contains(
            "max-memory-bytes must be a size, but is `1,5GiB`",
            (await node.RunAsync("tenants", "limits", "units", "max-memory-bytes=1,5GiB")).Failed(ExitCode.Usage)
        );
        Assert.Contains(
            "max-concurrent-jobs must be a whole number",
            (await node.RunAsync("tenants", "limits", "units", "max-concurrent-jobs=1KiB")).Failed(ExitCode.Usage)
        );
        Assert.Contains(
            "too large",
            (await node.RunAsync("tenants", "limits", "units", "max-program-memory-bytes=2GiB")).Failed(ExitCode.Usage)
        );
        Assert.Contains(
            "`max-fuel` is not a limit that a tenant can be given",
            (await node.RunAsync("tenants", "limits", "units", "max-fuel=1")).Failed(ExitCode.Usage)
        );
        (await node.RunAsync("tenants", "delete", "units")).Succeeded();
    }

    [Fact]
    public async Task Files_are_put_listed_got_and_deleted_but_not_by_a_caller()
    {
        string source = node.Folder.File(
            "copier.py",
            "def copy(): open('/tmp/b', 'w').write(open('in/a b').read() * 2)"
        );
        string saved = node.Folder.File("saved");
        (await node.RunAsync("deploy", source)).Succeeded();

        (await node.RunAsync("files", "put", "copier/k", "in/a b", node.Folder.File("local", "é"))).Succeeded();
        (await node.RunAsync("call", "copier/k", "copy")).Succeeded();
        (await node.RunAsync("call", "copier/k", "__files__.delete", "/tmp/b")).Failed();
        (await node.RunAsync("files", "get", "copier/k", "/tmp/b", saved)).Succeeded();

        Assert.Equal("éé", await File.ReadAllTextAsync(saved));
        Assert.Matches(
            @"/app/in/a b +2 .*\n/tmp/b +4 ",
            (await node.RunAsync("files", "list", "copier/k")).Succeeded()
        );
        (await node.RunAsync("files", "delete", "copier/k", "/tmp/b")).Succeeded();
        Assert.Contains(
            "no file '/tmp/b'",
            (await node.RunAsync("files", "get", "copier/k", "/tmp/b", saved)).Failed()
        );
    }

    [Fact]
    public async Task A_result_has_no_private_attributes()
    {
        (
            await node.RunAsync(
                "deploy",
                node.Folder.File(
                    "shapes.py",
                    """
                    from fractions import Fraction
                    class Box:
                        def __init__(self, **values): vars(self).update(values)
                    def shown(): return [Fraction(1, 8), {Fraction(2): Box()}, Box(size=1, _cache=Box(_items=[]))]
                    def hidden(): return [Box(_items=[1])]
                    """
                )
            )
        ).Succeeded();
        Assert.Equal("""["1/8",{"2":{}},{"size":1}]""", (await node.RunAsync("call", "shapes", "shown")).Succeeded());
        Assert.Contains(
            "A Box has only private attributes",
            (await node.RunAsync("call", "shapes", "hidden")).Failed()
        );
    }

    [Fact]
    public async Task Stubs_let_the_compiler_check_host_calls()
    {
        using var folder = new TemporaryFolder();
        (await node.RunAsync("stubs", folder.Path)).Succeeded();
        Assert.Equal(
            ["AGENTS.md", "iridium", "kv.pyi"],
            Directory.GetFileSystemEntries(folder.Path).Select(Path.GetFileName).Order()
        );
        var files = new PythonFiles(Path.Combine(folder.Path, "shop.py"), 100_000);
        Assert.Contains(
            "missing 1 required",
            Assert.Single(Palladium.PythonScript.Compile("import kv\nkv.set('tea')", find: files.Find).Errors).Message
        );
    }

    [Fact]
    public async Task Pbm_prints_the_cluster_programs_and_actors()
    {
        async Task<string> PbmAsync(string words) =>
            (await node.RunAsync(["pbm", node.Address, .. words.Split(' ')])).Succeeded();
        await DeployCounterAsync();
        Assert.Equal("6", await PbmAsync("""program call -p counter/pbm -f add -a [2] -n {"times":3}"""));
        Assert.Matches(@"(?m)^counter/pbm \| node1 \| counter.py \| \w+ \| [\d,]+$", await PbmAsync("program show"));
        string address = await PbmAsync("cluster leader");
        Assert.Matches(
            $@"^{address} \| \[alias-node1\] \| up \| reachable \| \S+\nCount: 1 nodes$",
            await PbmAsync("cluster show")
        );
        Assert.EndsWith($"| leader {address} | 1 members, 0 unreachable", await PbmAsync("cluster status"));
        Assert.EndsWith("""{"kind":"count","nodes":1}""", await PbmAsync("cluster show --output json"));
        Assert.Equal("no other member is unreachable", await PbmAsync("cluster down-unreachable"));
        Assert.Matches(@"^iridium\n(  .*\n)*  node", await PbmAsync("actor hierarchy -s /user/iridium --depth 1"));
        Assert.Contains(
            "is not a member",
            (await node.RunAsync("pbm", node.Address, "cluster", "down", "nobody")).Failed()
        );
        Assert.Contains("cluster tail", (await node.RunAsync("pbm", "help")).Succeeded());
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Pbm_shows_whose_each_worker_is()
    {
        (await node.RunAsync("tenants", "set", "listed", "--isolation", "dedicated")).Succeeded();
        string file = node.Folder.File("listed.py", "def ping(): pass");
        (await node.RunAsync("deploy", file, "--tenant", "listed")).Succeeded();
        (await node.RunAsync("call", "listed", "ping", "--tenant", "listed")).Succeeded();

        string workers = (await node.RunAsync("pbm", node.Address, "worker", "show")).Succeeded();

        Assert.Matches(@"(?m)^[1-9]\d* \| listed \| programs \| (un)?confined \| 1 \| \d+ MiB$", workers);
        Assert.Contains("| listed | tools |", workers);
    }

    [Theory]
    [InlineData("cluster sho", "did you mean `cluster show`?")]
    [InlineData("cluster down", "`cluster down` needs -a <address>")]
    [InlineData("cluster down -a", "argument missing for option: '-a'")]
    [InlineData("cluster down one two", "`two` is not an argument of cluster down")]
    [InlineData("actor hierarchy --dept 3", "`--dept` is not an option")]
    public async Task A_wrong_pbm_command_is_a_usage_error(string words, string message) =>
        Assert.Contains(
            message,
            (await node.RunAsync(["pbm", node.Address, .. words.Split(' ')])).Failed(ExitCode.Usage)
        );

    [Fact]
    public async Task No_api_at_the_address_is_exit_code_7()
    {
        using var unused = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        unused.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Assert.Contains(
            "no node replied",
            (await node.RunAsync("ps", "--server", $"{unused.LocalEndPoint}")).Failed(ExitCode.NotReached)
        );
        Assert.Contains(
            "MapIridiumApi",
            (await node.RunAsync("ps", "--server", $"http://{node.Address}/other")).Failed(ExitCode.NotReached)
        );
    }

    [Fact]
    public async Task The_tool_serves_health_and_metrics_and_keeps_an_audit_log()
    {
        await DeployCounterAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new Uri($"http://{node.Address}"),
        };
        Assert.Equal("Healthy", await http.GetStringAsync("/health/live"));
        Assert.Equal("Healthy", await http.GetStringAsync("/health/ready"));
        Assert.Contains("iridium_store_transactions", await http.GetStringAsync("/metrics"));
        Assert.Contains(
            "PUT /api/deployments/counter -> deploy version",
            await File.ReadAllTextAsync(Path.Combine(node.Folder.Path, "audit-node1.log"))
        );
    }
}
