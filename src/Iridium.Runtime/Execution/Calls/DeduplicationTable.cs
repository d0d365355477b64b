namespace Iridium.Runtime.Execution;

/// <summary>A named program that has sent nothing since its request with this number.</summary>
internal readonly record struct SilentCaller(long Sender, long Number);

/// <summary>
/// Recognizes a request that its sender repeats, and keeps each result until the sender has acknowledged it. A program
/// accepts a sender's requests in order, so one number per sender is enough.
/// </summary>
internal sealed class DeduplicationTable
{
    /// <summary>Senders that have been silent for this long are removed.</summary>
    private const long RetentionMilliseconds = 7 * TimeSpan.MillisecondsPerDay;

    /// <summary>
    /// Results that have not been requested again in this time are dropped; a lost reply is requested within seconds.
    /// </summary>
    private const long ResultRetentionMilliseconds = TimeSpan.MillisecondsPerDay;

    /// <summary>Beyond this size, the results of the senders that have been silent longest are dropped early.</summary>
    private const int MaxBytes = 64 << 20;

    /// <summary>A result up to this size costs less here than its row would in the store.</summary>
    private const int SmallResultBytes = 1 << 10;

    /// <summary>Beyond this number, the senders that have been silent longest are removed early.</summary>
    private const int MaxSenders = 200_000;

    /// <summary>About what a sender takes in memory, without its results.</summary>
    private const int SenderBytes = 200;

    /// <summary>
    /// A sender acknowledges nothing beyond a call that it still waits for. Its results that are older than this are
    /// given up.
    /// </summary>
    private const long MaxUnacknowledgedMilliseconds = 60_000;

    /// <summary>The same beyond this number.</summary>
    private const int MaxUnacknowledged = 10_000;

    private readonly Dictionary<long, SenderState> _senders;
    private readonly Func<IEnumerable<long>>? _waiting;

    /// <param name="waiting">
    /// Returns the senders whose calls have no result yet. They may repeat those at any time, so they are never
    /// removed.
    /// </param>
    public DeduplicationTable(IEnumerable<SenderState> restored, Func<IEnumerable<long>>? waiting = null)
    {
        _waiting = waiting;
        _senders = restored.ToDictionary(sender => sender.Id);
        Bytes = _senders.Values.Sum(SizeOf);
    }

    public long Bytes { get; private set; }

    public int Count => _senders.Count;

    /// <summary>The number of the sender's latest accepted request; 0 if there is none.</summary>
    public long Latest(long sender) => _senders.GetValueOrDefault(sender)?.Number ?? 0;

    public void Accept(long id, long number, long acknowledged, long at, bool isNamedProgram = false)
    {
        if (!_senders.TryGetValue(id, out SenderState? sender))
        {
            if (Bytes > 2L * MaxBytes)
                Expire();
            _senders.Add(id, sender = new SenderState { Id = id, IsNamedProgram = isNamedProgram });
            Bytes += SenderBytes;
        }
        sender.Number = Math.Max(sender.Number, number);
        sender.Acknowledged = Math.Max(sender.Acknowledged, acknowledged);
        sender.At = at;
        while (sender.Results is [{ } oldest, ..] && oldest.Number < sender.Acknowledged)
        {
            sender.Results.RemoveAt(0);
            Bytes -= oldest.Size;
        }
    }

    /// <summary>
    /// Removes the sender's oldest result if a long call holds back its acknowledgement. The store must keep it
    /// instead.
    /// </summary>
    public CallResult? TakeUnacknowledged(long id)
    {
        if (
            _senders.GetValueOrDefault(id) is not { Results: [{ } oldest, ..] } sender
            || (sender.At - oldest.At < MaxUnacknowledgedMilliseconds && sender.Results.Count <= MaxUnacknowledged)
        )
            return null;
        sender.Results.RemoveAt(0);
        Bytes -= oldest.Size;
        return oldest;
    }

    /// <summary>
    /// Returns whether a result may be kept here. Otherwise the store must keep it, because each snapshot carries this
    /// table through the node.
    /// </summary>
    public bool HasRoomFor(CallResult result) => result.Size <= SmallResultBytes || Bytes + result.Size <= MaxBytes / 2;

    /// <summary>Returns whether a sender has a result here that is older than a number.</summary>
    public bool KeepsResultBefore(long id, long number) =>
        _senders.GetValueOrDefault(id) is { Results: [{ } oldest, ..] } && oldest.Number < number;

    /// <param name="now">Unix milliseconds. A sender does not count as silent for the time in which it waited.</param>
    public void Keep(long id, CallResult result, long now = 0)
    {
        if (!_senders.TryGetValue(id, out SenderState? sender) || result.Number < sender.Acknowledged)
            return;
        sender.At = Math.Max(sender.At, now);
        // Async calls complete in any order, and acknowledgements remove results from the front.
        int index = sender.Results.Count;
        while (index > 0 && sender.Results[index - 1].Number > result.Number)
            index--;
        sender.Results.Insert(index, result);
        Bytes += result.Size;
    }

    public CallResult? Find(long sender, long number) =>
        _senders.GetValueOrDefault(sender)?.Results.FirstOrDefault(result => result.Number == number);

    /// <summary>Returns the named programs that have been silent since a time, in Unix milliseconds.</summary>
    public List<SilentCaller> FindSilent(long since) =>
        [
            .. _senders
                .Values.Where(sender => sender.IsNamedProgram && sender.At <= since)
                .Select(sender => new SilentCaller(sender.Id, sender.Number)),
        ];

    /// <summary>
    /// Removes callers that will not repeat their requests, with their results, unless they have sent another since.
    /// </summary>
    public void Forget(IEnumerable<SilentCaller> callers)
    {
        HashSet<long> waiting = [.. _waiting?.Invoke() ?? []];
        foreach ((long id, long number) in callers)
        {
            if (_senders.GetValueOrDefault(id) is not { } sender || sender.Number != number || waiting.Contains(id))
                continue;
            _senders.Remove(id);
            Bytes -= SizeOf(sender);
        }
    }

    public IEnumerable<SenderState> Save()
    {
        Expire();
        return _senders.Values;
    }

    private static long SizeOf(SenderState sender) => SenderBytes + sender.Results.Sum(result => (long)result.Size);

    private void Expire()
    {
        SenderState[] byAge = [.. _senders.Values.OrderByDescending(sender => sender.At)];
        HashSet<long> waiting = [.. _waiting?.Invoke() ?? []];
        Bytes = 0;
        foreach ((int rank, SenderState sender) in byAge.Index())
        {
            long silence = byAge[0].At - sender.At;
            if (silence > ResultRetentionMilliseconds || Bytes > MaxBytes)
                sender.Results.Clear();
            if ((silence > RetentionMilliseconds || rank >= MaxSenders) && !waiting.Contains(sender.Id))
                _senders.Remove(sender.Id);
            else
                Bytes += SizeOf(sender);
        }
    }
}
