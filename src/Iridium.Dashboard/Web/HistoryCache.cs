using System.Diagnostics;
using Iridium.Runtime.Debugger;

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

    private readonly Lock _gate = new();
    private FairCache<Entry> _entries = NewCache();
    private ITimer? _expiry;

    private sealed record Entry(ProgramDescription Program, HistoryHandle History)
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
        Func<HistoryHandle, T> use,
        CancellationToken cancellationToken
    )
    {
        Entry? entry = Take(program, position);
        entry ??= new Entry(program, await client.GetProgram(program.Id).OpenHistoryAsync(cancellationToken));
        T result = await Task.Run(() => use(entry.History), cancellationToken);
        lock (_gate)
        {
            _entries.Set(program.Id.Tenant, KeyOf(program.Id), entry);
            _expiry ??= TimeProvider.System.CreateTimer(_ => Clear(), null, IdleTimeout, Timeout.InfiniteTimeSpan);
            _expiry.Change(IdleTimeout, Timeout.InfiniteTimeSpan);
        }
        return result;
    }

    /// <summary>Drops a program's history after a change that the next page must show.</summary>
    public void Invalidate(ProgramId program)
    {
        lock (_gate)
            _entries.Remove(KeyOf(program));
    }

    private static FairCache<Entry> NewCache() => new(MaxEntries, sizeOf: _ => 1);

    private static string KeyOf(ProgramId program) => $"{program.Tenant}/{program.Node}/{program.Name}";

    private Entry? Take(ProgramDescription program, long? position)
    {
        lock (_gate)
        {
            if (_entries.Find(KeyOf(program.Id)) is not { } entry || entry.Program.CreatedAt != program.CreatedAt)
                return null;
            if (!(position < entry.History.End || entry.IsCurrent(program)))
                return null;
            _entries.Remove(KeyOf(program.Id));
            return entry;
        }
    }

    private void Clear()
    {
        lock (_gate)
            _entries = NewCache();
    }
}
