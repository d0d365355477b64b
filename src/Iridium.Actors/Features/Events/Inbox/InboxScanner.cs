namespace Iridium.Actors.Features.Events;

/// <summary>A request to deliver the due rows of a range.</summary>
/// <param name="Window">For how long a row may have been due; null for any time.</param>
/// <param name="Ahead">How far in the future a row may be due.</param>
internal sealed record InboxScan(InboxRange Range, TimeSpan? Window = null, TimeSpan Ahead = default);

/// <summary>Performs the effects of an <see cref="InboxScanner"/>.</summary>
internal interface IInboxScanHost
{
    /// <summary>Calls <see cref="InboxScanner.OnPage"/>, with no rows if the store fails.</summary>
    void ReadPage(InboxScan scan, DueRow? after, int limit);

    /// <inheritdoc cref="InboxMachine.Nudge"/>
    bool Deliver(DueRow row);

    /// <summary>Calls <see cref="InboxScanner.OnTimeout"/>, unless it is called again for the range first.</summary>
    void StartTimeout(InboxRange range);

    void Complete(object waiter);
}

/// <summary>Finds the due rows that no node is known to deliver. It has no I/O, clock or threads.</summary>
/// <remarks>
/// A scan reads its next page when the previous one has been delivered, so a backlog stays in the store. A scan of
/// events that have been turned away continues only while some get through, because each refusal costs an activation.
/// </remarks>
internal sealed class InboxScanner(IInboxScanHost host)
{
    public const int DuePage = 1024,
        RefusedPage = 32;

    private readonly Dictionary<InboxRange, Progress> _scans = [];
    private readonly Dictionary<InboxQueue, List<Progress>> _awaited = [];

    /// <summary>Starts a scan, or has it follow the running one, which may have read its rows too early.</summary>
    /// <param name="waiter">Is completed when the scan has ended.</param>
    public void Start(InboxScan scan, object? waiter = null)
    {
        bool isNew = _scans.TryAdd(scan.Range, new Progress { Scan = scan });
        Progress progress = _scans[scan.Range];
        // A request that has had to wait for another would miss rows, because a window ends at the present.
        progress.Next = progress.Next is { } earlier
            ? new InboxScan(
                scan.Range,
                earlier.Window + scan.Window,
                earlier.Ahead > scan.Ahead ? earlier.Ahead : scan.Ahead
            )
            : scan;
        if (waiter is not null)
            progress.NextWaiters.Add(waiter);
        if (isNew)
            Finish(progress);
        // A new notice must not wait for the deliveries of the previous scan.
        else if (progress is { Queues.Count: > 0, HasMore: false, Waiters.Count: 0, Scan.Range.State: InboxState.Due })
            Continue(progress);
    }

    public void OnPage(InboxRange range, IReadOnlyList<DueRow> rows)
    {
        Progress progress = _scans[range];
        progress.HasMore = rows.Count == progress.Limit;
        progress.HasProgressed = false;
        foreach (DueRow row in rows)
        {
            if (!host.Deliver(row))
            {
                progress.HasMore = true;
                break;
            }
            progress.After = row;
            if (!progress.Queues.Add(row.Queue))
                continue;
            _awaited.TryAdd(row.Queue, []);
            _awaited[row.Queue].Add(progress);
        }
        progress.IsReading = false;
        if (rows.Count == 0)
            Finish(progress);
        else
            host.StartTimeout(range);
    }

    /// <inheritdoc cref="IInboxHost.End"/>
    public void OnEnded(InboxQueue queue, bool hasProgressed)
    {
        _awaited.Remove(queue, out List<Progress>? scans);
        foreach (Progress progress in scans ?? [])
        {
            progress.HasProgressed |= hasProgressed;
            progress.Queues.Remove(queue);
            if (progress.Queues.Count == 0)
                Continue(progress);
        }
    }

    /// <summary>A page has taken long. One silent program must not hold up the rest of its range.</summary>
    public void OnTimeout(InboxRange range)
    {
        if (_scans.GetValueOrDefault(range) is { IsReading: false } progress)
            Continue(progress);
    }

    private static bool IsCheap(InboxScan scan) => scan is { Range.State: InboxState.Due };

    private void Continue(Progress progress)
    {
        foreach (InboxQueue queue in progress.Queues)
            _awaited[queue].Remove(progress);
        progress.Queues.Clear();
        if (progress.HasMore && (progress.HasProgressed || IsCheap(progress.Scan)))
            Read(progress);
        else
            Finish(progress);
    }

    private void Finish(Progress progress)
    {
        progress.Waiters.ForEach(host.Complete);
        if (progress.Next is not { } scan)
        {
            _scans.Remove(progress.Scan.Range);
            return;
        }
        (progress.Scan, progress.Next, progress.After) = (scan, null, null);
        (progress.Waiters, progress.NextWaiters) = (progress.NextWaiters, []);
        Read(progress);
    }

    private void Read(Progress progress)
    {
        progress.IsReading = true;
        host.ReadPage(progress.Scan, progress.After, progress.Limit);
    }

    private sealed class Progress
    {
        public required InboxScan Scan { get; set; }

        public InboxScan? Next { get; set; }

        public List<object> Waiters { get; set; } = [];

        public List<object> NextWaiters { get; set; } = [];

        /// <summary>Those of the latest page that are still being delivered.</summary>
        public HashSet<InboxQueue> Queues { get; } = [];

        public DueRow? After { get; set; }

        public int Limit => IsCheap(Scan) ? DuePage : RefusedPage;

        public bool IsReading { get; set; }

        public bool HasMore { get; set; }

        public bool HasProgressed { get; set; }
    }
}
