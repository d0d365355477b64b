using System.Text;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Tests.Workers;
using Iridium.Vm.Image;

namespace Iridium.Actors.Tests.Tenants;

/// <summary>Deployments that carry packages and data files.</summary>
public sealed class PackageTests : IDisposable
{
    private const int TableBytes = 1 << 20;

    private const string Service = """
        import greeter
        kept = greeter.load("formal")
        def greet(name): return kept.greet(name, open("greeting.txt").read())
        """;

    private readonly TestStore _store = new();

    private readonly FileBundle _package = FileBundle.Create([
        FileOf(
            "greeter/__init__.py",
            "import importlib\ndef load(style): return importlib.import_module(f'greeter.{style}').Greeter()"
        ),
        FileOf(
            "greeter/formal.py",
            """
            class Greeter:
                count = 0
                def greet(self, name, word):
                    self.count += 1
                    return f"{word}, {name} ({self.count})"
            """
        ),
        new("greeter/table.bin", CreateTable()),
    ]);

    public void Dispose() => _store.Dispose();

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_service_keeps_its_packages_objects_when_its_worker_is_killed_and_when_it_is_upgraded()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        await node.Tenants.SetIsolationAsync(WorkerNode.Tenant, TenantIsolation.Dedicated);
        IridiumClient client = node.Client.ForTenant(WorkerNode.Tenant);
        await client.DeployAsync("app", SourceOf(Service, "Hello"));
        ProgramHandle app = client.GetProgram("app");
        Assert.Equal("Hello, Ada (1)", await app.Call<string>("greet", "Ada"));

        await WorkerNode.KillAsync(node.WorkerOf()!.ProcessId);
        Assert.Equal("Hello, Bob (2)", await app.Call<string>("greet", "Bob"));
        Assert.Equal(2, (await client.DeployAsync("app", SourceOf(Service, "Good day"))).Version);
        Assert.Equal("Good day, Cy (3)", await app.Call<string>("greet", "Cy"));
        await WorkerNode.KillAsync(node.WorkerOf()!.ProcessId);

        Assert.Equal("Good day, Di (4)", await app.Call<string>("greet", "Di"));
    }

    [Fact]
    public async Task A_package_is_stored_and_billed_once_for_all_versions()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        IridiumClient client = node.Client.ForTenant("acme");
        List<(long Stored, long Billed)> totals = [];

        for (int version = 1; version <= 5; version++)
        {
            await client.DeployAsync(
                "app",
                SourceOf($"{Service}\ndef version(): return {version}", $"Hello {version}")
            );
            await client.GetProgram("app").Call("greet", "Ada");
            long stored = _store.Measure("iridium_blob");
            totals.Add((stored, (await node.Tenants.GetAsync("acme"))!.Usage.StoredBytes));
        }

        Assert.InRange(totals[0].Billed, TableBytes, 2 * TableBytes);
        // Each further version stores again the pieces in which the package meets something else.
        Assert.InRange((totals[4].Stored - totals[0].Stored) / 4, 0, TableBytes / 2);
        Assert.InRange((totals[4].Billed - totals[0].Billed) / 4, 0, TableBytes / 2);
        Assert.Empty((await IridiumStore.VerifyAsync(_store.Location)).Findings);
    }

    [Fact]
    public async Task The_images_of_active_programs_count_toward_their_tenants_memory()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        await node.Tenants.SetLimitsAsync("mallory", new TenantLimits { MaxMemoryBytes = 3 * TableBytes });
        IridiumClient client = node.Client.ForTenant("mallory");
        int[] numbers = [.. Enumerable.Range(0, 8)];
        foreach (int number in numbers)
            await client.DeployAsync($"app{number}", SourceOf($"def ping(): return {number}", ""));

        Assert.Equal(
            numbers,
            await Task.WhenAll(numbers.Select(number => client.GetProgram($"app{number}").Call<int>("ping")))
        );

        await TestNode.Until(() => node.Services.Memory.Programs <= 2);
    }

    [Fact]
    public async Task A_small_image_counts_once_with_its_decoded_code()
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location);
        IridiumClient client = node.Client.ForTenant("acme");
        await client.DeployAsync("app", new ProgramSource("def ping(): return 1", "app.py"));
        MemoryBudget.Account account = node.Services.Tenants["acme"].Memory;

        await client.GetProgram("app", "first").Call("ping");
        long one = account.Used;
        await client.GetProgram("app", "second").Call("ping");

        Assert.InRange(one - MemoryBudget.BaseBytes, 150_000, 400_000);
        Assert.InRange(account.Used - one, 1, 2 * MemoryBudget.BaseBytes);
    }

    private static KeyValuePair<string, ReadOnlyMemory<byte>> FileOf(string path, string text) =>
        new(path, Encoding.UTF8.GetBytes(text));

    private ProgramSource SourceOf(string text, string greeting) =>
        new(text, "app.py")
        {
            Files = new ProgramFiles([FileBundle.Create([FileOf("greeting.txt", greeting)]), _package]),
        };

    /// <summary>The content decides where the store cuts its pieces, so it must be the same in every run.</summary>
    private static byte[] CreateTable()
    {
        var table = new byte[TableBytes];
        new Random(1).NextBytes(table);
        return table;
    }
}
