using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Engine.Node;

/// <summary>
/// The requests for one program that wait for its placement. Nothing here matters if it is lost, because senders repeat
/// their requests.
/// </summary>
internal sealed class HeldRequests
{
    /// <summary>Bounds memory while placement is slow. Senders repeat the requests that are dropped.</summary>
    private const int MaxRequests = 1000;

    /// <summary>
    /// A sender repeats its request much sooner than this. One that has not has given up, and its request must not take
    /// effect long after later ones.
    /// </summary>
    private const long AbandonedMilliseconds = 10_000;

    private readonly List<Held> _held = [];
    private Request? _tried;

    public bool IsEmpty => _held.Count == 0;

    public void Add(Requester requester, long now)
    {
        Request request = requester.Request;
        Held? earlier = request.Attempt > 1 ? _held.Find(one => one.IsRepeatedBy(requester)) : null;
        if (earlier is not null)
            _held.Remove(earlier);
        // A repetition is as old as its original. Otherwise, a store that is slower than the sender would never answer.
        bool isLate = earlier is not { IsLate: false } || earlier.Requester.Request.Instance != request.Instance;
        if (_held.Count == MaxRequests)
            RemoveAbandoned(now);
        if (_held.Count < MaxRequests)
            _held.Add(new Held(requester, now) { IsLate = isLate });
    }

    /// <summary>Returns the request for which the program is placed next.</summary>
    public Request BeginPlacement()
    {
        _held.ForEach(one => one.IsLate = false);
        _tried = _held[0].Requester.Request;
        return _tried;
    }

    /// <summary>Takes the requests whose senders still wait, each sender's in their order.</summary>
    public Requester[] TakeAll(long now)
    {
        RemoveAbandoned(now);
        Requester[] all = [.. _held.Select(one => one.Requester).OrderBy(one => one.Request.Number)];
        _held.Clear();
        return all;
    }

    /// <summary>
    /// Takes the requests that a refused placement answers, each sender's in their order. The others need their own.
    /// </summary>
    /// <remarks>
    /// A final refusal is no answer to a request that arrived after the placement began. Its sender may have created or
    /// resumed the program after the store was read.
    /// </remarks>
    public List<(Requester Requester, IResponse Response)> TakeRefused(IResponse refusal, long now)
    {
        RemoveAbandoned(now);
        bool isFinal = refusal is not (Resend or Busy { IsSuspended: false });
        List<(Requester Requester, IResponse)> answered = [];
        _held.RemoveAll(one =>
        {
            IResponse? response = isFinal && one.IsLate ? null : ResponseTo(one.Requester.Request, refusal);
            if (response is not null)
                answered.Add((one.Requester, response));
            return response is not null;
        });
        return [.. answered.OrderBy(one => one.Requester.Request.Number)];
    }

    /// <summary>
    /// What a request can create: nothing, an instance of a deployment, or a program from its own template.
    /// </summary>
    private static int RankOf(Creation? creation) =>
        creation is null ? 0
        : creation.Template is null ? 1
        : 2;

    private void RemoveAbandoned(long now) => _held.RemoveAll(one => one.ArrivedAt < now - AbandonedMilliseconds);

    /// <summary>Returns what a refused placement means for a request; null if that needs its own.</summary>
    private IResponse? ResponseTo(Request request, IResponse refusal)
    {
        if (refusal is Outdated outdated)
        {
            bool isOutdated = request.LatestDeletion < outdated.Deletion;
            return isOutdated && RankOf(request.Creation) == RankOf(_tried?.Creation) ? refusal : null;
        }
        if (refusal is Failed { Kind: FailureKind.InvalidArguments or FailureKind.TooLarge })
            return (request.Sender, request.Number) == (_tried?.Sender, _tried?.Number) ? refusal : null;
        // A call waits for a node that can serve its program, whereas an upgrade or a move fails without one.
        if (refusal is Failed && _tried?.Body is Upgrade or MoveTo && !request.Body.Equals(_tried.Body))
            return null;
        if (refusal is Failed && RankOf(request.Creation) > RankOf(_tried?.Creation))
            return null;
        // The calls of a deployment must not fail because a start() has asked for its name.
        if (refusal is Failed { Kind: FailureKind.Rejected } && RankOf(request.Creation) < RankOf(_tried?.Creation))
            return null;
        bool hasExisted = request.Instance != 0;
        return hasExisted && refusal is Failed { Kind: FailureKind.NotFound }
            ? Failed.Deleted(request.Program)
            : refusal;
    }

    private sealed class Held(Requester requester, long arrivedAt)
    {
        public Requester Requester => requester;

        public long ArrivedAt => arrivedAt;

        /// <summary>Whether it has arrived since the latest placement began.</summary>
        public bool IsLate { get; set; }

        public bool IsRepeatedBy(Requester other) =>
            requester.Request.Correlation == other.Request.Correlation && Equals(requester.Address, other.Address);
    }
}
