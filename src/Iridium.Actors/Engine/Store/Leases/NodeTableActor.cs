using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Iridium.Actors.Engine.Membership;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Acts on what the table of nodes says about the others. It passes each message to its <see cref="MembershipMachine"/>
/// and its <see cref="StoreJoinMachine"/>, which make all decisions, and performs the effects that they ask for.
/// </summary>
/// <remarks>It is not part of the <see cref="StoreActor"/>, so that a slow decision never delays a renewal.</remarks>
internal sealed class NodeTableActor : ReceiveActor, IWithTimers, IMembershipHost, IStoreJoinHost
{
    private readonly StoreActor.Parts _parts;
    private readonly MembershipMachine _machine;
    private readonly StoreJoinMachine? _joiner;

    public NodeTableActor(StoreActor.Parts parts)
    {
        _parts = parts;
        LeaseOptions options = parts.Options;
        _machine = new MembershipMachine(options.Timing, options.IsDowningProvider, this, options.Logger);
        _joiner = options.Formation == Formation.ThroughStore ? new StoreJoinMachine(this, options.Logger) : null;
        Receive<TableRead>(OnTableRead);
        Receive<Tick>(_ => _machine.OnTick());
        Receive<DisassociatedEvent>(ended => _machine.OnDisconnected($"{ended.RemoteAddress}"));
        Receive<AssociationErrorEvent>(failed => _machine.OnDisconnected($"{failed.RemoteAddress}"));
        Receive<ThisActorSystemQuarantinedEvent>(_ => _machine.OnQuarantined());
        Receive<Probed>(probed => _machine.OnProbed(probed.Ports));
        Receive<Applied>(OnApplied);
        Receive<Pinged>(pinged => _joiner!.OnPinged(pinged.Nodes, pinged.Silent));
        Receive<JoinEnded>(ended => _joiner!.OnJoinEnded(ended.Problem));
    }

    /// <param name="Elapsed">The time since the previous reading; zero if the store was out meanwhile.</param>
    public sealed record TableRead(IReadOnlyList<NodeRecord> Table, TimeSpan Elapsed);

    private sealed record Tick;

    private sealed record Probed(Dictionary<long, PortStatus> Ports);

    private sealed record Applied(IReadOnlyList<Verdict> Verdicts, bool HasSucceeded);

    private sealed record Pinged(NodeRecord[] Nodes, NodeRecord? Silent);

    private sealed record JoinEnded(string? Problem);

    public ITimerScheduler Timers { get; set; } = null!;

    public TimeSpan Now => _parts.Clock.Environment.Elapsed;

    public ClusterView View => _parts.Membership.View;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<DisassociatedEvent>(Self);
        Context.System.EventStream.Subscribe<AssociationErrorEvent>(Self);
        Context.System.EventStream.Subscribe<ThisActorSystemQuarantinedEvent>(Self);
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), MembershipMachine.TickInterval);
    }

    private void OnTableRead(TableRead read)
    {
        _machine.OnTableRead(read.Table, read.Elapsed);
        _joiner?.OnTableRead(read.Table);
    }

    private void OnApplied(Applied applied)
    {
        _machine.OnApplied(applied.Verdicts);
        // Without a verdict, another node has probably decided first, and the table shows that too.
        if (applied.HasSucceeded)
            Context.Parent.Tell(new StoreActor.RunRound(LeaseRound.Refresh));
    }

    void IMembershipHost.Probe(NodeRecord[] nodes, TimeSpan delay)
    {
        ProbeAsync(_parts).PipeTo(Self, failure: _ => new Probed([]));

        async Task<Probed> ProbeAsync(StoreActor.Parts parts)
        {
            await Task.Delay(delay, parts.Clock.Environment.Time).ConfigureAwait(false);
            PortStatus[] ports = await Task.WhenAll(
                    nodes.Select(node => parts.Network.ProbeAsync(node.Member.Endpoint!))
                )
                .ConfigureAwait(false);
            return new Probed(nodes.Select(node => node.Id).Zip(ports).ToDictionary());
        }
    }

    void IMembershipHost.Apply(MembershipPolicy policy) =>
        _parts
            .Store.Leases.ApplyAsync(policy.Decide)
            .PipeTo(Self, success: verdicts => new Applied(verdicts, true), failure: _ => new Applied([], false));

    void IMembershipHost.Down(MemberId member) => _parts.Network.Down(member);

    void IStoreJoinHost.Ping(NodeRecord[] nodes, TimeSpan timeout) =>
        Task.WhenAll(nodes.Select(node => _parts.Network.PingAsync(node.Member.Endpoint!, timeout)))
            .PipeTo(
                Self,
                success: replies => new Pinged(nodes, nodes.Where((_, index) => !replies[index]).FirstOrDefault()),
                failure: _ => new Pinged(nodes, nodes[0])
            );

    void IStoreJoinHost.Join(NodeRecord node, TimeSpan timeout) =>
        _parts
            .Network.JoinAsync(node.Member.Endpoint!, timeout)
            .PipeTo(
                Self,
                success: () => new JoinEnded(null),
                failure: cause => new JoinEnded(
                    $"Joining {node.Alias} at {node.Member.Address} failed. {cause.GetBaseException().Message}"
                )
            );

    void IStoreJoinHost.Report(string? problem) => _parts.Membership.JoinProblem = problem;
}
