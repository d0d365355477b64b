using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// Divides what a node has for requests and background work among the tenants' accounts: places, memory and time. It
/// is thread-safe.
/// </summary>
/// <remarks>
/// The last quarter of the places and of the memory is only for tenants that use little, so that even several greedy
/// tenants leave room for the others.
/// </remarks>
internal sealed class RequestBudget(NodeEnvironment environment)
{
    /// <summary>A tenant uses little while it has no more than one in this many of the places or bytes.</summary>
    private const int SmallFraction = 64;

    private readonly Lock _lock = new();
    private int _inFlight;
    private long _bytes;

    /// <summary>The account of operators, who must be able to suspend a tenant whose own account is full.</summary>
    public RequestAccount Operators { get; } = new("");

    /// <summary>The account of all who have no identity, or whose tenant is not known yet.</summary>
    public RequestAccount Anonymous { get; } = new("");

    public RequestPermits Permits { get; } = new(environment.Time, environment.Cores);

    /// <inheritdoc cref="NodeEnvironment.MeasuresCpu"/>
    public bool MeasuresCpu => environment.MeasuresCpu;

    /// <summary>Runs work outside any request with a permit of its tenant, and charges it like a request.</summary>
    /// <remarks>It waits as long as it takes, so the caller must bound how much of a tenant's work it starts.</remarks>
    /// <param name="unmetered">The CPU time that the work causes in actors, where no meter follows it.</param>
    public async Task<T> RunInBackgroundAsync<T>(
        RequestAccount account,
        Func<Task<T>> work,
        TimeSpan unmetered = default,
        CancellationToken cancellationToken = default
    )
    {
        using var ticket = new RequestTicket(this, account, maxBytes: 0) { IsBackground = true };
        Permits.NotePresence(account.Background);
        await ticket.TakePermitAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        account.Background.Spend(unmetered);
        ticket.Measure();
        return await work().ConfigureAwait(false);
    }

    /// <summary>Takes a place for a request.</summary>
    public bool TryEnter(RequestAccount account, int maxOwn, int maxTotal)
    {
        if (account != Operators && account != Anonymous)
            Permits.NotePresence(account.Party);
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

    private static long RoomFor(long own, long limit) => own <= limit / SmallFraction ? limit : limit - limit / 4;
}
