using Iridium.AspNetCore.Tests;
using Iridium.Palladium;

namespace Iridium.Client.Tests;

/// <summary>What an application can expect of an <see cref="IIridiumClient"/>, on a node and over HTTP alike.</summary>
public abstract class ClientContractTests(TestApplication node)
{
    private const string Shop = """
        import asyncio
        from dataclasses import dataclass
        from datetime import datetime, timedelta
        from decimal import Decimal
        from uuid import UUID

        @dataclass
        class Line:
            unit_price: Decimal
            due: datetime

        class Declined(Exception):
            def __init__(self, code):
                super().__init__("no funds")
                self.code = code

        total = 0
        opened = asyncio.Event()

        def add(count: int, times: int = 1) -> int:
            global total
            total += count * times
            return total

        def echo(line: Line, id: UUID, data: bytes, span: timedelta, pair: tuple[int, str], names: dict[int, str]):
            return line.unit_price * 2, line, id, data, span + span, pair, names

        def decline():
            raise Declined(51)

        def spin():
            while True:
                pass

        async def wait():
            await opened.wait()
            return "open"

        def release():
            opened.set()
        """;

    public interface IShop
    {
        Task<int> AddAsync(int count, CancellationToken cancellationToken = default);

        Task<CallId> AddAsync(int count, CallOptions options);
    }

    private sealed record Line(decimal UnitPrice, DateTimeOffset Due);

    /// <summary>Each test has a tenant of its own.</summary>
    private IIridiumClient Client => field ??= Connect().ForTenant($"t{Guid.NewGuid():N}");

    private IIridiumTenants Tenants => node.Application.Services.GetRequiredService<IIridiumTenants>();

    [Fact]
    public async Task A_hook_is_asked_once_or_about_several_requests()
    {
        const string Price =
            "import iridium\n@iridium.hook('price')\ndef price(order): return [10, 'ten', None][order['kind']]";
        await Client.DeployAsync("pricing", new ProgramSource(Price, "pricing.py"));
        var ample = TimeSpan.FromSeconds(30);

        HookResult<int> one = await Client.AskAsync<int>("price", new { Kind = 0 }, "ada", ample);
        IReadOnlyList<HookResult<int>> several = await Client.AskAllAsync<int>(
            "price",
            [.. Enumerable.Range(0, 4).Select(kind => new HookRequest(new { Kind = kind }) { Timeout = ample })]
        );

        Assert.Equal([new("pricing", 10)], one.Answers);
        Assert.Equal(
            [(1, 0), (0, 1), (0, 0), (0, 1)],
            several.Select(each => (each.Answers.Count, each.Failures.Count))
        );
        Assert.StartsWith("pricing.py:3  IndexError", several[3].Failures[0].Reason);
    }

    [Fact]
    public async Task A_deploy_chooses_settings()
    {
        var source = new ProgramSource(
            "from decimal import Decimal\nfrom iridium import setting\nFEE = setting(Decimal(1))\nTAGS = setting(['a'])",
            "fees.py"
        );
        Dictionary<string, object?> values = new()
        {
            ["FEE"] = 2.50m,
            ["TAGS"] = new List<string> { "b" },
        };

        Deployment deployed = await Client.DeployAsync("fees", source, new() { Settings = values });

        Assert.Equal(["\"2.50\"", "[\"b\"]"], deployed.Settings.Select(setting => setting.Value.GetRawText()));
        values["FEE"] = true;
        await Assert.ThrowsAnyAsync<ArgumentException>(() =>
            Client.DeployAsync("fees", source, new() { Settings = values })
        );
    }

    [Fact]
    public async Task Calls_sends_queries_and_proxies_reach_one_instance()
    {
        const string Key = "a/b %2F?#é";
        IProgramHandle shop = await DeployAsync(Key);
        var named = new CallOptions { NamedArguments = new Dictionary<string, object?> { ["times"] = 10 } };
        IShop proxy = Client.GetProxy<IShop>("shop", Key);

        Assert.Equal(20, await shop.CallAsync<int>("add", [2], named));
        CallId sent = await shop.SendAsync("add", [1]);
        Assert.Equal(21, await Client.GetResultAsync<int>(sent));
        Assert.True(await Client.IsCompletedAsync(sent));
        Assert.False(await Client.CancelAsync(sent));
        Assert.Equal(22, await proxy.AddAsync(1));
        Assert.Equal(32, await Client.GetResultAsync<int>(await proxy.AddAsync(1, named)));
        Assert.Equal(33, await shop.CallAsync<int>("add", [new JsonArguments(JsonElement.Parse("[1]"))]));

        Assert.Equal(33, await shop.QueryAsync<int>("total"));
        Assert.Equal(33, await node.Client.ForTenant(Client.Tenant).GetProgram(shop.Id).QueryAsync<int>("total"));
        Assert.Equal(0, await Client.GetProgram("shop").CallAsync<int>("add", [0]));
    }

