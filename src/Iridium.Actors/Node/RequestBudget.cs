using Iridium.Actors.Diagnostics;

namespace Iridium.Actors.Node;

/// <summary>
/// Divides what a node has for requests among the tenants' accounts: places, memory and time. It is thread-safe.
/// </summary>
/// <remarks>
/// The last quarter of the places and of the memory is only for tenants that use little, so that even several greedy
/// tenants leave room for the others.
/// </remarks>
internal sealed class RequestBudget(TimeProvider time)
{
    /// <summary>A tenant uses little while it has no more than one in this many of the places or bytes.</summary>
    private const int SmallFraction = 64;

    /// <summary>How long after its latest request a tenant still counts as present.</summary>
    private static readonly TimeSpan Presence = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private int _inFlight;
    private long _bytes;
    private int _paused;
    private string? _latestTenant;
    private long _sharedUntil = long.MinValue;

    /// <summary>The account of operators, who must be able to suspend a tenant whose own account is full.</summary>
    public RequestAccount Operators { get; } = new("", time);

    public TimeProvider Time => time;

    /// <summary>Whether several tenants are present, so that each keeps to its share of the node's time.</summary>
    public bool IsShared => time.GetTimestamp() < Volatile.Read(ref _sharedUntil);

    /// <summary>Notes that a client has called, so that other tenants keep to their shares for a while.</summary>
    public void NotePresence(string tenant)
    {
        if (_latestTenant == tenant)
            return;
        if (Interlocked.Exchange(ref _latestTenant, tenant) is not null)
            Volatile.Write(ref _sharedUntil, time.GetTimestamp() + Presence.Seconds * time.TimestampFrequency);
    }

    /// <summary>Takes a place for a request.</summary>
    public bool TryEnter(RequestAccount account, int maxOwn, int maxTotal)
    {
        if (account != Operators)
            NotePresence(account.Tenant);
        lock (_lock)
        {
            if (account.InFlight >= maxOwn || _inFlight >= RoomFor(account.InFlight, maxTotal))
                return false;
            account.InFlight++;
            _inFlight++;
            return true;
        }
    }

    public void Leave(RequestAccount account)
    {
        lock (_lock)
        {
            account.InFlight--;
            _inFlight--;
        }
    }

    /// <summary>Changes the memory of one request. Shrinking always succeeds.</summary>
    /// <remarks>
    /// A tenant can start large requests up to three eighths of the limit. Those may grow to a half, so that some
    /// complete however many arrive.
    /// </remarks>
    public bool TryResize(RequestAccount account, long held, long wanted, long limit)
    {
        long change = wanted - held;
        lock (_lock)
        {
            long own = account.Bytes + change;
            long share = held == 0 && account.Bytes > 0 ? limit / 8 * 3 : limit / 2;
            if (change > 0 && (own > share || _bytes + change > RoomFor(own, limit)))
                return false;
            account.Bytes = own;
            account.IsFull &= change > 0;
            _bytes += change;
        }
        Telemetry.RecordBufferedBytes(account.Tenant, change);
        return true;
    }

    public void NoteFull(RequestAccount account)
    {
        lock (_lock)
            account.IsFull = account.Bytes > 0;
    }

    /// <summary>
    /// The tenants that wait for their turns divide one share, so that ten of them take no more than one.
    /// </summary>
    public void Spend(RequestAccount account, TimeSpan used)
    {
        int rivals = account.Queue.CurrentCount == 0 ? Math.Max(1, _paused) : 1;
        account.Time.Spend(used.TotalSeconds * rivals);
    }

    /// <summary>Completes at once, unless the tenant has used more than its share of the node's time.</summary>
    public Task TakeTurnAsync(RequestAccount account, CancellationToken cancellationToken) =>
        account.HasTurn ? Task.CompletedTask : QueueAsync(account, cancellationToken);

    /// <summary>Waits for the tenant's debt to be paid off. A tenant that is alone loses no time.</summary>
    public Task PayAsync(RequestAccount account, CancellationToken cancellationToken)
    {
        // A tenant whose requests all wait sends no new one, and would leave the other looking as if it were alone.
        if (account != Operators)
            NotePresence(account.Tenant);
        return Task.Delay(IsShared ? account.Time.Delay : TimeSpan.Zero, time, cancellationToken);
    }

    private static long RoomFor(long own, long limit) => own <= limit / SmallFraction ? limit : limit - limit / 4;

    private async Task QueueAsync(RequestAccount account, CancellationToken cancellationToken)
    {
        await account.Queue.WaitAsync(cancellationToken).ConfigureAwait(false);
        Interlocked.Increment(ref _paused);
        try
        {
            await PayAsync(account, cancellationToken).ConfigureAwait(false);
            // Even a tenant that is alone has only one request in the thread pool's queue, where the first request of
            // another tenant would otherwise wait behind hundreds.
            await Task.Yield();
        }
        finally
        {
            Interlocked.Decrement(ref _paused);
            account.Queue.Release();
        }
    }
}
