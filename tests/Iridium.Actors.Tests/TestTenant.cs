using System.Collections.Concurrent;
using Iridium.Palladium;

namespace Iridium.Actors.Tests;

/// <summary>
/// A new tenant on the node that the suite's tests share. A test starts a <see cref="TestNode"/> instead only if it
/// restarts the node, moves its clock, changes its settings, looks at its store or its log, or floods it.
/// </summary>
internal sealed class TestTenant : ITestTenant, IAsyncDisposable
{
    private static readonly ConcurrentDictionary<string, Action<HostFunctions>> Functions = new();

    // The node outlives the test that starts it, so it must not capture that test's synchronization context.
    private static readonly Lazy<Task<TestNode>> SharedNode = new(() => Task.Run(StartNodeAsync));

    private static int _lastNumber;

    private readonly TestNode _node;

    private TestTenant(TestNode node, string name)
    {
        _node = node;
        Client = node.Client.ForTenant(name);
    }

    public IridiumClient Client { get; }

    /// <param name="addFunctions">Adds the host functions that only this tenant has.</param>
    public static async Task<TestTenant> CreateAsync(Action<HostFunctions>? addFunctions = null)
    {
        string name = $"test-{Interlocked.Increment(ref _lastNumber)}";
        if (addFunctions is not null)
            Functions[name] = addFunctions;
        return new TestTenant(await SharedNode.Value, name);
    }

    /// <summary>Deploys a module, and returns its singleton.</summary>
    public Task<ProgramHandle> DeployAsync(string name, string source, params (string Name, string Source)[] modules) =>
        _node.DeployAsync(name, source, Client.Tenant, modules);

    public Task<ProgramHandle> SpawnAsync(
        string source,
        SpawnOptions? options = null,
        params (string Name, string Source)[] modules
    ) => Client.SpawnAsync(TestNode.Source(source, "script.py", modules), options);

    public Task SetLimitsAsync(TenantLimits limits) => _node.Tenants.SetLimitsAsync(Client.Tenant, limits);

    public Task SetGrantsAsync(Grants grants) => _node.Tenants.SetGrantsAsync(Client.Tenant, grants);

    public async Task<TenantDescription> DescribeAsync() => (await _node.Tenants.GetAsync(Client.Tenant))!;

    /// <summary>Suspends the tenant, so that what it has left running does not slow later tests.</summary>
    public async ValueTask DisposeAsync()
    {
        if (await _node.Tenants.GetAsync(Client.Tenant) is not null)
            await _node.Tenants.SuspendAsync(Client.Tenant);
    }

    private static Task<TestNode> StartNodeAsync()
    {
        var store = new TestStore();
        // xUnit 2 has no fixture for a whole assembly.
        AppDomain.CurrentDomain.ProcessExit += (_, _) => store.Dispose();
        return TestNode.StartAsync(store.Location, build: iridium => iridium.AddTenantHostFunctions<Supplier>());
    }

    private sealed class Supplier : ITenantHostFunctions
    {
        public Task AddAsync(string tenant, HostFunctions host, CancellationToken cancellationToken)
        {
            Functions.GetValueOrDefault(tenant)?.Invoke(host);
            return Task.CompletedTask;
        }
    }
}
