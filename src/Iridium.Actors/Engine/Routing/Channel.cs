namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// The calls and lines of one sender to one program, in order. It is a go-back-N window: each request names its
/// predecessor, and after a loss everything that was not accepted is transmitted again.
/// </summary>
internal sealed class Channel
{
    /// <summary>The requests that may be in flight without having been accepted.</summary>
    private const int Window = 256;

    private readonly LinkedList<PendingRequest> _all = [];
    private readonly LinkedList<PendingRequest> _unaccepted = [];
    private LinkedListNode<PendingRequest>? _nextToSend;
    private Dictionary<string, PendingRequest>? _unacceptedByKey;
    private int _inFlight;

    public bool IsEmpty => _all.Count == 0;

    /// <summary>The lowest number that still waits for a response.</summary>
    public long Oldest => _all.First!.Value.Number;

    public PendingRequest? FirstUnaccepted => _unaccepted.First?.Value;

    public IEnumerable<PendingRequest> Requests => _all;

    public IEnumerable<PendingRequest> Unaccepted => _unaccepted;

    /// <summary>Whether the program was busy, and nothing is transmitted until the next <see cref="Rewind"/>.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>
    /// The number of the latest deletion that has failed a request. Those that waited behind it were meant for the same
    /// program, although they have never reached it.
    /// </summary>
    public long FailedByDeletion { get; set; }

    public static long PreviousOf(PendingRequest request) => request.InUnaccepted?.Previous?.Value.Number ?? 0;

    public void Add(PendingRequest request)
    {
        request.Channel = this;
        request.InChannel = _all.AddLast(request);
        request.InUnaccepted = _unaccepted.AddLast(request);
        _nextToSend ??= request.InUnaccepted;
        if (request.MergeKey is { } key)
            (_unacceptedByKey ??= []).TryAdd(key, request);
    }

    /// <summary>
    /// Returns the call that a new one repeats with its idempotency key, unless that has been accepted.
    /// </summary>
    public PendingRequest? FindOriginal(PendingRequest retry) =>
        retry.MergeKey is { } key && _unacceptedByKey?.GetValueOrDefault(key) is { } first && first.IsRepeatedBy(retry)
            ? first
            : null;

    /// <summary>Returns the next request to transmit, if the window has room.</summary>
    public PendingRequest? TakeNext()
    {
        if (IsPaused || _inFlight == Window || _nextToSend is not { } next)
            return null;
        _nextToSend = next.Next;
        next.Value.IsInFlight = true;
        _inFlight++;
        return next.Value;
    }

    public void Accepted(PendingRequest request)
    {
        if (request.InUnaccepted is not { } node)
            return;
        if (request.IsInFlight)
            _inFlight--;
        if (_nextToSend == node)
            _nextToSend = node.Next;
        _unaccepted.Remove(node);
        request.InUnaccepted = null;
        if (request.MergeKey is { } key && _unacceptedByKey!.GetValueOrDefault(key) == request)
            _unacceptedByKey!.Remove(key);
    }

    public void Remove(PendingRequest request)
    {
        bool timedThePause = IsPaused && request == FirstUnaccepted;
        Accepted(request);
        _all.Remove(request.InChannel!);
        if (timedThePause || IsEmpty)
            Rewind(pause: false);
    }

    public void Rewind(bool pause)
    {
        for (LinkedListNode<PendingRequest>? node = _unaccepted.First; node != _nextToSend; node = node.Next)
            node!.Value.IsInFlight = false;
        _nextToSend = _unaccepted.First;
        _inFlight = 0;
        IsPaused = pause;
    }
}
