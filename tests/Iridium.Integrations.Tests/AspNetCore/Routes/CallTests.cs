namespace Iridium.AspNetCore.Tests.Routes;

[Trait("Category", "Core")]
public sealed class CallTests(TestApplication app) : IClassFixture<TestApplication>
{
    [Fact]
    public async Task Arguments_are_named_positional_or_absent()
    {
        Assert.Equal(
            "2",
            (await app.SendAsync("POST /call/cart/ada/add", """{"item": "tea", "count": 2}""")).Is(200).Text
        );
        Assert.Equal("3", (await app.SendAsync("POST /call/cart/ada/add", """["tea"]""")).Is(200).Text);
        Assert.Equal("1", (await app.SendAsync("POST /call/cart/add", """["tea"]""")).Is(200).Text);
        Assert.Equal("null", (await app.SendAsync("POST /call/cart/ada/echo")).Is(200).Text);
    }

    [Theory]
    [InlineData("total", """[[{"name": "tea", "price": 0.10}, {"name": "jam", "price": "0.20"}]]""", "0.30")]
    [InlineData("same", """["f81d4fae-7dec-11d0-a765-00a0c91e6bf6"]""", "\"f81d4fae-7dec-11d0-a765-00a0c91e6bf6\"")]
    public async Task Arguments_are_converted_by_their_type_hints(string function, string arguments, string result) =>
        Assert.Equal(result, (await app.SendAsync($"POST /call/cart/hints/{function}", arguments)).Is(200).Text);

    [Theory]
    [InlineData("call")]
    [InlineData("send")]
    public async Task A_call_that_does_not_bind_is_400_and_creates_no_instance(string route)
    {
        Reply refused = (await app.SendAsync($"POST /{route}/cart/unbound-{route}/add", "[5]")).Is(400);
        Assert.EndsWith("invalid-arguments", refused["type"]);
        (await app.SendAsync($"GET /programs/cart/unbound-{route}")).Is(404);

        // Valid calls that arrive among such calls create the instance, and each runs once.
        Reply[] replies = await Task.WhenAll(
            Enumerable
                .Range(0, 10)
                .Select(n => app.SendAsync($"POST /call/cart/unbound-{route}/add", n % 2 == 0 ? "[5]" : """["tea"]"""))
        );
        Assert.Equal(
            ["1", "2", "3", "4", "5"],
            replies.Where(one => one.Status == 200).Select(one => one.Text).Order()
        );
        (await app.SendAsync($"POST /{route}/cart/unbound-{route}/add", "[5]")).Is(400);
    }

    [Fact]
    public async Task A_call_that_does_not_bind_keeps_a_service_that_has_failed_to_start()
    {
        const string Source = "def get(value: int): return value\n";
        var unplanned = new DeployOptions { SkipPlan = true };
        await app.Client.DeployAsync("unstarted", new ProgramSource($"{Source}1 / 0", "main.py"), unplanned);
        (await app.SendAsync("POST /call/unstarted/k/get", "[1]")).Is(422);
        await app.Client.DeployAsync("unstarted", new ProgramSource(Source, "main.py"), unplanned);

        (await app.SendAsync("POST /call/unstarted/k/get", "[[]]")).Is(400);

        Assert.Equal(ProgramStatus.Failed, (await app.Client.GetProgram("unstarted", "k").DescribeAsync()).Status);
        Task<Reply> refused = app.SendAsync("POST /call/unstarted/k/get", "[[]]");
        Assert.Equal("1", (await app.SendAsync("POST /call/unstarted/k/get", "[1]")).Is(200).Text);
        (await refused).Is(400);
    }

    [Theory]
    [InlineData("float")]
    [InlineData("str")]
    public async Task A_call_that_is_repeated_with_its_key_gets_its_result_after_the_hints_have_changed(string hint)
    {
        const string Source = "def add(a: HINT, b: HINT): return a + b";
        string name = $"repeated-{hint}";
        string add = $"POST /call/{name}/k/add";
        await app.Client.DeployAsync(name, new ProgramSource(Source.Replace("HINT", "int"), "main.py"));
        Assert.Equal("3", (await app.SendAsync(add, """{"a": 1, "b": 2}""", "Idempotency-Key: named")).Is(200).Text);
        Assert.Equal("3", (await app.SendAsync(add, "[1, 2]", "Idempotency-Key: listed")).Is(200).Text);
        var changed = new ProgramSource(Source.Replace("HINT", hint), "main.py");
        await app.Client.DeployAsync(name, changed, new DeployOptions { SkipPlan = true });

        Assert.Equal("3", (await app.SendAsync(add, """{"b":2,"a":1}""", "Idempotency-Key: named")).Is(200).Text);
        (await app.SendAsync(add, """{"a": 2, "b": 1}""", "Idempotency-Key: named")).Is(409);
        (await app.SendAsync(add, "[2, 1]", "Idempotency-Key: listed")).Is(409);
        var listed = new CallOptions { IdempotencyKey = "listed" };
        Assert.Equal(3, await app.Client.GetProgram(name, "k").CallAsync<int>("add", [1, 2], listed));
    }

    [Fact]
    public async Task Arguments_are_bound_by_the_version_that_runs_the_call()
    {
        const string Source = "def kind(value: HINT): return type(value).__name__\n";
        const string Rejection = "from iridium import migration\n@migration\ndef refuse(old): raise ValueError()";
        await app.Client.DeployAsync("kinds", new ProgramSource(Source.Replace("HINT", "int"), "kinds.py"));
        Assert.Equal("\"int\"", (await app.SendAsync("POST /call/kinds/old/kind", "[1]")).Is(200).Text);
        var next = new ProgramSource(Source.Replace("HINT", "float") + Rejection, "kinds.py");
        await app.Client.DeployAsync("kinds", next, new DeployOptions { SkipPlan = true });

        Assert.Equal("\"int\"", (await app.SendAsync("POST /call/kinds/old/kind", "[1]")).Is(200).Text);
        Assert.Equal("\"float\"", (await app.SendAsync("POST /call/kinds/new/kind", "[1]")).Is(200).Text);
    }

