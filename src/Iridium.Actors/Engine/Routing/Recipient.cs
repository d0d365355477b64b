namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// What a <see cref="TransmitterMachine"/> knows of one program: where it is active, and its pending requests.
/// </summary>
internal sealed class Recipient
{
    private Channel? _ofNode;
    private Dictionary<RequestOwner, Channel>? _ofPrograms;
    private HashSet<PendingRequest>? _unordered;
    private int _requests;

    /// <summary>The program's VmActor, if it has replied.</summary>
    public object? Activation { get; set; }

    /// <summary>Whether its latest reply says that only an operator can let it run.</summary>
    public bool IsSuspended { get; set; }

    public bool IsIdle => _requests == 0;

    public IEnumerable<PendingRequest> Requests =>
        (_ofNode?.Requests ?? [])
            .Concat(_ofPrograms?.Values.SelectMany(channel => channel.Requests) ?? [])
            .Concat(_unordered ?? []);

    /// <summary>Returns whether a client of this node has submitted a call that has no final response yet.</summary>
    public bool IsUndelivered(CallKey key) => _ofNode?.Requests.Any(request => request.Key == key) == true;

    /// <summary>Returns whether a client of this node has submitted a call that has not been accepted yet.</summary>
    public bool IsUnaccepted(CallKey key) => _ofNode?.Unaccepted.Any(request => request.Key == key) == true;

    /// <inheritdoc cref="Channel.FindOriginal"/>
    public PendingRequest? FindOriginal(PendingRequest retry) => _ofNode?.FindOriginal(retry);

    public void Add(PendingRequest request)
    {
        request.Recipient = this;
        _requests++;
        if (!request.IsOrdered)
            (_unordered ??= []).Add(request);
        else if (request.Owner is not { } owner)
            (_ofNode ??= new Channel()).Add(request);
        else
            ((_ofPrograms ??= []).GetValueOrDefault(owner) ?? (_ofPrograms[owner] = new Channel())).Add(request);
    }

    public void Remove(PendingRequest request)
    {
        _requests--;
        if (request.Channel is not { } channel)
        {
            _unordered!.Remove(request);
            return;
        }
        channel.Remove(request);
        if (channel.IsEmpty && request.Owner is { } owner)
            _ofPrograms!.Remove(owner);
    }
}
