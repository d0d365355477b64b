using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Holds a program's requests, in order, while it starts or while the first of them needs something fetched: a large
/// body from another node, or a stored result. It decides what to fetch, and its <see cref="VmActor"/> fetches it.
/// </summary>
/// <remarks>
/// Results are looked up for all queued requests at once, long before most of them are handled. A call with the same
/// key can complete in between, and its result leaves the runtime's memory when it is committed. Therefore
/// <see cref="ResultsStored"/> updates the lookups, and a lookup always shows what the store holds now.
/// </remarks>
/// <param name="isNew">Whether the program is being created, and so has no stored results.</param>
internal sealed class RequestQueue(bool isNew)
{
    /// <summary>Bounds the queue's memory when requests arrive faster than the program handles them.</summary>
    private const int MaxRequests = 2000;

    /// <summary>Lookups share a round trip to the store; this bounds the results that one returns.</summary>
    private const int MaxBatchLookups = 256;

    /// <summary>With a second batch, a request does not have to wait for the round trip of another.</summary>
    private const int MaxBatchesInFlight = 2;

    private Queue<Entry> _queue = [];
    private readonly Dictionary<CallKey, Lookup> _lookups = [];
    private readonly List<Lookup> _unsent = [];
    private int _batchesInFlight;
    private bool _hasUnexamined;
    private bool _isTransferring;

    /// <summary>A request that can be handled.</summary>
    /// <param name="Stored">The stored result under its key, if it has one.</param>
    /// <param name="IsLookedUp">Whether it has such a key.</param>
    public readonly record struct Ready(Requester Requester, CallResult? Stored, bool IsLookedUp);

    public StoredKeys Keys { get; } = new(isComplete: isNew);

    public bool IsEmpty => _queue.Count == 0;

    /// <summary>The size of the stored results that wait for their requests to be handled.</summary>
    public long ResultBytes { get; private set; }

    public Request? First => _queue.TryPeek(out Entry? first) ? first.Requester.Request : null;

    /// <summary>Adds a request. If an earlier attempt of it is queued, the request takes that place instead.</summary>
    /// <returns>False if the queue is full.</returns>
    public bool TryAdd(Requester requester)
    {
        if (FindEarlierAttempt(requester) is { } earlier)
        {
            // The queued body may have been transferred already.
            earlier.Requester = requester with { Request = requester.Request with { Body = earlier.Body } };
            return true;
        }
        if (_queue.Count >= MaxRequests)
            return false;
        _queue.Enqueue(new Entry(requester, mayBeRepeated: false));
        _hasUnexamined = true;
        return true;
    }

    /// <summary>Returns whether an earlier attempt of the same request is queued.</summary>
    public bool Contains(Requester requester) => FindEarlierAttempt(requester) is not null;

    /// <summary>Removes the first request, if it needs nothing more fetched.</summary>
    public Ready? TryTake()
    {
        if (!_queue.TryPeek(out Entry? first))
            return null;
        CallKey? key = KeyOf(first);
        bool lacksLookup = key is not null && first.Lookup is null;
        bool isBlocked = first.Body is LargeBody || _lookups.Count > 0;
        if (lacksLookup || (isBlocked && _hasUnexamined))
            Examine();
        if (first.Body is LargeBody || (key is not null && !first.Lookup!.IsDone))
            return null;
        _queue.Dequeue();
        if (first.Lookup is { } lookup)
            Release(lookup);
        return new Ready(first.Requester, key is null ? null : first.Lookup!.Result, IsLookedUp: first.Key is not null);
    }

    /// <summary>Returns requests that were taken and not handled to the front.</summary>
    /// <param name="mayBeStored">
    /// Whether the program may have completed them before, so that their results must be looked up.
    /// </param>
    public void PutBack(IEnumerable<Requester> requesters, bool mayBeStored)
    {
        _queue = new Queue<Entry>([.. requesters.Select(requester => new Entry(requester, mayBeStored)), .. _queue]);
        _hasUnexamined = true;
    }

    /// <summary>Returns the lookups to make in one round trip; null if there are none to make now.</summary>
    public Lookup[]? TakeLookups()
    {
        if (_unsent.Count == 0 || _batchesInFlight == MaxBatchesInFlight)
            return null;
        // Only the first request's own lookup is made while the queue holds large results, which it then lets out.
        bool isFull = ResultBytes >= ResultTable.MaxReadBytes;
        if (isFull)
            return _queue.TryPeek(out Entry? first) && _unsent.Remove(first.Lookup!) ? Send([first.Lookup!]) : null;
        Lookup[] batch = [.. _unsent.Take(MaxBatchLookups)];
        _unsent.RemoveRange(0, batch.Length);
        return Send(batch);
    }

