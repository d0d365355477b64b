using Iridium.Palladium;

namespace Iridium.Actors.Tests.Tenants;

/// <summary>The node enforces grants on code that was compiled while they were still given.</summary>
public sealed class GrantTests : IDisposable
{
    private const string Source = """
        import crm.orders, mail, helper
        from iridium import call, end, instance, me, send, start, watch
        def ping(): return "pong"
        def order(): return crm.orders.find()
        def write(): return mail.send()
        async def write_later(): return await call(mail.send)
        def ask(): return instance("app", "other").ping()
        async def ask_later(): return await call(instance("app", "other").ping)
        def tell(): send(instance("app", "other").ping)
        def tell_on_end(): watch(me(), instance("app", "other").ping)
        def tell_self(): send(ping)
        def begin(): return start(helper).write()
        def stop(): end(instance("app", "other"))
        """;

    private static readonly (string, string) Helper = ("helper", "import mail\ndef write(): return mail.send()");

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_missing_grant_is_an_error_that_names_it_and_applies_to_active_programs()
    {
        await using TestTenant tenant = await CreateTenantAsync();
        ProgramHandle app = await tenant.DeployAsync("app", Source, Helper);
        Assert.Equal("sent", await app.Call<string>("begin"));

        var grants = new Grants
        {
            HostModules = ["crm"],
            CallPrograms = false,
            StartPrograms = false,
            EndPrograms = false,
        };
        await tenant.SetGrantsAsync(grants);

        Assert.Equal(grants, (await tenant.DescribeAsync()).Grants);
        foreach (string function in (string[])["write", "write_later"])
            await DeniedAsync(app, function, "use the module mail (the tenant's grant host-modules)");
        foreach (string function in (string[])["ask", "ask_later", "tell_on_end"])
            await DeniedAsync(app, function, "grant call-programs");
        await DeniedAsync(app, "begin", "grant start-programs");
        await DeniedAsync(app, "stop", "grant end-programs");
        await app.Call("tell");
        await TestNode.Until(app, described => described.LastFailure is { Type: "Undelivered" });
        await app.Call("tell_self");
        Assert.Equal("order", await app.Call<string>("order"));
        await Assert.ThrowsAsync<ProgramNotFoundException>(() =>
            tenant.Client.GetProgram("app", "other").DescribeAsync()
        );

        await tenant.SetGrantsAsync(new Grants());
        Assert.Equal("pong", await app.Call<string>("ask"));
    }

