using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Decides whether a request that arrives is queued or turned away.</summary>
internal sealed class RequestIntake(
    Activation activation,
    CatalogRow row,
    RequestQueue requests,
    ReplyRouter callers,
    OwnershipCheck ownership,
    ActivationSettings node,
    IActivationHost host
)
{
    /// <param name="isStarting">Whether the program has yet to be loaded.</param>
    /// <returns>False if the request was turned away.</returns>
    public bool TryAdd(Requester requester, bool isStarting)
    {
        Request request = requester.Request;
        callers.Add(requester.Address);
        // A retry may have taken the row and left work in it. Only a commit reveals that, and ends this activation.
        if (request.Body is Wake && activation.IsNamed && row.IsClaimed)
            row.RequireWrite();
        activation.HasPreferredNode |= request.Body is MoveTo;
        if (request.Body is FailuresClosed)
            row.NoteRepair();
        if (request.Body is Invoke { Event: { } mark })
            (row.EventPosition, row.EventVersion) = (mark.Position, mark.Version);
        if (request.Body is CheckCall check)
            host.AskAgain(check.Message);
        if ((FindRejection(request) ?? Enqueue(requester, isStarting)) is { } rejection)
        {
            callers.TurnAway(requester, rejection);
            return false;
        }
        if (request.Body is not Invoke)
            ownership.Request();
        return true;
    }

    /// <summary>Returns why an event must wait for a release of the application; null for any other request.</summary>
    public Busy? FindMissingHost(Request request) =>
        request.Body is Invoke { Event: not null }
        && activation.AwaitedUpgrade is { } offer
        && offer.Version > row.State.HeldVersion
            ? new Busy($"its node cannot serve version {offer.Version}, because of {offer.Obstacle}")
            : null;

    /// <summary>Drops the queued requests, and tells their senders to repeat them for the next activation.</summary>
    public void Dismiss()
    {
        callers.Dismiss();
        requests.TakeAll();
    }

    private IResponse? FindRejection(Request request)
    {
        if (request.Generation is { } generation && generation != host.Generation)
        {
            Coverage.Reach(RareBranch.RequestFromLostHistory);
            return new Busy("the store has gone back in time");
        }
        if (activation.IsPaused)
        {
            string deployment = activation.Template.Deployment;
            return activation.Tenant.StateOf(deployment) is DeploymentState.Paused and var state
                ? new Busy(DeploymentStates.Explain(deployment, state)) { IsSuspended = true }
                : new Busy("it is being paused");
        }
        // No commit fences these, and another node may have taken the program and changed it.
        if (request.Body is Query or Inspect or ReadVariables && activation.IsNamed && !host.HasLease)
        {
            Coverage.Reach(RareBranch.QueryWithoutLease);
            return new Busy($"its node {node.Alias} has no lease");
        }
        ProgramRecord record = activation.Record;
        if (request.Instance != 0 && request.Instance != record.Instance && request.Instance != record.Sender)
        {
            // Until its claim is committed, the other instance may be the one that has the name.
            if (!row.IsClaimed)
                return new Busy("it is being activated");
            Coverage.Reach(RareBranch.RequestForDeletedInstance);
            return Failed.Deleted(activation.Id);
        }
        return null;
    }

    /// <returns>Null if the request was queued.</returns>
    private Busy? Enqueue(Requester requester, bool isStarting)
    {
        // Only a duplicate is turned away. Otherwise the program could be admitted, and passivated again, between any
        // two attempts.
        bool isWaiting =
            isStarting && activation.Published.Status == ProgramStatus.Stalled && requests.Contains(requester);
        return isWaiting || !requests.TryAdd(requester)
            ? new Busy(activation.Description.Detail ?? "it has too many requests")
            : null;
    }
}