    /// <param name="results">What the store held for the first lookups of the batch. The others are made again.</param>
    public void CompleteLookups(Lookup[] batch, IReadOnlyList<CallResult?> results)
    {
        _batchesInFlight--;
        foreach ((Lookup lookup, CallResult? result) in batch.Zip(results))
        {
            // A commit that has completed the lookup meanwhile is more recent than this read.
            if (!lookup.IsDone)
                Complete(lookup, result);
        }
        _unsent.InsertRange(0, batch[results.Count..].Where(lookup => !lookup.IsDone));
    }

    /// <summary>Notes the results that a commit has stored, and that the runtime no longer knows.</summary>
    public void ResultsStored(
        IReadOnlyList<(CallKey Key, CallResult Result)> results,
        TimeSpan retention,
        DateTimeOffset now
    )
    {
        foreach ((CallKey key, CallResult result) in results)
        {
            Keys.Add(key, DateTimeOffset.FromUnixTimeMilliseconds(result.At) + retention, now);
            if (_lookups.TryGetValue(key, out Lookup? lookup))
                Complete(lookup, result);
        }
    }

    /// <summary>Returns the body to fetch for the first request; null if there is none to fetch now.</summary>
    public LargeBody? TakeTransfer()
    {
        if (_isTransferring || !_queue.TryPeek(out Entry? first) || first.Body is not LargeBody large)
            return null;
        _isTransferring = true;
        return large;
    }

    public void CompleteTransfer(IRequest body)
    {
        _isTransferring = false;
        Entry first = _queue.Peek();
        first.Requester = first.Requester with { Request = first.Requester.Request with { Body = body } };
    }

    /// <summary>Removes the request whose body could not be fetched.</summary>
    public Requester FailTransfer()
    {
        _isTransferring = false;
        return _queue.Dequeue().Requester;
    }

    public List<Requester> TakeAll()
    {
        List<Requester> all = [.. _queue.Select(entry => entry.Requester)];
        _queue.Clear();
        _lookups.Clear();
        ResultBytes = 0;
        _unsent.Clear();
        return all;
    }

    private Entry? FindEarlierAttempt(Requester requester) =>
        requester.Request.Attempt > 1
            ? _queue.FirstOrDefault(queued =>
                queued.Requester.Request.Correlation == requester.Request.Correlation
                && Equals(queued.Requester.Address, requester.Address)
            )
            : null;

    private CallKey? KeyOf(Entry entry) => entry.Key is { } key && Keys.MayContain(key) ? key : null;

    /// <summary>Gives a lookup to each request that needs one. Requests with the same key share it.</summary>
    private void Examine()
    {
        _hasUnexamined = false;
        foreach (Entry entry in _queue)
        {
            if (entry.Lookup is not null || KeyOf(entry) is not { } key)
                continue;
            if (!_lookups.TryGetValue(key, out Lookup? lookup))
            {
                lookup = new Lookup(key);
                _lookups.Add(key, lookup);
                _unsent.Add(lookup);
            }
            entry.Lookup = lookup;
            lookup.Requests++;
        }
    }

    private void Release(Lookup lookup)
    {
        lookup.Requests--;
        if (lookup.Requests > 0)
            return;
        _lookups.Remove(lookup.Key);
        ResultBytes -= lookup.Result?.Size ?? 0;
    }

    private Lookup[] Send(Lookup[] batch)
    {
        _batchesInFlight++;
        Keys.CountLookups(batch.Length);
        return batch;
    }

    private void Complete(Lookup lookup, CallResult? result)
    {
        // A lookup whose requests have left is no longer counted.
        if (_lookups.GetValueOrDefault(lookup.Key) == lookup)
            ResultBytes += (result?.Size ?? 0) - (lookup.Result?.Size ?? 0);
        lookup.Result = result;
        lookup.IsDone = true;
    }

    /// <summary>What the store holds under one key.</summary>
    public sealed class Lookup(CallKey key)
    {
        public CallKey Key => key;

        public bool IsDone { get; set; }

        public CallResult? Result { get; set; }

        /// <summary>The number of queued requests that share it.</summary>
        public int Requests { get; set; }
    }

    private sealed class Entry(Requester requester, bool mayBeRepeated)
    {
        public Requester Requester { get; set; } = requester;

        public IRequest Body => Requester.Request.Body;

        public CallKey? Key => Requester.Request.ResultKey(mayBeRepeated);

        public Lookup? Lookup { get; set; }
    }
}
