using System.Collections.Concurrent;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Tests.Archives;
using Iridium.Actors.Tests.HttpRequests;
using Iridium.Palladium;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.RateLimits;

/// <summary>One node, on either store, whose clock moves only in <see cref="AdvanceAsync"/>.</summary>
public sealed class RateLimitTests : IAsyncLifetime
{
    private const string Source = """
        import asyncio, host
        from iridium import call, http
        def blocking(*items):
            for item in items: host.crm(item)
            return "old"
        async def awaited(*items):
            await asyncio.gather(*[call(host.crm, item) for item in items])
            return "old"
        async def hold(): await call(host.hold)
        def free(): return host.free()
        def approved(item): host.approved(item)
        def get(*urls): return [http.get(url).status_code for url in urls]
        def get_with_secret(url): return http.get(url, secret="api").status_code
        async def get_in_task(url): return (await call(http.get, url)).status_code
        """;

    private static readonly DateTimeOffset Start = new(2031, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly RateLimit OneASecond = new() { PerSecond = 1 };

    private readonly TestStore _store = new();
    private readonly FakeTimeProvider _time = new(Start);
    private readonly ConcurrentQueue<string> _calls = [];
    private readonly TaskCompletionSource _hold = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TestNode _node = null!;
    private IridiumTestClock _clock = null!;

    private ProgramHandle App => _node.Client.GetProgram("app");

    private IridiumRateLimits Limits => _node.Client.RateLimits;

    /// <summary>Each call of <c>host.crm</c>, as its second and its argument.</summary>
    private string Calls => string.Join(',', _calls.Order(StringComparer.Ordinal));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _hold.TrySetResult();
        await _node.DisposeAsync();
        _store.Dispose();
    }

    [Theory, InlineData("blocking"), InlineData("awaited")]
    public async Task Calls_wait_in_a_passivated_program_which_says_what_it_waits_for(string style)
    {
        await StartAsync(new() { PerSecond = 2 });
        CallId call = await App.SendAsync(style, ["x", "x", "x", "x", "x"]);
        await AdvanceAsync(0);
        await PassivateAsync();

        ProgramDescription waiting = await App.DescribeAsync();
        RateLimitDescription limit = Assert.Single(await Limits.ListAsync());
        await AdvanceAsync(10);

        Assert.Equal((ProgramStatus.Waiting, null), (waiting.Status, waiting.Node));
        Assert.Equal("waiting for the rate limit crm", waiting.Detail);
        Assert.Equal((0, style == "blocking" ? 1 : 3, "local"), (limit.Running, limit.Waiting, limit.Node));
        Assert.Equal("0 x,0 x,1 x,1 x,2 x", Calls);
        Assert.Equal("old", await _node.Client.GetResultAsync<string>(call));
        Assert.Equal(0, _store.Count("iridium_inbox"));
    }

    [Fact]
    public async Task Tenants_take_turns_and_the_calls_of_each_keep_their_order()
    {
        await StartAsync(OneASecond);
        await _node.DeployAsync("app", Source, tenant: "other");
        foreach (string item in (string[])["a1", "a2", "a3", "a4", "b1", "b2"])
        {
            IridiumClient client = item[0] == 'a' ? _node.Client : _node.Client.ForTenant("other");
            await client.GetProgram("app", item).SendAsync("blocking", [item]);
            await AdvanceAsync(0);
        }

        await AdvanceAsync(10);

        Assert.Equal("0 a1,1 a2,2 b1,3 a3,4 b2,5 a4", Calls);
    }

    [Fact]
    public async Task A_waiting_call_takes_none_of_its_tenants_host_calls()
    {
        await StartAsync(new() { Concurrency = 1 }, options => options.Limits.MaxConcurrentHostCalls = 2);
        await App.SendAsync("hold", []);
        await TestNode.Until(() => !_calls.IsEmpty);
        Task waiting = App.Call("awaited", "x", "x", "x", "x");
        await TestNode.Until(() => _store.Count("iridium_inbox") == 4);

        Assert.Equal(7, await App.Call<int>("free"));
        Assert.Equal("0 hold", Calls);
        _hold.SetResult();
        await waiting;
    }

