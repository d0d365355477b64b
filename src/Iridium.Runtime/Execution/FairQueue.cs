namespace Iridium.Runtime.Execution;

internal static class FairQueue
{
    /// <summary>Returns the cost of work in the store. A row costs as much as 1 KiB.</summary>
    public static long CostOf(long rows, long bytes) => (rows << 10) + bytes;
}

/// <summary>
/// Decides whose work goes next, wherever parties such as tenants share something. Those that wait get equal shares of
/// the cost, and each party's items keep their order. It has no I/O or clock, and is not thread-safe.
/// </summary>
/// <remarks>
/// This is start-time fair queuing (Goyal, Vin and Cheng, 1996). Each party has a tag, which grows by the cost of its
/// work, and the lowest tag goes next. No item starts below the virtual time, which is the tag of the latest start, so
/// a party cannot save up turns. A party's debt is what its tag exceeds that time by. It outlasts the party's items, or
/// one that sends a costly item at a time would always be new, and so go first.
/// </remarks>
/// <param name="maxOfParty">The most items that one party has in flight.</param>
internal sealed class FairQueue<TParty, T>(int maxOfParty = int.MaxValue)
    where TParty : notnull
{
    private static readonly Comparer<Share> ByTag = Comparer<Share>.Create(
        (one, other) => one.Tag != other.Tag ? one.Tag.CompareTo(other.Tag) : one.Arrival.CompareTo(other.Arrival)
    );

    private readonly Dictionary<TParty, Share> _shares = [];
    private readonly SortedSet<Share> _waiting = new(ByTag);

    /// <summary>The parties that have only a debt.</summary>
    private readonly SortedSet<Share> _absent = new(ByTag);
    private long _virtualTime;
    private long _arrivals;

    public readonly record struct Turn(TParty Party, T Item);

    /// <summary>Bounds a party's wait after one very costly item.</summary>
    public long MaxDebt { get; init; } = long.MaxValue / 2;

    /// <summary>The number of items that wait.</summary>
    public int Count { get; private set; }

    public int InFlight { get; private set; }

    /// <summary>The items that wait, party by party in the order of their turns.</summary>
    public IEnumerable<Turn> Waiting =>
        _waiting.SelectMany(share => share.Items.Select(entry => new Turn(share.Party, entry.Item)));

    public int WaitingOf(TParty party) => _shares.GetValueOrDefault(party)?.Items.Count ?? 0;

    public int InFlightOf(TParty party) => _shares.GetValueOrDefault(party)?.InFlight ?? 0;

    /// <param name="cost">What is known of the item's cost. It is charged when the item is taken.</param>
    public void Add(TParty party, T item, long cost = 1) => Join(party).Items.AddLast((item, cost));

    /// <summary>Adds an item before its party's others. It passes no other party.</summary>
    public void AddFirst(TParty party, T item, long cost = 1) => Join(party).Items.AddFirst((item, cost));

    /// <summary>Starts the next item, which is in flight until <see cref="Complete"/> is called.</summary>
    /// <param name="mayStart">Sees each party's first item, in turn. A party that it refuses keeps its place.</param>
    /// <returns>Null if no item can start.</returns>
    public Turn? Take(Func<TParty, T, bool>? mayStart = null) =>
        FindNext(mayStart) is { } share ? new Turn(share.Party, Start(share)) : null;

    /// <summary>Takes the next items, as far as they fit, and completes them. The first one always fits.</summary>
    public List<T> TakeBatch(int maxItems, long maxCost = long.MaxValue)
    {
        List<T> batch = [];
        while (batch.Count < maxItems && FindNext(null) is { } share)
        {
            maxCost -= share.Items.First!.Value.Cost;
            if (maxCost < 0 && batch.Count > 0)
                break;
            batch.Add(Start(share));
            Complete(share.Party);
        }
        return batch;
    }

    /// <summary>Ends an item in flight.</summary>
    /// <param name="extraCost">What it has cost beyond what <see cref="Add"/> was told.</param>
    public void Complete(TParty party, long extraCost = 0)
    {
        Share share = _shares[party];
        Invariant.Require(share.InFlight > 0, "Only an item that was taken is completed.");
        Charge(party, extraCost);
        share.InFlight--;
        InFlight--;
        NoteAbsence(share);
    }

    /// <summary>Adds to the cost of an item in flight.</summary>
    public void Charge(TParty party, long cost)
    {
        if (cost > 0)
            Retag(_shares[party], _shares[party].Tag + cost);
    }

    /// <summary>Removes an item that waits, free of charge.</summary>
    /// <returns>False if it does not wait.</returns>
    public bool Remove(TParty party, T item)
    {
        Share? share = _shares.GetValueOrDefault(party);
        LinkedListNode<(T Item, long Cost)>? node = share?.Items.First;
        while (node is not null && !EqualityComparer<T>.Default.Equals(node.Value.Item, item))
            node = node.Next;
        if (node is null)
            return false;
        Unlink(share!, node);
        NoteAbsence(share!);
        return true;
    }

    private Share Join(TParty party)
    {
        if (!_shares.TryGetValue(party, out Share? share))
            _shares[party] = share = new Share(party);
        if (share.Items.Count == 0)
        {
            _absent.Remove(share);
            (share.Tag, share.Arrival) = (Math.Max(share.Tag, _virtualTime), ++_arrivals);
            _waiting.Add(share);
        }
        Count++;
        return share;
    }

    private Share? FindNext(Func<TParty, T, bool>? mayStart)
    {
        foreach (Share share in _waiting)
        {
            if (share.InFlight < maxOfParty && mayStart?.Invoke(share.Party, share.Items.First!.Value.Item) != false)
                return share;
        }
        return null;
    }

    private T Start(Share share)
    {
        (T item, long cost) = share.Items.First!.Value;
        Unlink(share, share.Items.First);
        share.InFlight++;
        InFlight++;
        _virtualTime = Math.Max(_virtualTime, share.Tag);
        Retag(share, _virtualTime + cost);
        return item;
    }

    private void Unlink(Share share, LinkedListNode<(T, long)> node)
    {
        share.Items.Remove(node);
        Count--;
        if (share.Items.Count == 0)
            _waiting.Remove(share);
    }

    private void Retag(Share share, long tag)
    {
        bool waits = _waiting.Remove(share);
        (share.Tag, share.Arrival) = (Math.Min(tag, _virtualTime + MaxDebt), ++_arrivals);
        if (waits)
            _waiting.Add(share);
    }

    /// <summary>An absent party is forgotten when its debt is paid, or when nobody waits to whom it is owed.</summary>
    private void NoteAbsence(Share share)
    {
        if (share is { InFlight: 0, Items.Count: 0 })
            _absent.Add(share);
        while (_absent.Min is { } least && (least.Tag <= _virtualTime || Count == 0))
        {
            _absent.Remove(least);
            _shares.Remove(least.Party);
        }
    }

    private sealed class Share(TParty party)
    {
        public TParty Party => party;

        public LinkedList<(T Item, long Cost)> Items { get; } = [];

        public long Tag { get; set; }

        /// <summary>Of equal tags, the older goes first. No two parties have the same.</summary>
        public long Arrival { get; set; }

        public int InFlight { get; set; }
    }
}
