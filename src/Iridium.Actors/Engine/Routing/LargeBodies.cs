using System.Runtime.CompilerServices;
using Akka.Actor;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// Transfers messages that exceed Akka.Remote's frame. The sender keeps the bytes for a while and the recipient fetches
/// them in pieces, so heartbeats are never stuck behind them and no store is needed. An offer that is lost is made
/// again when the request is repeated. A tenant whose offers are not fetched displaces only its own.
/// </summary>
internal sealed class LargeBodies(ExtendedActorSystem system)
{
    public const string ActorName = "large-bodies";

    /// <summary>Leaves room for the envelope in the default frame of 128,000 bytes.</summary>
    public const int MaxInlineBytes = 100_000;

    /// <summary>Limits the memory that offers hold. An evicted offer is made again on the next attempt.</summary>
    private const int MaxOfferedBytes = 64 << 20;

    /// <summary>Bounds what a peer can make a node allocate. It must exceed the largest payload, 256 MiB.</summary>
    private const int MaxLength = 300 << 20;

    /// <summary>Overlaps round trips, but bounds the data that a heartbeat can be queued behind.</summary>
    private const int PiecesInFlight = 8;

    /// <summary>Frees the bytes of an offer that is no longer fetched, such as when its recipient is lost.</summary>
    private static readonly TimeSpan OfferLifetime = TimeSpan.FromSeconds(30);

    /// <summary>Ends a transfer whose piece is lost, so that a repeated request can start over.</summary>
    private static readonly TimeSpan PieceTimeout = TimeSpan.FromSeconds(5);

    private static readonly ConditionalWeakTable<ActorSystem, LargeBodies> Instances = [];

    private readonly FairCache<byte[]> _offers = new(MaxOfferedBytes, bytes => bytes.Length)
    {
        MaxIdle = OfferLifetime,
    };

    public static LargeBodies Of(ActorSystem system) =>
        Instances.GetValue(system, static key => new LargeBodies((ExtendedActorSystem)key));

    public LargeBody Offer(string tenant, byte[] message)
    {
        var id = Guid.NewGuid();
        _offers.Set(tenant, id.ToString(), message);
        return new LargeBody(system.Provider.DefaultAddress.ToString(), id, message.Length);
    }

    public Piece Read(FetchPiece fetch)
    {
        string key = fetch.Id.ToString();
        if (_offers.Find(key) is not { } offer || (uint)fetch.Offset >= offer.Length)
            return new Piece([]);
        int end = Math.Min(offer.Length, fetch.Offset + MaxInlineBytes);
        if (end == offer.Length)
            _offers.Remove(key);
        return new Piece(offer[fetch.Offset..end]);
    }

    public void Expire() => _offers.DropIdle();

    /// <returns>The original message; null if it could not be fetched.</returns>
    public async Task<T?> FetchAsync<T>(LargeBody body)
        where T : class
    {
        if (body.Length is <= 0 or > MaxLength || !Address.TryParse(body.Source, out Address? address))
            return null;
        try
        {
            ActorSelection source = system.ActorSelection(ClusterMembership.GuardianAt(address) / ActorName);
            byte[] bytes = GC.AllocateUninitializedArray<byte>(body.Length);
            for (int offset = 0; offset < bytes.Length; )
            {
                var requests = new List<Task<Piece>>();
                for (int next = offset; next < bytes.Length && requests.Count < PiecesInFlight; next += MaxInlineBytes)
                    requests.Add(source.Ask<Piece>(new FetchPiece(body.Id, next), PieceTimeout));
                foreach (Piece piece in await Task.WhenAll(requests).ConfigureAwait(false))
                {
                    if (piece.Bytes.Length != Math.Min(MaxInlineBytes, bytes.Length - offset))
                        return null;
                    piece.Bytes.CopyTo(bytes, offset);
                    offset += piece.Bytes.Length;
                }
            }
            return system.Serialization.Deserialize(bytes, IridiumSerializer.Id, typeof(T)) as T;
        }
        catch (Exception)
        {
            // Whatever went wrong, a timeout, corrupt bytes or a shortage of memory, the sender's next attempt is the
            // remedy.
            return null;
        }
    }
}

/// <summary>Serves the pieces of this node's <see cref="LargeBodies"/>.</summary>
internal sealed class LargeBodyActor : ReceiveActor, IWithTimers
{
    public LargeBodyActor()
    {
        LargeBodies bodies = LargeBodies.Of(Context.System);
        Receive<FetchPiece>(fetch => Sender.Tell(bodies.Read(fetch)));
        Receive<Expire>(_ => bodies.Expire());
    }

    private sealed record Expire;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() =>
        Timers.StartPeriodicTimer(nameof(Expire), new Expire(), TimeSpan.FromSeconds(10));
}