    [Fact]
    public async Task An_idempotency_key_runs_a_call_once_and_cannot_be_reused_for_another()
    {
        const string Key = "Idempotency-Key: order-17";
        Assert.Equal(
            "2",
            (await app.SendAsync("POST /call/cart/once/add", """{"item": "tea", "count": 2}""", Key)).Is(200).Text
        );
        Assert.Equal(
            "2",
            (await app.SendAsync("POST /call/cart/once/add", """{"count": 2, "item": "tea"}""", Key)).Is(200).Text
        );
        Assert.EndsWith(
            "idempotency-key-conflict",
            (await app.SendAsync("POST /call/cart/once/add", """["jam"]""", Key)).Is(409)["type"]
        );
    }

    [Fact]
    public async Task An_exception_is_422_with_its_type_message_and_traceback()
    {
        JsonElement exception = (await app.SendAsync("POST /call/cart/raises/remove", """["tea"]"""))
            .Is(422)
            .Json.GetProperty("exception");
        Assert.Equal("KeyError", exception.GetProperty("type").GetString());
        Assert.Equal("KeyError: 'tea'", exception.GetProperty("message").GetString());
        Assert.Contains("del items[item]", exception.GetProperty("traceback").GetString());
    }

    [Fact]
    public async Task A_sent_call_is_pending_until_it_has_a_result()
    {
        Reply sent = (await app.SendAsync("POST /send/cart/sent/wait", """["sent"]""")).Is(202);
        string id = sent["callId"];
        Assert.Equal($"/iridium/calls/{id}", sent.Headers.Location!.ToString());
        (await app.SendAsync($"GET /calls/{id}")).Is(202);
        (await app.SendAsync($"GET /calls/{id}?wait=10ms")).Is(202);
        (await app.SendAsync($"GET /calls/{id}", null, "Iridium-Tenant: other")).Is(404);

        app.Gate("sent").Opened.SetResult("done");
        Assert.Equal("\"done\"", (await app.SendAsync($"GET /calls/{id}?wait=60s")).Is(200).Text);
        Assert.Equal("\"done\"", (await app.SendAsync($"GET /calls/{id}")).Is(200).Text);
    }

    [Fact]
    public async Task A_timeout_is_504_with_the_id_under_which_the_result_arrives()
    {
        (await app.SendAsync("POST /call/cart/late/echo")).Is(200);
        string id = (await app.SendAsync("POST /call/cart/late/wait?timeout=50ms", """["late"]""")).Is(504)["callId"];
        await app.Gate("late").Entered.Task.WaitAsync(TestApplication.Patience);
        app.Gate("late").Opened.SetResult("done");
        Assert.Equal("\"done\"", (await app.SendAsync($"GET /calls/{id}?wait=60s")).Is(200).Text);
    }

    [Fact]
    public async Task A_delayed_call_waits_as_a_timer()
    {
        string id = (await app.SendAsync("POST /send/cart/delayed/add?delay=7d", """["tea"]""")).Is(202)["callId"];
        Assert.Equal("1", (await app.SendAsync("POST /call/cart/delayed/add", """["tea"]""")).Is(200).Text);
        (await app.SendAsync($"GET /calls/{id}")).Is(202);
    }

    [Theory]
    [InlineData("a/b")]
    [InlineData("a%2Fb")]
    [InlineData("x/../y ?#é")]
    [InlineData("-")]
    public async Task Any_key_can_be_written_in_a_path(string key)
    {
        (await app.SendAsync($"POST /call/cart/{Uri.EscapeDataString(key)}/add", """["tea"]""")).Is(200);
        Assert.Equal(2, await app.Client.GetProgram("cart", key).CallAsync<int>("add", ["tea"]));
        Assert.Equal(
            $"cart/{key}",
            (await app.SendAsync($"GET /programs/cart/{Uri.EscapeDataString(key)}")).Is(200)["id"]
        );
    }

    [Fact]
    public async Task A_tenant_over_its_quota_gets_429_and_a_suspended_one_403()
    {
        const string Tenant = "Iridium-Tenant: small";
        (await app.SendAsync("PUT /deployments/one", """{"source": "def f(): return 1"}""", Tenant)).Is(201);
        (await app.SendAsync("POST /call/one/a/f", null, Tenant)).Is(200);
        (await app.SendAsync("PUT /tenants/small/limits", """{"maxStoredBytes": 1}""")).Is(204);
        Assert.NotNull((await app.SendAsync("POST /call/one/b/f", null, Tenant)).Is(429).Headers.RetryAfter);
        (await app.SendAsync("PUT /tenants/small/limits", "{}")).Is(204);

        (await app.SendAsync("POST /tenants/small/suspend")).Is(204);
        (await app.SendAsync("POST /call/one/a/f", null, Tenant)).Is(403);
        (await app.SendAsync("POST /tenants/small/resume")).Is(204);
        (await app.SendAsync("POST /call/one/a/f", null, Tenant)).Is(200);
        Assert.Equal(
            1,
            (await app.SendAsync("GET /tenants/small"))
                .Is(200)
                .Json.GetProperty("usage")
                .GetProperty("programs")
                .GetInt32()
        );
        (await app.SendAsync("DELETE /tenants/small")).Is(204);
        (await app.SendAsync("POST /call/one/a/f", null, Tenant)).Is(404);
    }
}
