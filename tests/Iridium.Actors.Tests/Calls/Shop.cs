using System.Collections.Concurrent;
using Iridium.Palladium;

namespace Iridium.Actors.Tests;

/// <summary>A node with small limits and some functions, for the tests of one class.</summary>
public abstract class Shop : IAsyncLifetime
{
    private const string Limits = "iridium.vm { max-heap-bytes = 2000000, max-call-fuel = 10000000 }";

    private readonly ConcurrentDictionary<string, TaskCompletionSource> _entered = [];
    private readonly TestStore? _store;

    private Shop(TestStore? store)
    {
        Host = new HostFunctions().Add("wait", async (string name, CancellationToken cancelled) =>
        {
            Entered(name).TrySetResult();
            await new TaskCompletionSource().Task.WaitAsync(cancelled);
        }).Add("double", (long number) => 2 * number).AddObject<ShoppingCart>("cart", _ => Cart);
        Node = (_store = store) is null
            ? new LocalNode($"{Limits}\niridium.vm.max-waiting-calls = 8", Host)
            : new ClusterNode("node1", $"{Limits}\niridium.store.location = \"{store!.Location}\"", Host);
        Client = new IridiumClient(Node.System, Node.Required);
    }

    public sealed class InMemory() : Shop(null);

    public sealed class Durable() : Shop(new TestStore());

    public sealed class ShoppingCart
    {
        public long Total { get; private set; }

        public void Add(long cents) => Total += cents;
    }

    public ShoppingCart Cart { get; } = new();

    internal HostFunctions Host { get; }

    internal LocalNode Node { get; }

    internal IridiumClient Client { get; }

    /// <summary>A program has called <c>wait</c> with this name.</summary>
    public TaskCompletionSource Entered(string name) =>
        _entered.GetOrAdd(name, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    public Task InitializeAsync() => Node is ClusterNode node ? ClusterNode.Form(node) : Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Node.DisposeAsync();
        _store?.Dispose();
    }
}
