using Iridium.Actors.Protocol;

namespace Iridium.Actors.Node;

/// <summary>The cells of the latest requests that this node has served, by request. It is thread-safe.</summary>
/// <remarks>
/// An entry outlasts its wait, because a client can drop its connection before it cancels. Entries are not durable: a
/// request ends with its node, so its client has nothing left to cancel.
/// </remarks>
internal sealed class CellRequests(TimeProvider time)
{
    /// <summary>A nominal size, which turns the cache's budget of bytes into a limit on entries.</summary>
    private const int EntryBytes = 1000;

    /// <summary>How far a cancellation may overtake its request. Later, the id is taken for that of another.</summary>
    private static readonly TimeSpan MaxLead = TimeSpan.FromSeconds(10);

    private readonly FairCache<Entry> _entries = new(8 << 20, _ => EntryBytes);
    private readonly Lock _lock = new();

    /// <param name="Cell">Null if the request was cancelled before it arrived.</param>
    private sealed record Entry(CellOfRequest? Cell, long Timestamp);

    /// <returns>False if the request has been cancelled already.</returns>
    public bool TryTrack(string tenant, string request, CellOfRequest cell)
    {
        string key = $"{tenant}/{request}";
        lock (_lock)
        {
            bool isCancelled =
                _entries.Find(key) is { Cell: null } early && time.GetElapsedTime(early.Timestamp) < MaxLead;
            _entries.Set(tenant, key, new Entry(cell, time.GetTimestamp()));
            return !isCancelled;
        }
    }

    /// <returns>The request's cell; null if the request has not arrived here.</returns>
    public CellOfRequest? Cancel(string tenant, string request)
    {
        string key = $"{tenant}/{request}";
        lock (_lock)
        {
            CellOfRequest? cell = _entries.Find(key)?.Cell;
            _entries.Set(tenant, key, new Entry(cell, time.GetTimestamp()));
            return cell;
        }
    }
}
