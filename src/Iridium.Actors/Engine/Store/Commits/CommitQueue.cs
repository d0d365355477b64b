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

    private readonly Dictionary<(string Tenant, CommitMode Mode), TenantQueue> _queues = [];
    private readonly LinkedList<TenantQueue> _rotation = [];
    private readonly List<Batch> _inFlight = [];

    /// <summary>Whether no commit is queued or in flight.</summary>
    public bool IsEmpty => _rotation.Count == 0 && _inFlight.Count == 0;

    public void Add(PendingCommit commit) => QueueOf(commit.Tenant, CommitMode.Optimistic).Commits.Add(commit);

    /// <summary>Returns a batch to start now; null if there is none. The caller must report how it has ended.</summary>
    public Batch? Take()
    {
        Batch? batch = null;
        List<TenantQueue> served = [];
        foreach (TenantQueue queue in _rotation)
        {
            // Only optimistic commits of different tenants share a batch, because the others take longer.
            if ((batch is not null && queue.Mode != CommitMode.Optimistic) || !HasLane(queue))
                continue;
            batch ??= new Batch(queue.Mode);
            int taken = batch.Fill(queue.Tenant, queue.Commits);
            queue.Commits.RemoveRange(0, taken);
            if (taken > 0)
                served.Add(queue);
            if (queue.Commits.Count > 0 || batch.Mode != CommitMode.Optimistic)
                break;
        }
        foreach (TenantQueue queue in served)
            MoveToBack(queue);
        if (batch is not null)
            _inFlight.Add(batch);
        return batch;
    }

    /// <summary>Frees the lane of a batch whose commits have their outcomes or errors.</summary>
    public void Complete(Batch batch) => _inFlight.Remove(batch);

    /// <summary>
    /// Queues the commits of a batch that was rolled back again, before all others. Those that caused it continue in a
    /// slower mode, apart from the rest.
    /// </summary>
    public void Repeat(Batch batch, IEnumerable<PendingCommit> unfinished, Func<PendingCommit, CommitMode> modeOf)
    {
        _inFlight.Remove(batch);
        foreach (var same in unfinished.GroupBy(commit => (commit.Tenant, Mode: modeOf(commit))))
            QueueOf(same.Key.Tenant, same.Key.Mode).Commits.InsertRange(0, same);
    }

    /// <summary>Removes the queued commits that match a condition, and returns them.</summary>
    public List<PendingCommit> Remove(Predicate<PendingCommit> condition)
    {
        List<PendingCommit> removed = [];
        foreach (TenantQueue queue in _rotation.ToArray())
        {
            ILookup<bool, PendingCommit> parts = queue.Commits.ToLookup(commit => condition(commit));
            removed.AddRange(parts[true]);
            queue.Commits.Clear();
            queue.Commits.AddRange(parts[false]);
            MoveToBack(queue);
        }
        return removed;
    }

    private bool HasLane(TenantQueue queue)
    {
        bool waits = queue.Mode == CommitMode.Waiting;
        int used = 0;
        int usedByTenant = 0;
        foreach (Batch batch in _inFlight)
        {
            if (waits != (batch.Mode == CommitMode.Waiting))
                continue;
            used++;
            usedByTenant += batch.Has(queue.Tenant) ? 1 : 0;
        }
        return waits
            ? used < Math.Max(1, lanes / 2) && usedByTenant == 0
            : used < lanes && usedByTenant < lanesOfTenant;
    }

    private TenantQueue QueueOf(string tenant, CommitMode mode)
    {
        if (_queues.TryGetValue((tenant, mode), out TenantQueue? queue))
            return queue;
        queue = new TenantQueue(tenant, mode);
        _queues.Add((tenant, mode), queue);
        _rotation.AddLast(queue.Place);
        return queue;
    }

    private void MoveToBack(TenantQueue queue)
    {
        _rotation.Remove(queue.Place);
        if (queue.Commits.Count > 0)
            _rotation.AddLast(queue.Place);
        else
            _queues.Remove((queue.Tenant, queue.Mode));
    }

    /// <summary>The commits of one transaction.</summary>
    public sealed class Batch(CommitMode mode)
    {
        private readonly HashSet<string> _tenants = [];
        private readonly HashSet<long> _instances = [];
        private long _bytes;

        public CommitMode Mode => mode;

        public List<PendingCommit> Commits { get; } = [];

        public bool Has(string tenant) => _tenants.Contains(tenant);

        /// <summary>Adds a tenant's first commits, as far as they fit.</summary>
        /// <returns>The number of commits added.</returns>
        public int Fill(string tenant, List<PendingCommit> waiting)
        {
            int before = Commits.Count;
            foreach (PendingCommit commit in waiting)
            {
                bool fits =
                    Commits.Count == 0 || (Commits.Count < MaxBatchCommits && _bytes + commit.Bytes <= MaxBatchBytes);

                // A second commit of a program must see all effects of its first, so it is left for another batch.
                if (!fits || _instances.Contains(commit.Instance))
                    break;
                _instances.Add(commit.Instance);
                _tenants.Add(tenant);
                _bytes += commit.Bytes;
                Commits.Add(commit);
            }
            return Commits.Count - before;
        }
    }

    /// <summary>The queued commits of one tenant and mode. A queue exists only while it has any.</summary>
    private sealed class TenantQueue(string tenant, CommitMode mode)
    {
        public string Tenant => tenant;

        public CommitMode Mode => mode;

        public List<PendingCommit> Commits { get; } = [];

        public LinkedListNode<TenantQueue> Place => field ??= new LinkedListNode<TenantQueue>(this);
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
