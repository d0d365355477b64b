using Akka.Actor;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors;

/// <summary>A node within this process, without cluster and store, for a script that runs by itself and starts
/// programs.</summary>
internal sealed class LocalPrograms : IDisposable
{
    private readonly ActorSystem _system;
    private readonly Activity _activity;

    /// <param name="fuel">Instructions that the programs may take together.</param>
    /// <param name="print">Gets what they print, on their threads.</param>
    public LocalPrograms(ProgramFile script, Vm.Isa.Limits limits, long fuel, Action<string> print)
    {
        var options = new IridiumOptions { Alias = "local", Activity = _activity = new Activity(fuel) };
        (options.Vm.MaxHeapBytes, options.Vm.Output.Rate) = (limits.HeapBytes, int.MaxValue);
        options.MaxPrograms = options.MaxProgramsInGroup;
        _system = ActorSystem.Create("iridium", $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, coordinated-shutdown.run-by-clr-shutdown-hook = off }
            {{IridiumHostingExtensions.Hocon(options)}}
            """);
        IActorRef node = _system.ActorOf(NodeActor.Props(options), NodeActor.Name);
        var printer = new Printer(((ExtendedActorSystem)_system).Provider, print);
        Programs = new OtherPrograms(
            _system, node, script, printer, name: null) { Prefix = "main", Activity = _activity };
    }

    public IPrograms Programs { get; }

    /// <inheritdoc cref="Activity.Exhausted"/>
    public CancellationToken Exhausted => _activity.Exhausted;

    /// <summary>Waits until no call is under way.</summary>
    /// <returns>The calls that were sent for later.</returns>
    public IEnumerable<string> Finish(CancellationToken cancelled) =>
        _activity.Quiet().WaitAsync(cancelled).GetAwaiter().GetResult().OrderBy(timer => timer.Due)
            .Select(timer => $"{timer.Function}() of {timer.Program}");

    public void Dispose() => _system.Dispose();

    /// <summary>Has no mailbox: what a call prints is out before its caller goes on.</summary>
    private sealed class Printer(IActorRefProvider provider, Action<string> print) : MinimalActorRef
    {
        public override ActorPath Path { get; } = provider.TempPath();

        public override IActorRefProvider Provider => provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is VmMessages.Printed printed) print(printed.Text);
        }
    }
}
