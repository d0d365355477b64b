using Akka.Actor;
using Iridium.Actors.Delivery;
using Iridium.Actors.Protocol;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Node;

/// <summary>
/// Holds a program's requests, in order, while it starts or while the first of them needs something fetched: a large
/// body from another node, or a stored result.
/// </summary>
internal sealed class RequestQueue(ProgramJournal journal, ActorSystem system, IActorRef actor, bool isNew)
{
    private const int MaxRequests = 2000;

    private readonly Queue<Requester> _queue = [];
    private Fetched? _head;
    private bool _mayHaveStoredResults = !isNew;

    /// <param name="Requester">Null if a large body could not be fetched.</param>
    public readonly record struct Fetched(Requester? Requester, bool IsLookedUp, CallResult? Stored);

    public bool IsEmpty => _queue.Count == 0;

    public bool IsFetching { get; private set; }

    public bool TryAdd(Requester requester)
    {
        if (_queue.Count >= MaxRequests)
            return false;
        _queue.Enqueue(requester);
        return true;
    }

    /// <summary>Returns whether an earlier attempt of the same request is queued.</summary>
    public bool Contains(Requester requester) =>
        _queue.Any(queued =>
            queued.Request.Correlation == requester.Request.Correlation && Equals(queued.Address, requester.Address)
        );

    public void ResultsStored() => _mayHaveStoredResults = true;

    public void Complete(Fetched fetched) => (_head, IsFetching) = (fetched, false);

    /// <summary>Returns the next request that is ready to be handled, or starts to fetch what it needs.</summary>
    public Fetched? TryTake(ProgramRuntime runtime)
    {
        while (!IsFetching && _queue.TryPeek(out Requester? first))
        {
            (Fetched head, _head) = (_head ?? new Fetched(first, IsLookedUp: false, null), null);
            if (head.Requester is not { } requester)
            {
                runtime.Respond(_queue.Dequeue(), new Busy("its arguments could not be transferred"));
            }
            else if (requester.Request.Body is LargeBody large)
            {
                IsFetching = true;
                LargeBodies
                    .Of(system)
                    .FetchAsync<Request>(large)
                    .PipeTo(actor, success: whole => new Fetched(
                        whole is null ? null : requester with { Request = whole },
                        IsLookedUp: false,
                        null
                    ));
            }
            else if (!head.IsLookedUp && _mayHaveStoredResults && runtime.KeyToLookUp(requester.Request) is { } key)
            {
                IsFetching = true;
                journal
                    .FindResultAsync(key.ToString())
                    .PipeTo(actor, success: stored => new Fetched(requester, IsLookedUp: true, stored));
            }
            else
            {
                _queue.Dequeue();
                return head;
            }
        }
        return null;
    }

    public List<Requester> TakeAll()
    {
        List<Requester> all = [.. _queue];
        _queue.Clear();
        return all;
    }
}
