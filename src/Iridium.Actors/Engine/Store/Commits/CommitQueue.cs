namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Decides which waiting commits share a transaction, and when it starts. It does no I/O, and is not thread-safe.
/// </summary>
/// <remarks>
/// Several batches can be in flight, each in a lane, but one tenant occupies at most two lanes. So its commits form
/// large batches under load, while another tenant's commit starts at once. Commits that wait for a lock have lanes of
/// their own. Tenants take turns.
/// </remarks>
/// <param name="lanes">The number of batches that can be in flight, apart from those that wait for locks.</param>
internal sealed class CommitQueue(int lanes, int lanesOfTenant = 2)
{
    /// <summary>Keeps a shared transaction short, because each of its commits waits for all the others.</summary>
    private const int MaxBatchCommits = 512;

    /// <summary>A larger commit has a transaction of its own, so that it fails alone.</summary>
    public const long MaxBatchBytes = 4 << 20;

    private readonly FairQueue<(string Tenant, CommitMode Mode), PendingCommit> _waiting = new();
    private readonly List<Batch> _inFlight = [];

    /// <summary>Whether no commit is queued or in flight.</summary>
    public bool IsEmpty => _waiting.Count == 0 && _inFlight.Count == 0;

    public void Add(PendingCommit commit) =>
        _waiting.Add((commit.Tenant, CommitMode.Optimistic), commit, CostOf(commit));

    /// <summary>Returns a batch to start now; null if there is none. The caller must report how it has ended.</summary>
    public Batch? Take()
    {
        Batch? batch = null;
        while (_waiting.Take((party, commit) => batch?.Fits(commit, party.Mode) != false && HasLane(party)) is { } turn)
        {
            _waiting.Complete(turn.Party);
            batch ??= new Batch(turn.Party.Mode);
            batch.Add(turn.Item);
        }
        if (batch is not null)
            _inFlight.Add(batch);
        return batch;
    }

    /// <summary>Frees the lane of a batch whose commits have their outcomes or errors.</summary>
    public void Complete(Batch batch) => _inFlight.Remove(batch);

    /// <summary>
    /// Queues the commits of a batch that was rolled back again, before their tenants' others. Those that caused it
    /// continue in a slower mode, apart from the rest.
    /// </summary>
    public void Repeat(Batch batch, IEnumerable<PendingCommit> unfinished, Func<PendingCommit, CommitMode> modeOf)
    {
        _inFlight.Remove(batch);
        foreach (var same in unfinished.GroupBy(commit => (commit.Tenant, Mode: modeOf(commit))))
        {
            foreach (PendingCommit commit in same.Reverse())
                _waiting.AddFirst(same.Key, commit, CostOf(commit));
        }
    }

    /// <summary>Removes the queued commits that match a condition, and returns them.</summary>
    public List<PendingCommit> Remove(Predicate<PendingCommit> condition)
    {
        var removed = _waiting.Waiting.Where(turn => condition(turn.Item)).ToList();
        removed.ForEach(turn => _waiting.Remove(turn.Party, turn.Item));
        return removed.ConvertAll(turn => turn.Item);
    }

    private static long CostOf(PendingCommit commit) => FairQueue.CostOf(commit.Rows, commit.Bytes);

    private bool HasLane((string Tenant, CommitMode Mode) party)
    {
        bool waits = party.Mode == CommitMode.Waiting;
        int used = 0;
        int usedByTenant = 0;
        foreach (Batch batch in _inFlight)
        {
            if (waits != (batch.Mode == CommitMode.Waiting))
                continue;
            used++;
            usedByTenant += batch.Has(party.Tenant) ? 1 : 0;
        }
        return waits
            ? used < Math.Max(1, lanes / 2) && usedByTenant == 0
            : used < lanes && usedByTenant < lanesOfTenant;
    }

    /// <summary>The commits of one transaction.</summary>
    public sealed class Batch(CommitMode mode)
    {
        private readonly HashSet<string> _tenants = [];
        private readonly HashSet<long> _instances = [];
        private long _bytes;
        private long _rows;

        public CommitMode Mode => mode;

        public List<PendingCommit> Commits { get; } = [];

        public bool Has(string tenant) => _tenants.Contains(tenant);

        /// <remarks>
        /// Only optimistic commits of different tenants share a batch, because the others take longer. A second commit
        /// of a program must see all effects of its first, so it is left for another batch.
        /// </remarks>
        public bool Fits(PendingCommit commit, CommitMode modeOfCommit) =>
            modeOfCommit == mode
            && (mode == CommitMode.Optimistic || Has(commit.Tenant))
            && Commits.Count < MaxBatchCommits
            && _bytes + commit.Bytes <= MaxBatchBytes
            && FairQueue.CostOf(_rows + commit.Rows, 0) <= TransactionSize.Bound / 2
            && !_instances.Contains(commit.Instance);

        public void Add(PendingCommit commit)
        {
            _instances.Add(commit.Instance);
            _tenants.Add(commit.Tenant);
            _bytes += commit.Bytes;
            _rows += commit.Rows;
            Commits.Add(commit);
        }
    }
}

/// <summary>How a commit is written. It moves to a later mode when an earlier one has failed because of it.</summary>
internal enum CommitMode
{
    /// <summary>In one round trip, which is rolled back if the commit is rejected or blocked.</summary>
    Optimistic,

    /// <summary>Only after its guard has succeeded. The transaction is rolled back if the commit is blocked.</summary>
    Checked,

    /// <summary>Like <see cref="Checked"/>, but it waits for locks.</summary>
    Waiting,
}
