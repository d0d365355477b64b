namespace Iridium.Dashboard.Web;

/// <summary>
/// Runs the replays that a live page needs, and lets them continue after the request. The page shows a slow one as
/// loading, and a later refresh collects its result.
/// </summary>
internal sealed class BackgroundReads
{
    /// <summary>Bounds the finished results that stay in memory for pages that might never refresh.</summary>
    private const int MaxEntries = 64;

    /// <summary>A replay takes a core, and one tenant must not take them all.</summary>
    private const int MaxRunningPerTenant = 4;

    /// <summary>How long a request waits for a read.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// A read is cancelled and dropped if no page has asked for it for this long. An open page asks at least twice as
    /// often.
    /// </summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private readonly List<Entry> _entries = [];

    private sealed class Entry((ProgramId Program, DateTimeOffset CreatedAt, string Part) key) : IDisposable
    {
        public (ProgramId Program, DateTimeOffset CreatedAt, string Part) Key => key;

        public CancellationTokenSource Idle { get; } = new();

        public Task? Latest { get; set; }

        /// <summary>The completed read before the latest.</summary>
        public Task? Previous { get; set; }

        public bool IsRunning => Latest is { IsCompleted: false };

        public void Dispose() => Idle.Dispose();
    }

    /// <summary>Starts a read unless the same one is running, and waits briefly for it.</summary>
    /// <param name="part">Names the read among those of the program.</param>
    /// <param name="read">Must not use the request, which it can outlive.</param>
    /// <returns>Its result; otherwise that of the previous read, or null if there is none.</returns>
    public async Task<T?> ReadAsync<T>(ProgramDescription program, string part, Func<CancellationToken, Task<T>> read)
        where T : class
    {
        Task? latest,
            previous;
        lock (_entries)
        {
            Entry entry = Touch((program.Id, program.CreatedAt, part));
            int running = _entries.Count(other => other.IsRunning && other.Key.Program.Tenant == program.Id.Tenant);
            if (!entry.IsRunning && running < MaxRunningPerTenant)
            {
                CancellationToken idle = entry.Idle.Token;
                entry.Previous = entry.Latest;
                entry.Latest = Task.Run(() => read(idle), CancellationToken.None);
            }
            latest = entry.Latest;
            previous = entry.Previous;
        }
        if (latest is not null)
            await latest.WaitAsync(Patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (latest is { IsCompleted: true } ? latest : previous) is Task<T> { IsCanceled: false } completed
            ? await completed
            : null;
    }

    private Entry Touch((ProgramId, DateTimeOffset, string) key)
    {
        Entry? entry = _entries.Find(one => one.Key == key && !one.Idle.IsCancellationRequested);
        if (entry is not null)
            _entries.Remove(entry);
        foreach (Entry unused in _entries.FindAll(one => !one.IsRunning))
        {
            if (!unused.Idle.IsCancellationRequested && _entries.Count < MaxEntries)
                continue;
            _entries.Remove(unused);
            unused.Dispose();
        }
        _entries.Add(entry ??= new Entry(key));
        entry.Idle.CancelAfter(IdleTimeout);
        return entry;
    }
}
