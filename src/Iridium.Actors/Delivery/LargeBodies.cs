using System.Runtime.CompilerServices;
using Akka.Actor;
using Iridium.Actors.Cluster;
using Iridium.Actors.Protocol;

namespace Iridium.Actors.Delivery;

/// <summary>
/// Transfers messages that exceed Akka.Remote's frame. The sender keeps the bytes for a while and the recipient fetches
/// them in pieces, so heartbeats are never stuck behind them and no store is needed. An offer that is lost is made
/// again when the request is repeated.
/// </summary>
internal sealed class LargeBodies(ExtendedActorSystem system)
{
    public const string ActorName = "large-bodies";

    /// <summary>Leaves room for the envelope in the default frame of 128,000 bytes.</summary>
    public const int MaxInlineBytes = 100_000;

    private const int MaxOfferedBytes = 64 << 20;

    private const int MaxLength = 300 << 20;

    private const int PiecesInFlight = 8;

    private static readonly TimeSpan OfferLifetime = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan PieceTimeout = TimeSpan.FromSeconds(5);

    private static readonly ConditionalWeakTable<ActorSystem, LargeBodies> Instances = [];

    private readonly OrderedDictionary<Guid, (byte[] Bytes, long Expires)> _offers = [];
    private long _bytes;

    public static LargeBodies Of(ActorSystem system) =>
        Instances.GetValue(system, static key => new LargeBodies((ExtendedActorSystem)key));

    public LargeBody Offer(byte[] message)
    {
        var id = Guid.NewGuid();
        lock (_offers)
        {
            _bytes += message.Length;
            Expire();
            _offers.Add(id, (message, Environment.TickCount64 + (long)OfferLifetime.TotalMilliseconds));
        }
        return new LargeBody(system.Provider.DefaultAddress.ToString(), id, message.Length);
    }

    public Piece Read(FetchPiece fetch)
    {
        lock (_offers)
        {
            if (
                !_offers.TryGetValue(fetch.Id, out (byte[] Bytes, long) offer)
                || (uint)fetch.Offset >= offer.Bytes.Length
            )
                return new Piece([]);
            int end = Math.Min(offer.Bytes.Length, fetch.Offset + MaxInlineBytes);
            if (end == offer.Bytes.Length)
                Remove(fetch.Id);
            return new Piece(offer.Bytes[fetch.Offset..end]);
        }
    }

    public void Expire()
    {
        lock (_offers)
        {
            while (_offers.Count > 0)
            {
                var oldest = _offers.GetAt(0);
                bool mustGo = _bytes > MaxOfferedBytes || oldest.Value.Expires < Environment.TickCount64;
                if (!mustGo)
                    break;
                Remove(oldest.Key);
            }
        }
    }

    /// <returns>The original message; null if it could not be fetched.</returns>
    public async Task<T?> FetchAsync<T>(LargeBody body)
        where T : class
    {
        if (body.Length is <= 0 or > MaxLength || !Address.TryParse(body.Source, out Address? address))
            return null;
        try
        {
            ActorSelection source = system.ActorSelection(Membership.GuardianAt(address) / ActorName);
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

    private void Remove(Guid id)
    {
        if (_offers.Remove(id, out (byte[] Bytes, long) offer))
            _bytes -= offer.Bytes.Length;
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
