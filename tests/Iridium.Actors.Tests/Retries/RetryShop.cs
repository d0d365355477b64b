using Iridium.Palladium;

namespace Iridium.Actors.Tests.Retries;

/// <summary>
/// A tenant whose host functions record their effects, for tests of retries. It is on the shared node, unless the test
/// sets a property that needs a node of its own.
/// </summary>
internal sealed class RetryShop : IAsyncDisposable
{
    private readonly List<(string Program, string Effect, IdempotencyKey Key, bool HasFailed)> _calls = [];
    private readonly HashSet<string> _broken = [];
    private TestTenant? _tenant;
    private TestNode? _node;
    private TestStore? _store;

    /// <summary>Whether the test crashes the node, or uses <see cref="Node"/> or <see cref="Store"/>.</summary>
    public bool NeedsOwnNode { get; set; }

    /// <summary>The answer of the read-only <c>host.is_paid()</c>; null makes it fail.</summary>
    public bool? IsPaid { get; set; } = false;

    public bool IsStarted => _tenant is not null || _node is not null;

    public TestNode Node => _node ?? throw NoOwnNode();

    public IridiumClient Client => _tenant?.Client ?? Node.Client;

    public TestStore Store => _store ?? throw NoOwnNode();

    /// <summary>Lets <c>host.slow()</c> return.</summary>
    public TaskCompletionSource Slow { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Action<IridiumOptions>? Configure { get; set; }

    /// <summary>The node's clock; null for the system's.</summary>
    public TimeProvider? Time { get; set; }

    /// <summary>The node's connection to its store, if a test intercepts it.</summary>
    public FaultyStore? Faults { get; set; }

    public async Task StartAsync()
    {
        if (!NeedsOwnNode && Configure is null && Time is null && Faults is null)
        {
            _tenant = await TestTenant.CreateAsync(AddFunctions);
            return;
        }
        _store ??= new TestStore();
        _node = await TestNode.StartAsync(_store.Location, configure: Configure, time: Time, build: iridium =>
        {
            iridium.AddHostFunctions(AddFunctions);
            Faults?.Install(iridium, _store.Location);
        });
    }

    public async Task CrashAsync()
    {
        await Node.CrashAsync();
        await Node.DisposeAsync();
        Store.ExpireLeases();
        await StartAsync();
    }

    /// <summary>Makes an effect fail until <see cref="Repair"/>.</summary>
    public void Break(string effect)
    {
        lock (_calls)
            _broken.Add(effect);
    }

    public void Repair()
    {
        lock (_calls)
            _broken.Clear();
    }

    /// <summary>Returns the host calls that have succeeded, in order, with their repetitions.</summary>
    public string[] Effects()
    {
        lock (_calls)
            return [.. _calls.Where(one => !one.HasFailed).Select(one => one.Effect)];
    }

    /// <summary>Checks that each effect has had one idempotency key, and each key one effect.</summary>
    public void AssertKeysAreStable()
    {
        lock (_calls)
        {
            Assert.DoesNotContain(_calls.GroupBy(one => one.Effect), same =>
                same.DistinctBy(one => one.Key).Count() > 1
            );
            Assert.DoesNotContain(_calls.GroupBy(one => one.Key), same =>
                same.DistinctBy(one => one.Effect).Count() > 1
            );
        }
    }

    public Task DeployAsync(string name, string source) =>
        Client.DeployAsync(name, new ProgramSource(source, $"{name}.py"), new DeployOptions { SkipPlan = true });

    public Task<T> ResultAsync<T>(CallId call) => Client.GetResultAsync<T>(call).WaitAsync(TestNode.Patience);

    public async ValueTask DisposeAsync()
    {
        Slow.TrySetResult();
        if (_tenant is not null)
            await _tenant.DisposeAsync();
        if (_node is not null)
            await _node.DisposeAsync();
        _store?.Dispose();
    }

    private static InvalidOperationException NoOwnNode() =>
        new($"Set {nameof(NeedsOwnNode)}, and then start the shop.");

    private void AddFunctions(HostFunctions functions)
    {
        functions.Add("step", (HostCallContext context, IdempotencyKey key, string what) =>
            Perform(context, key, what)
        );
        functions.Add("other", (HostCallContext context, IdempotencyKey key, string what) =>
            Perform(context, key, what)
        );
        functions.Add(
            "is_paid",
            () => IsPaid ?? throw new HostException("no answer"),
            new HostFunctionOptions { IsReadOnly = true }
        );
        functions.Add("slow", PerformSlowlyAsync);
        functions.Add("slow_failure", async () =>
        {
            await Slow.Task;
            throw new HostException("no reply");
        });
        int attempts = 0;
        functions.Add(
            "flaky",
            (HostCallContext context, IdempotencyKey key, string what) =>
                Interlocked.Increment(ref attempts) == 1
                    ? throw new IOException("The first attempt fails.")
                    : PerformSlowlyAsync(context, key, what),
            new HostFunctionOptions { Retry = new RetryPolicy { InitialDelay = TimeSpan.FromMilliseconds(10) } }
        );
        functions.Add(
            "once",
            async (HostCallContext context, IdempotencyKey key, string what) =>
            {
                Perform(context, key, what);
                await Slow.Task;
            },
            new HostFunctionOptions { IsAtMostOnce = true }
        );
        functions.Add("post", async (HostCallContext context, IdempotencyKey key, string what) =>
        {
            await context.StartAtMostOnceAsync();
            Perform(context, key, what);
            await Slow.Task;
        });
        functions.Add("telex", async (HostCallContext context, IdempotencyKey key, string what) =>
        {
            await context.StartAtMostOnceAsync();
            Perform(context, key, what);
            return await context.DeferAsync<string>();
        });
        functions.Add("wire", async (HostCallContext context, IdempotencyKey key, string what) =>
        {
            await context.StartAtMostOnceAsync();
            Perform(context, key, what);
            throw new IOException("The connection was reset before the reply.");
        });
        functions.Add("fax", async (HostCallContext context, IdempotencyKey key, string what) =>
        {
            await context.StartAtMostOnceAsync();
            Perform(context, key, what);
            return await context.DeferAsync<string>(new PendingCallOptions { Timeout = TimeSpan.FromSeconds(1) });
        });
        functions.Add(
            "approved",
            (HostCallContext context, IdempotencyKey key, string what) => Perform(context, key, what),
            new HostFunctionOptions { RequiresApproval = true }
        );
        functions.Add("slow_approved", PerformSlowlyAsync, new HostFunctionOptions { RequiresApproval = true });
    }

    private async Task<string> PerformSlowlyAsync(HostCallContext context, IdempotencyKey key, string what)
    {
        string receipt = Perform(context, key, what);
        await Slow.Task;
        return receipt;
    }

    private string Perform(HostCallContext context, IdempotencyKey key, string effect)
    {
        lock (_calls)
        {
            bool isBroken = _broken.Contains(effect);
            _calls.Add((context.Program, effect, key, isBroken));
            return isBroken ? throw new HostException($"{effect} is down") : $"did {effect}";
        }
    }
}