    [Fact]
    public async Task A_host_function_learns_its_caller_from_its_context()
    {
        List<HostCallContext> seen = [];
        await using TestTenant tenant = await TestTenant.CreateAsync(host =>
            host.Add("audit.note", (HostCallContext context, IdempotencyKey key) =>
            {
                seen.Add(context);
                return context.IdempotencyKey == key;
            })
        );
        await tenant.DeployAsync("app", "import audit\ndef run(): return audit.note() and audit.note()");

        Assert.True(await tenant.Client.GetProgram("app", "ada").Call<bool>("run"));

        string name = tenant.Client.Tenant;
        Assert.Equal(
            [(name, "app/ada", "audit.note", 1L), (name, "app/ada", "audit.note", 2L)],
            seen.Select(context => (context.Tenant, context.Program, context.Function, context.CallNumber))
        );
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Isolation_and_grants_reach_another_node()
    {
        await using TestNode stored = await TestNode.StartAsync(_store.Location, "stored");
        await using TestNode other = await TestNode.StartAsync(_store.Location, "other");
        await TestNode.JoinAsync(stored, other);
        var grants = new Grants { HostModules = ["kv"], HttpHosts = [] };

        await stored.Tenants.SetIsolationAsync("acme", TenantIsolation.Shared("free"));
        await stored.Tenants.SetGrantsAsync("acme", grants);

        foreach (TestNode node in (TestNode[])[stored, other])
        {
            Iridium.Actors.Engine.Tenants.Tenant tenant = await node.Services.Tenants.GetAsync("acme");
            Assert.Equal((TenantIsolation.Parse("shared:free"), grants), (tenant.Isolation, tenant.Grants));
        }
        await stored.Tenants.SetIsolationAsync("acme", null);
        Assert.Null(stored.Services.Tenants["acme"].Isolation);
    }

    [Fact]
    public async Task A_deployment_and_its_children_have_fewer_grants_and_the_compiler_says_so()
    {
        await using TestTenant tenant = await CreateTenantAsync();
        IridiumClient client = tenant.Client;
        // The compiler cannot see that this calls another program.
        var source = new ProgramSource(
            "import helper\nfrom iridium import start\ndef run(): return start(helper) is not None",
            "app.py"
        )
        {
            Modules = new Dictionary<string, PythonModule>
            {
                ["helper"] = new(
                    "from iridium import instance\ndef ask(): return getattr(instance('app'), 'run')()",
                    "helper.py"
                ),
            },
        };
        var grants = new Grants { HostModules = ["crm"], CallPrograms = false };
        await client.DeployAsync("app", source, new DeployOptions { Grants = grants });

        await client.GetProgram("app").Call("run");
        ProgramDescription child = await client.ListProgramsAsync().SingleAsync(program => program.Id.Name != "app");
        await DeniedAsync(client.GetProgram(child.Id), "ask", "the deployment's grant call-programs");

        var mailer = new ProgramSource("import mail\nmail.send()", "app.py");
        var invalid = await Assert.ThrowsAsync<InvalidScriptException>(() => client.DeployAsync("app", mailer));
        Assert.Contains("the deployment's grant host-modules", Assert.Single(invalid.Errors).Message);
        Assert.Equal(grants, (await client.DeployAsync("app", source with { Text = $"{source.Text}\n# next" })).Grants);
        await tenant.SetGrantsAsync(grants);
        invalid = await Assert.ThrowsAsync<InvalidScriptException>(() =>
            client.DeployAsync("app", mailer, new DeployOptions { Grants = new Grants() })
        );
        Assert.Contains("the tenant's grant host-modules", Assert.Single(invalid.Errors).Message);
        Assert.DoesNotContain(await client.GetStubsAsync(), stub => stub.File == "mail.pyi");
    }

    [Fact]
    public async Task Modules_are_supplied_for_one_tenant_reloaded_and_kept_if_that_fails()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: iridium =>
            iridium.AddTenantHostFunctions<Tools>()
        );
        const string User = "import tools\ndef run(): return tools.version()";
        ProgramHandle app = await node.DeployAsync("app", User, tenant: "acme");
        await Assert.ThrowsAsync<InvalidScriptException>(() => node.DeployAsync("app", User, tenant: "globex"));
        Assert.Equal(1, await app.Call<int>("run"));

        node.Get<Tools>().Version = 2;
        Assert.Equal(1, await app.Call<int>("run"));
        await node.Tenants.ReloadHostFunctionsAsync("acme");
        Assert.Equal(2, await app.Call<int>("run"));
        await node.DeployAsync("app", $"{User} * 10", tenant: "acme");

        node.Get<Tools>().Version = null;
        await node.Tenants.ReloadHostFunctionsAsync("acme");
        Assert.Equal(20, await app.Call<int>("run"));
        Assert.Contains(node.Log, line => line.Contains("Supplying the host functions of tenant acme"));
    }

    private static async Task DeniedAsync(ProgramHandle program, string function, string reason)
    {
        var denied = await Assert.ThrowsAsync<UncaughtException>(() => program.Call(function));
        Assert.Equal("PermissionError", denied.Type);
        Assert.Contains(reason, denied.Message);
    }

    private static Task<TestTenant> CreateTenantAsync() =>
        TestTenant.CreateAsync(host => host.Add("crm.orders.find", () => "order").Add("mail.send", () => "sent"));

    private sealed class Tools : ITenantHostFunctions
    {
        /// <summary>Null while the tools are unavailable.</summary>
        public int? Version { get; set; } = 1;

        public Task AddAsync(string tenant, HostFunctions host, CancellationToken cancellationToken)
        {
            int version = Version ?? throw new IOException("The server is down.");
            if (tenant == "acme")
                host.Add("tools.version", () => version);
            return Task.CompletedTask;
        }
    }
}