    [Fact]
    public async Task An_activation_checks_its_waiting_calls_together_and_takes_no_host_call_for_that()
    {
        var faults = new FaultyStore();
        await StartAsync(OneASecond, options => options.Limits.MaxConcurrentHostCalls = 1, faults);
        await App.SendAsync("awaited", [.. Enumerable.Repeat("x", 50)]);
        await AdvanceAsync(0);
        await PassivateAsync();
        faults.Operations.Clear();
        faults.Before = operation => IsCheck(operation) ? _hold.Task : Task.CompletedTask;

        Assert.Equal(7, await App.Call<int>("free"));
        _hold.SetResult();
        await AdvanceAsync(0);

        // The first call's read starts at once, and the others share the next.
        Assert.Equal(2, faults.Operations.Count(IsCheck));

        static bool IsCheck(FaultyStore.Operation read) =>
            read.Name.Contains("FindQueuePlace", StringComparison.Ordinal);
    }

    [Theory, InlineData("blocking"), InlineData("awaited")]
    public async Task A_call_that_is_cancelled_or_deleted_leaves_the_queue(string style)
    {
        await StartAsync(OneASecond);
        await App.Call(style, "first");
        CallId cancelled = await App.SendAsync(style, ["cancelled"]);
        await _node.Client.GetProgram("app", "deleted").SendAsync(style, ["deleted"]);
        await AdvanceAsync(0);
        await _node.Client.GetProgram("app", "last").SendAsync(style, ["last"]);
        await AdvanceAsync(0);

        await _node.Client.CancelAsync(cancelled);
        await _node.Client.GetProgram("app", "deleted").DeleteAsync();
        await AdvanceAsync(0);
        Assert.Equal(1, _store.Count("iridium_inbox"));
        await AdvanceAsync(10);

        Assert.Equal("0 first,1 last", Calls);
        await _node.AssertIntactAsync();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_call_keeps_waiting_through_an_upgrade_and_a_retry(bool isRetried)
    {
        await StartAsync(OneASecond);
        await App.Call("blocking", "first");
        Task<string> caller = App.Call<string>("awaited", "second");
        await AdvanceAsync(0);

        await _node.DeployAsync("app", Source.Replace("\"old", "\"new"));
        await AdvanceAsync(0);
        if (isRetried)
            await App.RetryAsync(new RetryOptions { Waiting = true });
        await AdvanceAsync(10);

        Assert.Equal("0 first,1 second", Calls);
        Assert.Equal(2, (await App.DescribeAsync()).Version);
        Assert.Equal(isRetried ? "new" : "old", await caller);
    }

    [Fact]
    public async Task A_call_keeps_waiting_through_a_move_to_another_tenant()
    {
        await StartAsync(OneASecond);
        await App.SendAsync("blocking", ["first", "second"]);
        await AdvanceAsync(0);
        await PassivateAsync();

        IridiumClient target = _node.Client.ForTenant("target");
        await target.ImportAsync(await _node.Client.ExportAsync(new ExportOptions { Move = true }));
        await target.ResumeImportedAsync();
        await AdvanceAsync(10);

        Assert.Equal("0 first,1 second", Calls);
    }

    [Fact]
    public async Task A_call_whose_turn_comes_during_a_move_starts_when_the_move_is_undone()
    {
        await StartAsync(OneASecond);
        await App.SendAsync("blocking", ["first", "second"]);
        await AdvanceAsync(0);
        await PassivateAsync();

        await _node.Client.ExportAsync(new ExportOptions { Move = true });
        await AdvanceAsync(5);
        await _node.Client.ResumeImportedAsync();
        await AdvanceAsync(5);

        Assert.Equal("0 first,5 second", Calls);
    }

    [Fact]
    public async Task A_call_that_fails_after_its_wait_leaves_no_row()
    {
        await StartAsync(OneASecond);
        await App.SendAsync("blocking", ["first", "broken"]);

        await AdvanceAsync(1);

        Assert.Equal(("0 first,1 broken", 0), (Calls, _store.Count("iridium_inbox")));
    }

    [Fact]
    public async Task Waiting_calls_survive_a_restart_and_start_when_an_operator_raises_the_limit()
    {
        var slow = new RateLimit { Concurrency = 1, PerSecond = 0.001 };
        await StartAsync(slow);
        await Limits.SetAsync("crm", tenant: null, slow with { PerSecond = 0.0001 });
        await App.SendAsync("awaited", ["x", "x", "x", "x"]);
        await AdvanceAsync(0);
        await _node.DisposeAsync();

        await StartAsync(slow);
        await TestNode.Until(() => _calls.Count == 2);
        await AdvanceAsync(0);
        RateLimitDescription limit = Assert.Single(await Limits.ListAsync());
        await Limits.SetAsync("crm", tenant: null, new RateLimit());
        await AdvanceAsync(0);

        Assert.Equal((0.0001, 2), (limit.PerSecond, limit.Waiting));
        Assert.Equal(4, _calls.Count);
        Assert.True(await Limits.SetAsync("crm", tenant: null, limit: null));
        Assert.Equal(0.001, Assert.Single(await Limits.ListAsync()).PerSecond);
    }

    [Fact]
    public async Task A_tenants_own_values_apply_to_it_and_are_deleted_with_it_or_with_their_limit()
    {
        await StartAsync(new() { PerTenant = new() { PerSecond = 1 } });
        await Limits.SetAsync("crm", "large", new() { PerSecond = 2 });
        ProgramHandle large = await _node.DeployAsync("app", Source, tenant: "large");
        await App.SendAsync("awaited", ["s", "s"]);
        await large.SendAsync("awaited", ["l", "l", "l", "l", "l"]);
        await AdvanceAsync(1);

        await Limits.SetAsync("other", tenant: null, OneASecond);
        await Limits.SetAsync("other", "small", OneASecond);
        await Limits.SetAsync("other", tenant: null, limit: null);
        await _node.Tenants.DeleteAsync("large");
        await AdvanceAsync(10);

        Assert.Equal("0 l,0 l,0 s,1 l,1 l,1 s", Calls);
        Assert.Equal((0, 0), (_store.Count("iridium_rate_limit"), _store.Count("iridium_inbox")));
    }

    [Fact]
    public async Task A_function_pauses_its_limit_and_its_own_retry_waits_too()
    {
        await StartAsync(new RateLimit());
        await App.SendAsync("blocking", ["overloaded"]);
        await AdvanceAsync(2);
        Assert.Equal(Start.AddSeconds(60), Assert.Single(await Limits.ListAsync()).Tenants.Single().PausedUntil);

        await AdvanceAsync(100);

        Assert.Equal("0 overloaded,60 overloaded", Calls);
    }

    [Fact]
    public async Task A_call_needs_its_permit_only_after_its_approval()
    {
        await StartAsync(OneASecond);
        await App.Call("blocking", "first");
        await App.SendAsync("approved", ["second"]);
        await AdvanceAsync(0);

        await _node.Client.PendingCalls.CompleteAsync((await _node.Client.PendingCalls.ListAsync().SingleAsync()).Id);
        await AdvanceAsync(10);

        Assert.Equal("0 first,1 second", Calls);
    }

    [Fact]
    public async Task An_unnamed_script_waits_too()
    {
        await StartAsync(OneASecond);
        ProgramHandle script = await _node.SpawnAsync("import host\nfor item in 'abc': host.crm(item)\nprint('done')");

        await AdvanceAsync(3);

        Assert.Equal("0 a,1 b,2 c", Calls);
        Assert.Equal("done\n", await script.OutputAsync());
    }

    [Fact]
    public async Task The_requests_to_a_host_wait_also_after_a_redirect_and_a_429_pauses_them()
    {
        await using WebServer server = await WebServer.StartAsync();
        await StartAsync(new RateLimit(), options => options.Modules.Http.AllowedHosts = "*");
        await Limits.SetAsync("api", tenant: null, OneASecond with { Hosts = ["api.test"] });
        (string limited, string free) = ($"http://API.test.:{server.PlainPort}", $"http://b.test:{server.PlainPort}");

        Task<int[]> first = App.Call<int[]>("get", $"{free}/a", $"{free}/to?url={limited}/b", $"{limited}/busy");
        await AdvanceAsync(0);
        Assert.Equal(3, server.Requests.Count);
        await AdvanceAsync(1);
        Assert.Equal((int[])[200, 200, 429], await first);
        Task<int> second = App.Call<int>("get_in_task", $"{limited}/c");
        await AdvanceAsync(29);
        Assert.Equal(4, server.Requests.Count);
        await AdvanceAsync(1);

        Assert.Equal(200, await second);
    }

    [Fact]
    public async Task A_request_that_is_repeated_with_a_new_access_token_counts_twice()
    {
        await using WebServer server = await WebServer.StartAsync(hasOAuth: true);
        await StartAsync(new() { PerSecond = 2, Hosts = ["api.test"] }, options =>
        {
            options.Secrets.Keys = Convert.ToBase64String(new byte[32]);
            options.Modules.Http.AllowedHosts = "*";
            options.Modules.Http.Timeout = TestNode.Patience;
        });
        var client = new OAuthClient
        {
            TokenUrl = $"https://auth.test:{server.Port}/token",
            ClientId = WebServer.ClientId,
            Scope = "refunds",
        };
        await _node.Client.Secrets.SetAsync(
            "api",
            WebServer.ClientSecret,
            new() { Host = server.Host, OAuth = client }
        );
        string url = $"{server.Url}/protected";
        await App.Call("get_with_secret", url);
        server.Tokens[server.Tokens.Single().Key] = false;
        await AdvanceAsync(1);

        Assert.Equal(200, await App.Call<int>("get_with_secret", url));
        CallId third = await App.SendAsync("get_with_secret", [url]);
        await AdvanceAsync(0);

        Assert.False(await _node.Client.IsCompletedAsync(third));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_429_pauses_other_tenants_only_with_a_shared_key_and_until_an_operator_resumes(bool isShared)
    {
        await using WebServer server = await WebServer.StartAsync();
        await StartAsync(new() { Hosts = ["api.test"], SharedKey = isShared }, options =>
            options.Modules.Http.AllowedHosts = "*"
        );
        ProgramHandle other = await _node.DeployAsync("app", Source, tenant: "other");
        await App.Call("get", $"{server.Url}/busy");

        await App.SendAsync("get", [server.Url]);
        await other.SendAsync("get", [server.Url]);
        await Limits.ResumeAsync("crm", "other");
        await AdvanceAsync(1);
        Assert.Equal(isShared ? 1 : 2, server.Requests.Count);
        Assert.Equal(isShared ? Start.AddSeconds(30) : null, Assert.Single(await Limits.ListAsync()).PausedUntil);
        await Limits.ResumeAsync("crm", isShared ? null : ProgramId.DefaultTenant);
        await AdvanceAsync(1);

        Assert.Equal(3, server.Requests.Count);
    }

    [Fact]
    public async Task A_pause_ends_when_its_limit_is_deleted()
    {
        await StartAsync(limit: null);
        await Limits.SetAsync("crm", tenant: null, new RateLimit());
        await App.SendAsync("blocking", ["overloaded"]);
        await AdvanceAsync(2);

        await Limits.SetAsync("crm", tenant: null, limit: null);
        await AdvanceAsync(0);

        Assert.Equal("0 overloaded,2 overloaded", Calls);
    }

    [Fact]
    public async Task A_429_from_a_host_that_a_wildcard_matches_pauses_only_its_tenant()
    {
        await using WebServer server = await WebServer.StartAsync();
        await StartAsync(new() { Hosts = ["*.test"], SharedKey = true }, options =>
            options.Modules.Http.AllowedHosts = "*"
        );
        ProgramHandle other = await _node.DeployAsync("app", Source, tenant: "other");
        await App.Call("get", $"http://own.test:{server.PlainPort}/busy");

        await App.SendAsync("get", [$"http://b.test:{server.PlainPort}/paused"]);
        await other.SendAsync("get", [$"http://b.test:{server.PlainPort}/free"]);
        await AdvanceAsync(29);
        Assert.Equal(2, server.Requests.Count);
        await AdvanceAsync(1);

        Assert.Equal(3, server.Requests.Count);
    }

    [Theory, InlineData("blocking"), InlineData("awaited")]
    public async Task A_run_says_that_it_waits_for_the_limit(string style)
    {
        await StartAsync(OneASecond);
        await App.SendAsync(style, ["x", "x"]);
        await AdvanceAsync(0);

        var run = Assert.Single(await _node.Client.Runs.ListAsync(new(10), CancellationToken.None));

        Assert.Matches(@"app\.py:\d+; its instance waits for the rate limit crm$", run.WaitsFor);
    }

    [Fact]
    public async Task A_function_whose_limit_does_not_exist_runs_and_is_reported_once()
    {
        await StartAsync(limit: null);
        await Limits.ListAsync();

        await App.Call("blocking", "a", "b");

        Assert.Single(_node.Log, line => line.StartsWith("host.crm() names the rate limit crm, which does not exist"));
    }

    private async Task StartAsync(
        RateLimit? limit,
        Action<IridiumOptions>? configure = null,
        FaultyStore? faults = null
    )
    {
        _node = await TestNode.StartAsync(_store.Location, configure: configure, time: _time, build: iridium =>
        {
            iridium.AddHostFunctions(AddFunctions).Services.AddSingleton(WebServer.PublicNetwork);
            if (limit is not null)
                iridium.AddRateLimit("crm", limit);
            faults?.Install(iridium, _store.Location);
        });
        _clock = new IridiumTestClock(_time, _node.Get<ClientContext>(), []) { RestTimeout = TestNode.Patience };
        await _node.DeployAsync("app", Source);
    }

    private void AddFunctions(HostFunctions functions)
    {
        var limited = new HostFunctionOptions { RateLimit = "crm" };
        functions
            .Add("crm", CallAsync, limited with { Retry = new RetryPolicy { InitialDelay = TimeSpan.FromSeconds(1) } })
            .Add("approved", CallAsync, limited with { RequiresApproval = true })
            .Add("hold", (HostCallContext context) => Task.WhenAll(CallAsync("hold", context), _hold.Task), limited)
            .Add("free", () => 7);

        async Task CallAsync(string item, HostCallContext context)
        {
            _calls.Enqueue($"{(_time.GetUtcNow() - Start).TotalSeconds:0.###} {item}");
            if (item == "broken")
                throw new IOException(item);
            if (item != "overloaded" || _calls.Count > 1)
                return;
            await context.PauseRateLimitAsync(TimeSpan.FromMinutes(1));
            throw new IOException("overloaded");
        }
    }

    private Task AdvanceAsync(double seconds) => _clock.AdvanceAsync(TimeSpan.FromSeconds(seconds));

    private Task PassivateAsync() =>
        _node.Services.Transmitter.SendToNodeAsync(
            _node.Services.Alias,
            ProgramId.DefaultTenant,
            new Release("app"),
            TestNode.Patience,
            default
        );
}
