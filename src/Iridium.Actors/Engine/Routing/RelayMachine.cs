using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Routing;

/// <summary>The world of a <see cref="RelayMachine"/>. No method blocks or calls the machine back.</summary>
internal interface IRelayHost
{
    /// <summary>Whether there is a node that this one reaches only through the store.</summary>
    bool HasPeers { get; }

    /// <summary>A monotonic clock.</summary>
    long Milliseconds { get; }

    /// <summary>
    /// Delivers and deletes a page of this node's messages, and calls <see cref="RelayMachine.OnPolled"/> even if that
    /// fails.
    /// </summary>
    void Poll();

    /// <summary>Calls <see cref="RelayMachine.OnPollDue"/> after a delay. It replaces the last one.</summary>
    void SchedulePoll(TimeSpan delay);
}

/// <summary>
/// Decides when a node looks for the messages that others have left in the store, and how much it may have waiting to
/// be written. It has no I/O, clock or threads.
/// </summary>
/// <remarks>
/// It polls, because PostgreSQL's <c>LISTEN</c> does not work through PgBouncer in transaction mode. A node without
/// relayed peers does not poll at all.
/// </remarks>
internal sealed class RelayMachine(IRelayHost host)
{
    /// <summary>The pause after a message, when another is likely. Each empty poll doubles it.</summary>
    public static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(10);

    /// <summary>An idle node reads ten times a second, and a first message waits for half of this on average.</summary>
    public static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A tenant's further messages are dropped while this much waits to be written. Their senders repeat them, so a
    /// slow store would otherwise fill the node's memory with copies.
    /// </summary>
    public const int MaxUnwrittenBytes = 8 << 20;

    /// <summary>The pieces of a message are dropped after this long without another. It is repeated.</summary>
    public const int MaxGapMilliseconds = 10_000;

    private readonly Dictionary<string, long> _unwrittenBytes = [];

    /// <summary>The first pieces of the message that each node is sending for each tenant.</summary>
    private readonly Dictionary<(long Sender, string Party), (List<MessagePiece> Pieces, long At)> _incomplete = [];
    private TimeSpan _pause = MinPause;
    private bool _isPolling;

    /// <summary>Call it also when the peers have changed.</summary>
    public void OnPollDue()
    {
        foreach (var (key, (_, at)) in _incomplete)
        {
            if (!host.HasPeers || host.Milliseconds - at > MaxGapMilliseconds)
                _incomplete.Remove(key);
        }
        if (_isPolling || !host.HasPeers)
            return;
        _isPolling = true;
        host.Poll();
    }

    public void OnPolled(bool hasMessages)
    {
        Invariant.Require(_isPolling, "Messages are read on request.");
        _isPolling = false;
        if (hasMessages)
        {
            _pause = MinPause;
            OnPollDue();
            return;
        }
        host.SchedulePoll(_pause);
        _pause = 2 * _pause < MaxPause ? 2 * _pause : MaxPause;
    }

    /// <summary>Returns the message that a piece completes; otherwise null.</summary>
    /// <remarks>A message that has lost a piece is lost. A piece is repeated if its deletion has failed.</remarks>
    public byte[]? OnPiece(MessagePiece piece)
    {
        (long, string) key = (piece.Sender, piece.Party);
        if ((piece.Start == 0 ? [] : _incomplete.GetValueOrDefault(key).Pieces) is not { } pieces)
            return null;
        if (pieces is [.., var last] && (piece.Message, piece.Start) != (last.Message, last.Start + last.Data.Length))
            return null;
        pieces.Add(piece);
        _incomplete[key] = (pieces, host.Milliseconds);
        if (piece.Start + piece.Data.Length < piece.Total)
            return null;
        _incomplete.Remove(key);
        byte[] whole = new byte[piece.Total];
        pieces.ForEach(one => one.Data.CopyTo(whole, one.Start));
        return whole;
    }

    /// <summary>Returns whether a tenant's next message may be written.</summary>
    public bool HasRoom(string tenant) => _unwrittenBytes.GetValueOrDefault(tenant) < MaxUnwrittenBytes;

    public void OnWriting(string tenant, int bytes) =>
        _unwrittenBytes[tenant] = _unwrittenBytes.GetValueOrDefault(tenant) + bytes;

    /// <summary>A write has ended, or has failed.</summary>
    public void OnWritten(string tenant, int bytes)
    {
        _unwrittenBytes[tenant] -= bytes;
        if (_unwrittenBytes[tenant] == 0)
            _unwrittenBytes.Remove(tenant);
        // Putting off a poll that is near would starve the reader while writes keep ending.
        if (_pause > 2 * MinPause && !_isPolling)
            host.SchedulePoll(MinPause);
        _pause = MinPause;
    }
}
