using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;

namespace Iridium.Actors.Node;

/// <summary>
/// Runs the mailboxes of <see cref="VmActor"/>s on a <see cref="VmThreadPool"/>, one message at a time.
/// </summary>
internal sealed class VmDispatcher : MessageDispatcher
{
    private readonly VmThreadPool _pool;

    private VmDispatcher(MessageDispatcherConfigurator configurator, VmThreadPool pool)
        : base(configurator) =>
        (_pool, Id, Throughput, ShutdownTimeout) = (pool, NodeServices.Dispatcher, 1, TimeSpan.FromSeconds(1));

    /// <summary>
    /// Adds the dispatcher <see cref="NodeServices.Dispatcher"/> to an actor system. Its threads end with the system.
    /// </summary>
    /// <returns>The scheduler that shares the threads among tenants.</returns>
    public static TurnScheduler Register(ActorSystem system, int threads)
    {
        var turns = new TurnScheduler(threads);
        // The extra thread never gets a turn, so a short call need not wait for the end of a slice (benchmark
        // `tenants`).
        var pool = new VmThreadPool(threads + 1, turns);
        system.RegisterOnTermination(pool.Dispose);
        Config config = ConfigurationFactory
            .ParseString($"id = \"{NodeServices.Dispatcher}\"")
            .WithFallback(system.Dispatchers.DefaultDispatcherConfig);
        system.Dispatchers.RegisterConfigurator(
            NodeServices.Dispatcher,
            new Provider(config, system.Dispatchers.Prerequisites, pool)
        );
        return turns;
    }

    protected override void ExecuteTask(IRunnable run) => _pool.Enqueue(run);

    /// <summary>
    /// Akka.NET calls this whenever the dispatcher has had no actor for a while, and may use it again afterwards.
    /// </summary>
    protected override void Shutdown() { }

    private sealed class Provider : MessageDispatcherConfigurator
    {
        private readonly VmDispatcher _dispatcher;

        public Provider(Config config, IDispatcherPrerequisites prerequisites, VmThreadPool pool)
            : base(config, prerequisites) => _dispatcher = new VmDispatcher(this, pool);

        public override MessageDispatcher Dispatcher() => _dispatcher;
    }
}
