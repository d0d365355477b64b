using System.Diagnostics;

namespace Iridium.Dashboard.Web;

/// <summary>
/// Keeps the histories that were used last, so that a step need not load and replay one again. Every address names its
/// position, so any node can serve any request, with or without this cache.
/// </summary>
internal sealed class HistoryCache
{
    /// <summary>Kept small, because each entry holds a program's history in memory.</summary>
    private const int MaxEntries = 8;

    /// <summary>Frees the memory of all histories when nobody is using them.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Bounds how stale a history can be when the program's description shows no change.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);

    private readonly List<Entry> _entries = [];
    private ITimer? _expiry;

    private sealed record Entry(ProgramDescription Program, IProgramHistory History)
    {
        private readonly long _loadedAt = Stopwatch.GetTimestamp();

        /// <summary>
        /// A move or a restore uses no fuel, so even a history that has reached the program's fuel is trusted only
        /// briefly.
        /// </summary>
        public bool IsCurrent(ProgramDescription program) =>
            (Program.Version, Program.Node) == (program.Version, program.Node)
            && History.End >= program.Fuel
            && Stopwatch.GetElapsedTime(_loadedAt) < MaxAge;
    }

    /// <summary>
    /// Lends a history to a function, on a pool thread. A history is not thread-safe, so it leaves the cache meanwhile.
    /// </summary>
    /// <param name="position">The position that is needed; null for the program's latest state.</param>
    public async Task<T> UseAsync<T>(
        IridiumClient client,
        ProgramDescription program,
        long? position,
        Func<IProgramHistory, T> use,
        CancellationToken cancellationToken
    )
    {
        Entry? entry;
        lock (_entries)
        {
            entry = _entries.Find(one =>
                one.Program.Id == program.Id
                && one.Program.CreatedAt == program.CreatedAt
                && (position < one.History.End || one.IsCurrent(program))
            );
            if (entry is not null)
                _entries.Remove(entry);
        }
        entry ??= new Entry(program, await client.GetProgram(program.Id).OpenHistoryAsync(cancellationToken));
        T result = await Task.Run(() => use(entry.History), cancellationToken);
        lock (_entries)
        {
            _entries.RemoveAll(other => other.Program.Id == program.Id);
            if (_entries.Count == MaxEntries)
                _entries.RemoveAt(0);
            _entries.Add(entry);
            _expiry ??= TimeProvider.System.CreateTimer(_ => Clear(), null, IdleTimeout, Timeout.InfiniteTimeSpan);
            _expiry.Change(IdleTimeout, Timeout.InfiniteTimeSpan);
        }
        return result;
    }

    /// <summary>Drops a program's history after a change that the next page must show.</summary>
    public void Invalidate(ProgramId program)
    {
        lock (_entries)
            _entries.RemoveAll(entry => entry.Program.Id == program);
    }

    private void Clear()
    {
        lock (_entries)
            _entries.Clear();
    }
}
