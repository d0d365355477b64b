using System.Collections.Immutable;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Cluster;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Membership;

/// <summary>This node's place in its cluster: the thread-safe front of the <see cref="MembershipActor"/>.</summary>
internal sealed class ClusterMembership
{
    /// <summary>Every node has its guardian at <c>/user/iridium</c>, which is how nodes find each other.</summary>
    public const string GuardianName = "iridium";

    private readonly ActorSystem _system;
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<IActorRef> _actor = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ClusterView _view;

    /// <param name="hostFunctions">The qualified names of this node's host functions.</param>
    public ClusterMembership(ActorSystem system, NodeOptions options, ImmutableArray<string> hostFunctions)
    {
        _system = system;
        IActorRefProvider provider = ((ExtendedActorSystem)system).Provider;
        HasClustering = provider is IClusterActorRefProvider;
        Alias =
            options.Alias.Length > 0
                ? options.Alias
                : NodeAlias.FromRoles(HasClustering ? Akka.Cluster.Cluster.Get(system).SelfRoles : [])
                    ?? AliasOf(provider.DefaultAddress);
        long id = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue | 1;
        _view = new ClusterView(
            new Peer(new NodeProfile(id, Alias, hostFunctions), provider.DefaultAddress)
            {
                Uid = HasClustering ? Akka.Cluster.Cluster.Get(system).SelfUniqueAddress.Uid : 0,
            }
        );
        Props = HasClustering
            ? Props.Create(() => new MembershipActor(this, options))
            : Props.Create(() => new StandaloneMembershipActor(this));
        system.WhenTerminated.ContinueWith(_ => Events.Complete(), TaskScheduler.Default);
    }

    /// <summary>Creates the membership of a node whose views come from elsewhere than Akka.Cluster.</summary>
    /// <param name="actor">Makes the actor that calls <see cref="Attach"/> and <see cref="Update"/>.</param>
    public ClusterMembership(ActorSystem system, Peer self, Func<ClusterMembership, Props> actor)
    {
        _system = system;
        _view = new ClusterView(self);
        HasClustering = true;
        Alias = self.Profile.Alias;
        Props = actor(this);
    }

    public string Alias { get; }

    public bool HasClustering { get; }

    public ClusterView View => _view;

    /// <summary>
    /// The actor that the guardian creates as its child, and to which it forwards each
    /// <see cref="IMembershipMessage"/>.
    /// </summary>
    public Props Props { get; }

    /// <summary>Why a node that looks for its cluster has not joined it; null if no reason is known.</summary>
    public string? JoinProblem { get; set; }

    internal NodeEvents Events { get; init; } = new();

    public static ActorPath GuardianAt(Address address) => new RootActorPath(address) / "user" / GuardianName;

    /// <summary>
    /// Changes what this node advertises. <see cref="View"/> has the change on return; the other members get it at
    /// least once.
    /// </summary>
    public void UpdateProfile(Func<NodeProfile, NodeProfile> change)
    {
        lock (_lock)
        {
            Peer before = _view.Self;
            NodeProfile profile = change(before.Profile);
            if (profile == before.Profile)
                return;
            Publish(WithSelf(_view, before with { Profile = profile with { Revision = before.Profile.Revision + 1 } }));
        }
        if (HasClustering && _actor.Task.IsCompletedSuccessfully)
            _actor.Task.Result.Tell(new MembershipActor.SendHello(), ActorRefs.NoSender);
    }

    /// <summary>Sets the <see cref="ClusterView.Leases"/> and the <see cref="ClusterView.Relayed"/> nodes.</summary>
    public void SetLeases(ImmutableHashSet<long> leases, ImmutableArray<Peer> relayed)
    {
        lock (_lock)
        {
            if (!leases.SetEquals(_view.Leases) || !relayed.SequenceEqual(_view.Relayed))
                Publish(_view with { Leases = leases, Relayed = relayed });
        }
    }

    /// <summary>Forms a cluster of one, and returns when this node is its member.</summary>
    /// <exception cref="JoinFailedException">
    /// The node has no cluster endpoint, is leaving, or is joining another cluster.
    /// </exception>
    public Task<JoinResult> StartClusterAsync(CancellationToken cancellationToken = default) =>
        RequestAsync(new MembershipActor.StartCluster(), cancellationToken);

    /// <summary>Joins another node's cluster, and returns when this node is a member.</summary>
    /// <exception cref="JoinFailedException">The node did not join.</exception>
    public Task<JoinResult> JoinAsync(string host, int port, CancellationToken cancellationToken = default) =>
        RequestAsync(new MembershipActor.JoinCluster(host, port), cancellationToken);

    /// <summary>Joins the cluster of a node whose own address is known.</summary>
    /// <exception cref="JoinFailedException">The node did not join.</exception>
    public Task<JoinResult> JoinAsync(Address peer, TimeSpan timeout) =>
        RequestAsync(
            new MembershipActor.JoinCluster(peer.Host!.Trim('[', ']'), peer.Port!.Value, IsExact: true, timeout),
            CancellationToken.None
        );

    /// <summary>Sets the <see cref="StoreUnavailable"/> condition, or clears it with null.</summary>
    public void SetStoreProblem(string? reason) =>
        Events.SetCondition(reason is null ? null : new StoreUnavailable(reason));

    /// <summary>Called by the actor when it starts.</summary>
    internal void Attach(IActorRef actor) => _actor.TrySetResult(actor);

    /// <summary>Called by the actor after each change of the cluster.</summary>
    /// <param name="change">Makes the new view from the current one, which has the latest profile.</param>
    internal void Update(Func<ClusterView, ClusterView> change)
    {
        lock (_lock)
            Publish(change(_view));
    }

    private static ClusterView WithSelf(ClusterView view, Peer self) =>
        view with
        {
            Self = self,
            Nodes = [.. view.Nodes.Select(node => node.Profile.Id == self.Profile.Id ? self : node)],
        };

    private static string AliasOf(Address address)
    {
        string name = address.Host is null ? address.System : $"{address.Host}-{address.Port}";
        return string.Concat(name.TakeLast(NodeAlias.MaxLength).Select(c => NodeAlias.IsValid($"{c}") ? c : '_'));
    }

    // Under the lock, so that subscribers receive the views in order.
    private void Publish(ClusterView view)
    {
        _view = view;
        _system.EventStream.Publish(view);
    }

    private async Task<JoinResult> RequestAsync(object request, CancellationToken cancellationToken)
    {
        if (!HasClustering)
            throw new JoinFailedException(JoinFailure.NoEndpoint, Alias);
        Task<object> reply = AskAsync();
        if (await Task.WhenAny(reply, _system.WhenTerminated).ConfigureAwait(false) != reply)
            throw new JoinFailedException(JoinFailure.Leaving, Alias);
        object result = await reply.ConfigureAwait(false);
        return result is JoinActor.Failed failed
            ? throw new JoinFailedException(failed.Reason, failed.Detail)
            : (JoinResult)result;

        async Task<object> AskAsync()
        {
            IActorRef actor = await _actor.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            return await actor.Ask<object>(request, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
        }
    }
}

/// <summary>Takes the place of the <see cref="MembershipActor"/> in an actor system without clustering.</summary>
internal sealed class StandaloneMembershipActor : ReceiveActor
{
    public StandaloneMembershipActor(ClusterMembership membership) =>
        Receive<Hello>(_ => Sender.Tell(new HelloRejected(JoinFailure.NoCluster, membership.Alias)));
}