    [Fact]
    public async Task An_event_arrives_once_with_its_attributes_and_its_depth()
    {
        const string Rules = """
            from iridium import on, until
            seen = []
            @on("a.*", per="subject")
            def note(e): seen.append(f"{e.type} {e.id} {e.source} {e.subject} {e.time} {e.data!r}")
            async def wait():
                await until(lambda: len(seen) >= 2)
                return seen
            """;
        var options = new DeployOptions { ExpireAfter = TimeSpan.FromDays(30) };
        await Client.DeployAsync("rules", new ProgramSource(Rules, "rules.py"), options);
        var first = new IridiumEvent("a.b", new { UnitPrice = 2 })
        {
            Id = "7",
            Source = "/shop",
            Subject = "s/é",
            Time = new DateTimeOffset(2030, 1, 1, 2, 0, 0, TimeSpan.FromHours(2)),
        };

        foreach (bool isDuplicate in new[] { false, true })
        {
            EventReceipt receipt = await Client.PublishAsync(first);
            Assert.Equal(("7", isDuplicate, "rules"), (receipt.Id, receipt.IsDuplicate, receipt.Deployments.Single()));
        }
        await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() => Client.PublishAsync(first with { Type = "c" }));
        await Client.PublishAsync(first with { Id = "8", Depth = 20 });
        await Client.PublishAsync(first with { Id = "9", Depth = 19, Data = "hi"u8.ToArray() });

