using System.Security.Cryptography;
using BitFaster.Caching.Lru;

namespace Iridium.Dashboard.Web;

/// <summary>
/// Keeps the journals of copies that have failed in recent backtests. A draft is not stored and does not fit into an
/// address, so the debugger finds it here.
/// </summary>
internal sealed class FailedCopies
{
    private readonly ConcurrentTLru<(string Tenant, string Key), BacktestFailure> _kept = new(
        90,
        TimeSpan.FromMinutes(30)
    );

    /// <returns>The key for the debugger's address.</returns>
    public string Keep(string tenant, BacktestFailure failure)
    {
        string key = RandomNumberGenerator.GetHexString(32, lowercase: true);
        _kept.AddOrUpdate((tenant, key), failure);
        return key;
    }

    /// <summary>Lends the history of the copy that a request names to a function, on a pool thread.</summary>
    public async Task<T> UseAsync<T>(Visit visit, Func<IProgramHistory, T> use)
    {
        if (!_kept.TryGet((visit.Caller.Tenant, visit.Text("copy") ?? ""), out BacktestFailure? failure))
            throw Visit.NotFound("This server does not have that run of a draft. Show the plan or choose Run again.");
        IProgramHistory history = await visit.Client.OpenHistoryAsync(failure, visit.Cancellation);
        return await Task.Run(() => use(history), visit.Cancellation);
    }
}
