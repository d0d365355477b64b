namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Lets one group of a node's suspects at a time be on probation; see <see cref="Quarantine"/>. It is thread-safe.
/// </summary>
/// <remarks>
/// A group is half of those that wait, so innocent suspects need a few turns, however many they are. Tenants take turns
/// in choosing a group, so one tenant's suspects hold up another's for one turn at most.
/// </remarks>
internal sealed class ProbationTurns(TimeProvider time)
{
    /// <summary>A worker decides when its program has passed, and must not be able to keep the turn.</summary>
    private static readonly TimeSpan MaxTurn = 3 * Quarantine.MaxProbation;

    private readonly Lock _lock = new();
    private readonly FairQueue<string, Suspect> _waiting = new();
    private HashSet<Suspect> _group = [];
    private int _previousSize;
    private ITimer? _limit;

    private sealed record Suspect(string Tenant, int MaxGroup, TaskCompletionSource<int> Turn);

    /// <summary>Waits for a suspect's turn, and returns the size of its group.</summary>
    /// <param name="ended">Cancelled when the suspect has passed, or its activation has ended.</param>
    public Task<int> TakeAsync(string tenant, int maxGroup, CancellationToken ended)
    {
        var suspect = new Suspect(tenant, maxGroup, new TaskCompletionSource<int>());
        lock (_lock)
        {
            _waiting.Add(tenant, suspect);
            AdmitGroup();
        }
        ended.Register(() => Leave(suspect));
        return suspect.Turn.Task;
    }

    private void Leave(Suspect suspect)
    {
        lock (_lock)
        {
            _group.Remove(suspect);
            _waiting.Remove(suspect.Tenant, suspect);
            AdmitGroup();
        }
    }

    private void EndTurn(HashSet<Suspect> group)
    {
        lock (_lock)
        {
            group.Clear();
            AdmitGroup();
        }
    }

    private void AdmitGroup()
    {
        if (_group.Count > 0)
            return;
        _limit?.Dispose();
        Suspect[] members = TakeGroup();
        _previousSize = members.Length;
        if (members.Length == 0)
            return;
        HashSet<Suspect> group = [.. members];
        _group = group;
        _limit = time.CreateTimer(_ => EndTurn(group), null, MaxTurn, Timeout.InfiniteTimeSpan);
        foreach (Suspect member in members)
            member.Turn.SetResult(members.Length);
    }

    private Suspect[] TakeGroup()
    {
        int half = (_waiting.Count + 1) / 2;
        if (_waiting.TakeBatch(1) is not [var first])
            return [];
        // When one half has passed, the other half is not divided again.
        int size = Math.Min(first.MaxGroup, Math.Max(half, _previousSize));
        Suspect[] others =
        [
            .. _waiting.Waiting.Select(turn => turn.Item).Where(suspect => suspect.MaxGroup >= size).Take(size - 1),
        ];
        Array.ForEach(others, suspect => _waiting.Remove(suspect.Tenant, suspect));
        return [first, .. others];
    }
}
