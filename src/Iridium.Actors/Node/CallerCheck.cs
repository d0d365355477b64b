using Iridium.Actors.Persistence;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Node;

/// <summary>
/// Finds the callers that one activation need not remember: programs that have been deleted, or have been passivated
/// with nothing left to send. Only its VmActor uses it.
/// </summary>
internal sealed class CallerCheck(NodeServices node, string tenant)
{
    /// <summary>Fewer callers than this take less space than is worth a query.</summary>
    public const int MinCallers = 32;

    private const int Page = 1000;

    /// <summary>After this time, no copy of a caller's request is still on its way.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(10);

    private DateTimeOffset _dueAt;

    /// <summary>The callers that cannot repeat their requests.</summary>
    public sealed record Finished(IReadOnlyList<SilentCaller> Callers);

    /// <returns>Null if no check is due.</returns>
    public Task<Finished>? Start(ProgramRuntime runtime)
    {
        DateTimeOffset now = node.Clock.Now;
        if (now < _dueAt || node.Session.Store is not { } store)
            return null;
        _dueAt = now + Silence;
        List<SilentCaller> silent = runtime.Callers.FindSilent((now - Silence).ToUnixTimeMilliseconds());
        return silent.Count < MinCallers ? null : FindAsync(store, silent);
    }

    private async Task<Finished> FindAsync(IProgramStore store, List<SilentCaller> silent)
    {
        List<SilentCaller> finished = [];
        foreach (SilentCaller[] page in silent.Chunk(Page))
        {
            long[] senders = [.. page.Select(caller => caller.Sender)];
            HashSet<long> sending = [.. await store.FindSendingAsync(tenant, senders).ConfigureAwait(false)];
            finished.AddRange(page.Where(caller => !sending.Contains(caller.Sender)));
        }
        return new Finished(finished);
    }
}