        const string Rest = "/shop s/é 2030-01-01 00:00:00+00:00";
        string[]? seen = await Client.GetProgram("rules", "s/é").CallAsync<string[]>("wait", []);
        Assert.Equal([$"a.b 7 {Rest} {{'unit_price': 2}}", $"a.b 9 {Rest} b'hi'"], seen!);
        Assert.Equal(
            options.ExpireAfter,
            (await node.Client.ForTenant(Client.Tenant).GetDeploymentAsync("rules"))!.ExpireAfter
        );
        await Assert.ThrowsAsync<ArgumentException>(() => Client.PublishAsync(new IridiumEvent("webhook.a")));
        await Assert.ThrowsAsync<ArgumentException>(() =>
            Client.PublishAsync(new IridiumEvent("iridium.deployment.failing"))
        );
        await Assert.ThrowsAsync<ArgumentException>(() => Client.PublishAsync(first with { Subject = "\n" }));
    }

    [Fact]
    public async Task Values_with_type_hints_keep_their_types()
    {
        IProgramHandle shop = await DeployAsync();
        var line = new Line(0.10000000000000000001m, new DateTimeOffset(2027, 1, 31, 9, 30, 0, TimeSpan.FromHours(1)));
        var id = Guid.NewGuid();
        var names = new Dictionary<int, string> { [7] = "tea" };

        var back = await shop.CallAsync<(
            decimal,
            Line,
            Guid,
            byte[],
            TimeSpan,
            (int, string),
            Dictionary<int, string>
        )>("echo", [line, id, new byte[] { 0, 255 }, TimeSpan.FromHours(13), (1, "a"), names]);

        Assert.Equal((line.UnitPrice * 2, line, id), (back.Item1, back.Item2, back.Item3));
        Assert.Equal([0, 255], back.Item4);
        Assert.Equal((TimeSpan.FromHours(26), (1, "a")), (back.Item5, back.Item6));
        Assert.Equal(names, back.Item7);
    }

    [Fact]
    public async Task A_call_with_a_key_runs_once()
    {
        IProgramHandle shop = await DeployAsync();
        var once = new CallOptions { IdempotencyKey = "order № 7" };

        Assert.Equal(5, await shop.CallAsync<int>("add", [5], once));
        Assert.Equal(5, await shop.CallAsync<int>("add", [5], once));
        Assert.Equal(CallId.Of(shop.Id, "order № 7"), await shop.SendAsync("add", [5], once));
        await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() => shop.CallAsync<int>("add", [6], once));
    }

    [Fact]
    public async Task What_a_program_does_wrong_arrives_whole()
    {
        await Tenants.SetLimitsAsync(Client.Tenant, new TenantLimits { MaxFuelPerCall = 5_000_000 });
        IProgramHandle shop = await DeployAsync();

        var raised = await Assert.ThrowsAsync<UncaughtException>(() => shop.CallAsync<int>("decline", []));
        Assert.Equal(("Declined", "shop.Declined: no funds"), (raised.Type, raised.Message));
        Assert.Equal(51, raised.Attributes["code"].GetInt32());
        Assert.Contains("raise Declined(51)", raised.Traceback);
        var limit = await Assert.ThrowsAsync<LimitException>(() => shop.CallAsync<int>("spin", []));
        Assert.Equal("Fuel", limit.Limit);
        Assert.Contains("shop.py", limit.Traceback);
        var missing = await Assert.ThrowsAsync<MissingFunctionException>(() => shop.CallAsync<int>("nope", []));
        Assert.Equal("nope", missing.Function);
        await Assert.ThrowsAsync<InvalidResultException>(() => shop.CallAsync<List<string>>("add", [1]));
        Assert.Empty((await Assert.ThrowsAsync<UncaughtException>(() => shop.QueryAsync<int>("1 // 0"))).Attributes);

        CallId failed = await shop.SendAsync("decline", []);
        await Assert.ThrowsAsync<UncaughtException>(() => Client.GetResultAsync<int>(failed));
        Assert.True(await Client.IsCompletedAsync(failed));
    }

    [Theory]
    [InlineData("{'unit_prize': 5}", "The result[0] has the field 'unit_prize', which the host's Line lacks.")]
    [InlineData("{'unit_price': 5}", "The result[0] lacks the field 'due', which the host's Line requires.")]
    [InlineData("{'unit_price': '5'}", "The result[0].unit_price must be Decimal, not str.")]
    [InlineData("Line(5, datetime(2031, 1, 1))", "The result[0].due must be a datetime with a time zone")]
    public async Task A_result_is_converted_as_strictly_as_an_argument(string line, string message)
    {
        IProgramHandle shop = await DeployAsync();
        await shop.CallAsync<int>("add", [1]);

        var invalid = await Assert.ThrowsAsync<InvalidResultException>(() => shop.QueryAsync<Line[]>($"[{line}]"));

        Assert.StartsWith(message, invalid.Message);
    }

    [Fact]
    public async Task What_the_node_rejects_has_its_own_exception()
    {
        IProgramHandle shop = await DeployAsync();
        var wrong = new JsonArguments(JsonElement.Parse("[[]]"));

        await Assert.ThrowsAsync<ProgramNotFoundException>(() => Client.GetProgram("no").CallAsync<int>("add", []));
        await Assert.ThrowsAsync<ProgramNotFoundException>(() => shop.QueryAsync<int>("total"));
        await Assert.ThrowsAsync<CallNotFoundException>(() => Client.GetResultAsync<int>(CallId.Of(shop.Id, "no")));
        await Assert.ThrowsAsync<ArgumentMismatchException>(() => shop.CallAsync<int>("add", [wrong]));
        await Assert.ThrowsAsync<ArgumentException>(() => shop.CallAsync<int>("", []));
        await Assert.ThrowsAsync<ArgumentException>(() => shop.CallAsync<int>("add", [typeof(int)]));
        var large = await Assert.ThrowsAsync<PayloadTooLargeException>(() => shop.QueryAsync<int>(new('1', 10_001)));
        Assert.Equal("MaxQueryCharacters", large.Limit);

        await shop.CallAsync<int>("add", [1]);
        await Tenants.SetLimitsAsync(Client.Tenant, new TenantLimits { MaxStoredBytes = 1 });
        IProgramHandle second = Client.GetProgram("shop", "second");
        var quota = await Assert.ThrowsAsync<QuotaExceededException>(() => second.CallAsync<int>("add", [1]));
        Assert.Equal(("MaxStoredBytes", null), (quota.Limit, quota.RetryAfter));
        await Tenants.SetLimitsAsync(Client.Tenant, new TenantLimits());

        await node.Client.ForTenant(Client.Tenant).GetProgram(shop.Id).TerminateAsync();
        await Assert.ThrowsAsync<ProgramEndedException>(() => shop.CallAsync<int>("add", [1]));
        await Tenants.SuspendAsync(Client.Tenant);
        await Assert.ThrowsAsync<TenantSuspendedException>(() => second.CallAsync<int>("add", [1]));
    }

    [Fact]
    public async Task A_deploy_reports_the_state_and_the_schedules()
    {
        IProgramHandle shop = await DeployAsync();
        await node.Client.ForTenant(Client.Tenant).GetDeploymentHandle("shop").SetStateAsync(DeploymentState.Paused);

        Deployment next = await Client.DeployAsync(
            "shop",
            new("from iridium import on\n@on(every=60)\ndef f(event): pass", "shop.py")
        );

        Assert.Equal((DeploymentState.Paused, next.DeployedAt.AddMinutes(1)), (next.State, next.NextOccurrence));
        Assert.Equal(TimeSpan.FromMinutes(1), Assert.Single(next.Triggers).Every);
        await Assert.ThrowsAsync<ProgramSuspendedException>(() => shop.CallAsync<int>("add", [1]));
    }

    [Fact]
    public async Task A_caller_that_stops_waiting_does_not_stop_the_call()
    {
        IProgramHandle shop = await DeployAsync();
        var key = new CallOptions { IdempotencyKey = "wait" };
        CallId id = await shop.SendAsync("wait", [], key);
        using var cancellation = new CancellationTokenSource();

        var late = await Assert.ThrowsAsync<CallTimeoutException>(() =>
            shop.CallAsync<string>("wait", [], key with { Timeout = TimeSpan.FromMilliseconds(20) })
        );
        Task<string> cancelled = Client.GetResultAsync<string>(id, cancellation.Token);
        Assert.False(await Client.IsCompletedAsync(id));
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        await shop.CallAsync<object>("release", []);
        Assert.Equal(id, late.CallId);
        Assert.Equal("open", await Client.GetResultAsync<string>(id));
    }

    [Fact]
    public async Task A_delayed_call_can_be_cancelled()
    {
        IProgramHandle shop = await DeployAsync();
        CallId id = await shop.SendAsync("add", [1], new CallOptions { Delay = TimeSpan.FromDays(400) });

        Assert.True(await Client.CancelAsync(id));

        var cancelled = await Assert.ThrowsAsync<UncaughtException>(() => Client.GetResultAsync<int>(id));
        Assert.Equal("CancelledError", cancelled.Type);
    }

    [Fact]
    public async Task A_deploy_has_modules_files_options_errors_and_a_plan()
    {
        const string Text = "import tax.rates\ndef rate():\n    return tax.rates.VAT + int(open('extra.txt').read())\n";
        var source = new ProgramSource(Text + "def odd():\n    assert (1, 2)\n", "main.py")
        {
            Modules = new Dictionary<string, PythonModule>
            {
                ["tax"] = new("", "tax/__init__.py", isPackage: true),
                ["tax.rates"] = new("VAT = 19", "tax/rates.py"),
            },
            Files = new Dictionary<string, ReadOnlyMemory<byte>> { ["extra.txt"] = "2"u8.ToArray() },
        };
        var options = new DeployOptions
        {
            Note = "first",
            Grants = new Grants { HostModules = [] },
        };

        Deployment first = await Client.DeployAsync("rates", source, options);
        Assert.Equal((Client.Tenant, "rates", 1, true), (first.Tenant, first.Name, first.Version, first.IsNew));
        Assert.Equal(("first", options.Grants, ProgramKind.Service), (first.Note, first.Grants, first.Kind));
        Assert.Equal(5, Assert.Single(first.Warnings).Line);
        Assert.Equal(21, await Client.GetProgram("rates").CallAsync<int>("rate", []));
        Assert.False((await Client.DeployAsync("rates", source)).IsNew);

        var broken = new ProgramSource("if 1\n    pass", "main.py");
        var invalid = await Assert.ThrowsAsync<InvalidScriptException>(() => Client.DeployAsync("rates", broken));
        Assert.Equal(PythonScript.Compile(broken.Text, broken.File).Errors.ToArray(), invalid.Errors.ToArray());
        ProgramSource failing = source with { Text = "def rate():\n    return 1 // 0\n" };
        var rejected = await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            Client.DeployAsync("rates", failing)
        );
        Assert.StartsWith("ZeroDivisionError", Assert.Single(rejected.Plan!.NewFailures).Error);
        await Assert.ThrowsAsync<DeploymentRejectedException>(() =>
            Client.DeployAsync("rates", failing, new DeployOptions { AllowFailures = true, ExpectedVersion = 7 })
        );
        Assert.Equal(2, (await Client.DeployAsync("rates", failing, new() { AllowFailures = true })).Version);
    }

    protected abstract IIridiumClient Connect();

    private async Task<IProgramHandle> DeployAsync(string key = "ada")
    {
        await Client.DeployAsync("shop", new ProgramSource(Shop, "shop.py"));
        return Client.GetProgram("shop", key);
    }
}

[Trait("Category", "Core")]
public sealed class NodeClientTests(TestApplication node) : ClientContractTests(node), IClassFixture<TestApplication>
{
    private readonly IIridiumClient _client = node.Application.Services.GetRequiredService<IIridiumClient>();

    protected override IIridiumClient Connect() => _client;
}

[Trait("Category", "Core")]
public sealed class HttpClientTests(TestApplication node) : ClientContractTests(node), IClassFixture<TestApplication>
{
    private readonly Uri _api = new(node.Api);

    protected override IIridiumClient Connect()
    {
        var services = new ServiceCollection();
        services.AddIridiumClient(options => options.Addresses.Add(_api));
        return services.BuildServiceProvider().GetRequiredService<IIridiumClient>();
    }
}
