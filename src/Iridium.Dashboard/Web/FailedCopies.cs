using System.Diagnostics;
using System.Security.Cryptography;
using Iridium.Actors.Features.Backtests;
using Iridium.Runtime.Debugger;

namespace Iridium.Dashboard.Web;

/// <summary>
/// Keeps the journals of copies that have failed in recent backtests. A draft is not stored and does not fit into an
/// address, so the debugger finds it here.
/// </summary>
internal sealed class FailedCopies
{
    /// <summary>A dozen backtests that each have ten journals of the largest size.</summary>
    private const int MaxBytes = 32 << 20;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(30);

    /// <remarks>A backtest is one entry, so that its links cannot displace each other if its draft is large.</remarks>
    private readonly FairCache<Entry> _backtests = new(MaxBytes, entry => entry.Bytes) { MaxIdle = Lifetime };

    /// <param name="Copies">One for each failure of the backtest; null for a failure without a journal.</param>
    private sealed record Entry(string Tenant, FailedCopy?[] Copies)
    {
        private readonly long _keptAt = Stopwatch.GetTimestamp();

        public bool IsExpired => Stopwatch.GetElapsedTime(_keptAt) > Lifetime;

        public long Bytes => Copies.Max(copy => copy?.CodeBytes ?? 0) + Copies.Sum(copy => copy?.OwnBytes ?? 0);
    }

    /// <returns>For each failure, the key for the debugger's address; null if it has no journal.</returns>
    public string?[] Keep(string tenant, Backtest backtest)
    {
        FailedCopy?[] copies = [.. backtest.Failures.Select(failure => (FailedCopy?)failure.History)];
        string key = RandomNumberGenerator.GetHexString(32, lowercase: true);
        if (Array.Exists(copies, copy => copy is not null))
            _backtests.Set(tenant, key, new Entry(tenant, copies));
        return [.. copies.Select((copy, index) => copy is null ? null : $"{key}-{index}")];
    }

    /// <summary>Lends the history of the copy that a request names to a function, on a pool thread.</summary>
    public async Task<T> UseAsync<T>(Visit visit, Func<HistoryHandle, T> use)
    {
        FailedCopy copy = Find(visit.Caller.Tenant, visit.Text("copy") ?? "")
            ?? throw Visit.NotFound("This server does not have that draft's run. Show the plan or choose Run again.");
        HistoryHandle history = await visit.Client.OpenHistoryAsync(copy, visit.Cancellation)
            ?? throw Visit.NotFound("The data of that run has been removed. Show the plan or choose Run again.");
        return await Task.Run(() => use(history), visit.Cancellation);
    }

    private FailedCopy? Find(string tenant, string key)
    {
        if (key.Split('-') is not [var backtest, var number] || !int.TryParse(number, out int index))
            return null;
        Entry? entry = _backtests.Find(backtest);
        return entry is { IsExpired: false } && entry.Tenant == tenant ? entry.Copies.ElementAtOrDefault(index) : null;
    }
}
