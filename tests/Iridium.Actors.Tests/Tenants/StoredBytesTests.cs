using System.Security.Cryptography;
using Xunit.Abstractions;

namespace Iridium.Actors.Tests.Tenants;

/// <summary>Every row that a tenant causes counts toward its stored bytes.</summary>
public sealed class StoredBytesTests(ITestOutputHelper output) : IDisposable
{
    private const string Tenant = "acme";

    private const string Source = """
        import host
        from iridium import call, me, on, watch
        kept = []
        def ping(): pass
        def gone(data): pass
        def arm(size): watch(me(), gone, "w" * size)
        async def ask(size): await call(host.approved, "a" * size)
        async def wait(): await call(host.limited)
        def say(size): print("o" * size)
        def fail(size): raise ValueError("f" * size)
        @on("order", per="subject", serial=True)
        def hold(event): raise ValueError()
        def keep(text):
            kept.append(text)
            for _ in range(200_000): pass
        """;

    /// <summary>The tables in which a tenant cannot cause more than a few small rows, with the reason.</summary>
    private static readonly string[] Unbilled =
    [
        // These describe the store and its nodes.
        "iridium_store",
        "iridium_receipt",
        "iridium_revision",
        "iridium_node",
        // A row lasts for seconds, and each tenant has a bounded share of the writes.
        "iridium_message",
        // A row lasts until its event, which is billed, has its runs.
        "iridium_fanout",
        // A tenant has one row, or one for each concurrent transaction.
        "iridium_tenant",
        "iridium_pause",
        "iridium_usage",
        // Only operators add rows.
        "iridium_rate_limit",
        // A tenant has at most one row for each minute of a day and each hour of three months.
        "iridium_usage_sample",
        // A row takes the place of a billed one until the program's data is purged.
        "iridium_tombstone",
        // A row of a few numbers takes the place of a billed program. MaxEventIds limits them.
        "iridium_deletion",
    ];

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Trait("Category", "Long")]
    [Fact]
    public async Task The_usage_grows_with_every_table_and_returns_to_nothing()
    {
        await using TestNode node = await TestNode.StartAsync(
            _store.Location,
            build: AddFunctions,
            configure: options =>
            {
                options.Node.PassivateAfter = TimeSpan.FromMilliseconds(100);
                options.Secrets.Keys = Convert.ToBase64String(new byte[32]);
            }
        );
        IridiumClient client = node.Client.ForTenant(Tenant);
        ProgramHandle app = client.GetProgram("app");
        string longName = new('n', 250);
        Func<int, Task>[] attacks =
        [
            _ => node.DeployAsync("app", Source, tenant: Tenant),
            index => node.DeployAsync($"{index}{longName}", $"text = '{index}{new string('t', 5000)}'", tenant: Tenant),
            index =>
                node.DeployAsync(
                    $"large{index}",
                    $"text = '{RandomNumberGenerator.GetHexString(150_000)}'",
                    tenant: Tenant
                ),
            index => client.GetProgram("app", $"{index}{longName}").StartAsync(),
            index => Assert.ThrowsAnyAsync<Exception>(() => client.GetProgram("app", $"{index}").Call("fail", 9000)),
            _ => app.Call("ping"),
            index => app.CallAsync<object?>("ping", [], new CallOptions { IdempotencyKey = $"{index}{longName}" }),
            _ => app.Call("arm", 3000),
            async index =>
            {
                await client.GetProgram("app", $"asks{index}").SendAsync("ask", [3000]);
                await client.PendingCalls.WaitAsync($"app/asks{index}").WaitAsync(TestNode.Patience);
            },
            async index =>
            {
                await client.GetProgram("app", $"waits{index}").SendAsync("wait", []);
                await TestNode.Until(() => _store.Count("iridium_inbox WHERE kind = 'permit'") == index + 1);
            },
            _ => app.Call("say", 1),
            _ => app.Call("keep", Convert.ToHexString(RandomNumberGenerator.GetBytes(10_000))),
            _ => client.UpgradeAsync("app"),
            async _ =>
            {
                var batch = new Batch(JobAction.Call, new ProgramQuery { Deployment = "app" }) { Function = "ping" };
                await client.Jobs.WaitAsync((await client.Jobs.StartAsync(batch)).Id).WaitAsync(TestNode.Patience);
            },
            async index =>
            {
                // The first event fails, and holds the others in the store.
                await client.PublishAsync(new IridiumEvent("order", new string('e', 3000)) { Subject = "held" });
                await TestNode.Until(() => _store.Count("iridium_inbox WHERE kind = 'event'") == index);
            },
            index =>
                client
                    .GetDraftHandle($"large{index}")
                    .SaveAsync(new(new string('d', 5000), "d.py"), new(), null, default),
            index => client.Context.Webhooks.SetAsync(Tenant, $"w{index}", new("none"), new([]), default),
            _ => node.Get<IIridiumTokens>().CreateAsync("token", IridiumRoles.Call, Tenant),
            index =>
                client.Secrets.SetAsync(
                    $"s{index}",
                    new string('s', 8000),
                    new() { Host = $"h{index}.com", Header = "Authorization" }
                ),
        ];
        await node.Tenants.SetLimitsAsync(Tenant, new TenantLimits());
        string[] billed = [.. _store.Tables().Except(Unbilled)];

        foreach ((int number, Func<int, Task> attack) in attacks.Index())
        {
            (long rowsBefore, long usageBefore) = await MeasureAsync();
            for (int index = 0; index < 5; index++)
                await attack(index);
            (long rows, long usage) = await MeasureAsync();

            // The usage includes index entries, which the measure of the rows does not.
            double ratio = (double)(usage - usageBefore) / (rows - rowsBefore);
            Assert.True(
                ratio is >= 1 and <= 10,
                $"Attack {number} stored {rows - rowsBefore} bytes, and paid {usage - usageBefore}."
            );
        }

        // A new table must be listed as unbilled, or get an attack here. Rows only pass through these two.
        Assert.All(billed.Except(["iridium_occurrence", "iridium_surplus"]), table =>
            Assert.True(_store.Count(table) > 0, $"No attack has filled {table}.")
        );
        Assert.Empty((await IridiumStore.VerifyAsync(_store.Location)).Findings);

        foreach (Deployment deployment in await client.ListDeploymentsAsync().ToListAsync())
            await client.DeleteDeploymentAsync(deployment.Name);
        foreach (SecretDescription secret in await client.Secrets.ListAsync())
            await client.Secrets.DeleteAsync(secret.Name);
        Assert.Empty((await IridiumStore.VerifyAsync(_store.Location)).Findings);
        string[] remaining = ["iridium_job", "iridium_token", "iridium_webhook", "iridium_event", "iridium_run"];
        Assert.All(billed.Except(remaining), table => Assert.True(_store.Count(table) == 0, $"{table} has rows."));
        Assert.InRange((await MeasureAsync()).Usage, 1, 1000 * remaining.Sum(_store.Count));

        async Task<(long Rows, long Usage)> MeasureAsync()
        {
            // A program's last checkpoint is its passivation.
            await TestNode.Until(() =>
                _store.Scalar("SELECT COUNT(*) FROM iridium_program WHERE owner IS NOT NULL") == 0
                && _store.Count("iridium_occurrence") == 0
            );
            TenantUsage counted = (await node.Tenants.GetAsync(Tenant))!.Usage;
            return (billed.Sum(_store.Measure), counted.StoredBytes + counted.HistoryBytes);
        }
    }

    [Fact]
    public async Task Tenants_that_share_an_image_each_pay_for_it_until_they_delete_it()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, build: AddFunctions);
        await node.DeployAsync("app", Source, tenant: "one");
        ProgramHandle other = await node.DeployAsync("app", Source, tenant: "two");
        long paid = await UsageAsync("two");
        Assert.Equal(paid, await UsageAsync("one"));

        await node.Client.ForTenant("one").DeleteDeploymentAsync("app");

        Assert.InRange(await UsageAsync("one"), 0, 1000);
        Assert.Equal(paid, await UsageAsync("two"));
        await other.Call("ping");

        async Task<long> UsageAsync(string tenant) => (await node.Tenants.GetAsync(tenant))!.Usage.StoredBytes;
    }

    [Fact]
    public async Task History_beyond_the_limit_is_removed_and_stops_nothing()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        await node.Tenants.SetLimitsAsync(Tenant, new TenantLimits { MaxStoredBytes = 200_000 });
        await node.DeployAsync("app", "def say(): print('o' * 30_000)", tenant: Tenant);

        for (int key = 0; key < 20; key++)
            await node.Client.ForTenant(Tenant).GetProgram("app", $"{key}").Call("say");

        await TestNode.Until(() => _store.Measure("iridium_output") <= 200_000);
        Assert.InRange((await node.Tenants.GetAsync(Tenant))!.Usage.HistoryBytes, 90_000, 250_000);
    }

    [Fact]
    public async Task A_full_tenant_is_told_what_fills_it_deploys_a_fix_and_drains_its_backlog()
    {
        const string Handler = "from iridium import on\n@on('order', per='subject', serial=True)\ndef take(event): ";
        await using TestTenant tenant = await TestTenant.CreateAsync();
        IridiumClient client = tenant.Client;
        await tenant.SetLimitsAsync(new TenantLimits { MaxStoredBytes = 3_000_000 });
        await tenant.DeployAsync("bystander", "pass");
        await tenant.DeployAsync("orders", Handler + "raise ValueError()");

        QuotaExceededException full = await PublishUntilFullAsync(client, "a");

        Assert.Contains("The deployment 'orders' stores the most", full.Message);
        await tenant.DeployAsync("orders", Handler + "print('taken')");
        ProgramHandle stuck = client.GetProgram("orders", "a");
        await TestNode.Until(stuck, described => described.OpenFailures == 1);
        await stuck.DismissFailuresAsync();
        await TestNode.Until(async () => await Record.ExceptionAsync(() => client.PublishAsync(Order("a"))) is null);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_tenant_that_floods_three_nodes_stays_within_the_stated_overshoot()
    {
        const long Limit = 8_000_000;
        await using TestNode first = await TestNode.StartAsync(_store.Location, "a", build: AddFunctions);
        await using TestNode second = await TestNode.StartAsync(_store.Location, "b", build: AddFunctions);
        await using TestNode third = await TestNode.StartAsync(_store.Location, "c", build: AddFunctions);
        TestNode[] nodes = [first, second, third];
        await TestNode.JoinAsync(nodes);
        await first.Tenants.SetLimitsAsync(Tenant, new TenantLimits { MaxStoredBytes = Limit });
        await first.DeployAsync("app", Source, tenant: Tenant);

        await Task.WhenAll(
            Enumerable
                .Range(0, 12)
                .Select(sender => PublishUntilFullAsync(nodes[sender % 3].Client.ForTenant(Tenant), "held"))
        );

        long stored = (await first.Tenants.GetAsync(Tenant))!.Usage.StoredBytes;
        output.WriteLine($"The tenant stores {(double)stored / Limit:P0} of its limit.");
        Assert.InRange(stored, Limit * 9 / 10, Limit + nodes.Length * Limit / 4);
    }

    private static IridiumEvent Order(string subject) =>
        new("order", RandomNumberGenerator.GetHexString(50_000)) { Subject = subject };

    private static Task<QuotaExceededException> PublishUntilFullAsync(IridiumClient client, string subject) =>
        Assert.ThrowsAsync<QuotaExceededException>(async () =>
        {
            for (int count = 0; count < 300; count++)
                await client.PublishAsync(Order(subject));
        });

    private static void AddFunctions(IIridiumBuilder iridium) =>
        iridium
            .AddRateLimit("closed", new() { PerSecond = 0.0001 })
            .AddHostFunctions(host =>
                host.Add("approved", (string text) => { }, new() { RequiresApproval = true })
                    .Add("limited", () => { }, new() { RateLimit = "closed" })
            );
}
