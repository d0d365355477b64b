using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Iridium.Actors.Engine.Membership;

/// <summary>
/// Downs the members that the <see cref="MembershipMachine"/> names, and decides nothing itself.
/// <c>akka.cluster.downing-provider-class</c> selects it.
/// </summary>
internal sealed class StoreDowningProvider : IDowningProvider
{
    /// <remarks>Akka.Cluster creates a provider with these arguments.</remarks>
    public StoreDowningProvider(ActorSystem system, Akka.Cluster.Cluster cluster) =>
        DowningActorProps = Props.Create(() => new DowningActor(cluster));

    /// <summary>Published on the event stream, again and again until the member has gone.</summary>
    public sealed record Down(MemberId Member);

    /// <summary>
    /// How long the application's own singletons and shards wait after a removal. A removed node reads of it within a
    /// second, and then needs time to stop them. Programs do not wait for this.
    /// </summary>
    public TimeSpan DownRemovalMargin => TimeSpan.FromSeconds(5);

    public Props DowningActorProps { get; }

    public static bool IsSelected(ActorSystem system) =>
        Akka.Cluster.Cluster.Get(system).DowningProvider is StoreDowningProvider;

    private sealed class DowningActor : ReceiveActor
    {
        public DowningActor(Akka.Cluster.Cluster cluster)
        {
            // Akka.Cluster downs by address, and a restarted node can already have that of the removed one.
            Receive<Down>(down =>
            {
                if (
                    cluster.State.Members.FirstOrDefault(one => MemberId.Of(one.UniqueAddress) == down.Member) is
                    { } member
                )
                    cluster.Down(member.Address);
            });
        }

        protected override void PreStart() => Context.System.EventStream.Subscribe<Down>(Self);
    }
}
