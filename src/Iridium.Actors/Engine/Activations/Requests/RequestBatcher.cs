using System.Collections.Immutable;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Protocol;
using Iridium.Runtime.Batches;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Fetches what the queued requests need, and chooses those that the next step delivers.</summary>
internal sealed class RequestBatcher(
    Activation activation,
    CatalogRow row,
    StepChannel steps,
    StepInputs inputs,
    RequestQueue requests,
    ReplyRouter callers,
    OwnershipCheck ownership,
    OutputFeed output,
    ActivationSettings node,
    IActivationHost host
)
{
    /// <summary>A worker handles a step's requests without a pause, and its other programs wait meanwhile.</summary>
    private const int MaxRequestsPerStep = 256;

    /// <summary>A step takes no further request once their arguments and stored results have this size.</summary>
    private const int MaxStepBytes = 1 << 20;

    /// <summary>Whether the call for which a new program was placed is gone, so it must not be created.</summary>
    public bool LacksCreation =>
        steps.Program is null && activation.IsNew && activation.IsNamed && requests.First is { Creation: null };

    /// <summary>Whether the first commit waits for requests that are being fetched, so that it includes them.</summary>
    public bool DelaysCommit => !row.IsClaimed && !requests.IsEmpty && callers.DeliveredResultBytes < MaxStepBytes;

    /// <summary>Whether the first request's body is still on another node.</summary>
    public bool AwaitsTransfer => requests.First?.Body is LargeBody;

    /// <summary>
    /// Starts to fetch what the queued requests need. It waits for neither the step nor the commit in flight.
    /// </summary>
    public void Fetch()
    {
        // The requests of the step in flight may come back, and would then be first.
        if (!callers.HasDelivered && requests.TakeTransfer() is { } large)
            host.Transfer(large);
        while (requests.TakeLookups() is { } batch)
            host.LookUp(batch);
        // Until the claim is committed, the previous activation could still store a result.
        if (row.IsClaimed && requests.Keys.TakeLoadRequest())
            host.ReadKeys();
    }

    /// <param name="body">Null if it could not be fetched.</param>
    public void CompleteTransfer(IRequest? body)
    {
        if (body is null)
            callers.Respond(requests.FailTransfer(), new Busy("its arguments could not be transferred"));
        else
            requests.CompleteTransfer(body);
    }

    /// <summary>
    /// Takes the requests that need nothing more fetched. It answers those that concern only the node.
    /// </summary>
    /// <returns>
    /// Null if the next request needs another activation. Its sender repeats it when this one has ended.
    /// </returns>
    public ImmutableArray<DeliveredRequest>? Take()
    {
        // An offer must reach the worker before the requests that arrived after it.
        inputs.NoteOffer(row.State.HeldVersion);
        if (steps.Program is { IsRecovering: true } || requests.IsEmpty || ownership.IsPending)
            return ImmutableArray<DeliveredRequest>.Empty;
        ImmutableArray<DeliveredRequest>.Builder batch = ImmutableArray.CreateBuilder<DeliveredRequest>();
        long bytes = 0;
        while (batch.Count < MaxRequestsPerStep && bytes < MaxStepBytes && requests.First is { } first)
        {
            bool isForOutput = first.Body is ReadUpdates or Unsubscribe;
            bool isForNode = isForOutput || NeedsAnotherActivation(first);
            if (isForNode && (!steps.IsLive || batch.Count > 0))
                break;
            if (requests.TryTake() is not { } next)
                break;
            bytes += (next.Stored?.Size ?? 0) + ((first.Body as Invoke)?.Arguments.Length ?? 0);
            if (isForOutput)
                output.Answer(next.Requester);
            else if (isForNode)
                return null;
            else if (ForWorker(next.Requester.Request) is { } body)
                batch.Add(Deliver(next, body));
            else
                callers.Respond(next.Requester, Failed.CannotHandle(activation.Id, first.Body));
        }
        return batch.DrainToImmutable();
    }

    /// <summary>Queues the requests again that a step has not handled, unless the activation is ending.</summary>
    public void EndStep(int handled, bool isRunning)
    {
        if (callers.EndStep(handled) is not { } unhandled || !isRunning)
            return;
        Coverage.Reach(RareBranch.RequestsPutBack);
        requests.PutBack(unhandled, mayBeStored: steps.IsLive);
    }

    private bool NeedsAnotherActivation(Request request) =>
        (request.Body is MoveTo move && move.Node != node.Alias && activation.IsNamed)
        || (
            steps.Program?.End is not null
            && request.ReplacesEnded(activation.Template.ProgramKind)
            && !HasEndedSinceStart(request)
        );

    /// <summary>Returns whether a request repeats the <c>start()</c> of this program, which has ended.</summary>
    private bool HasEndedSinceStart(Request request) =>
        steps.Program?.End is { HasFailedToInitialize: false } && activation.Record.WasStartedBy(request.Creation);

    /// <returns>Null for a request that no program handles.</returns>
    private IRequest? ForWorker(Request request) =>
        request.Body is MoveTo || HasEndedSinceStart(request) ? new Wake()
        : request.Body.GetType().Assembly == typeof(Wake).Assembly ? request.Body
        : null;

    private DeliveredRequest Deliver(RequestQueue.Ready ready, IRequest body)
    {
        // An operator can have a program try again the version that it has rejected.
        if (body is Upgrade && row.State.Rejection is not null)
            inputs.RepeatOffer(row.State.HeldVersion);
        return callers.Deliver(ready, body is BatchRequest batch ? row.CheckFailures(batch) : body);
    }
}
