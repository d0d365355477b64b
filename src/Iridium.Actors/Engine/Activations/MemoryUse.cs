using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Accounts for what a program takes of its node's memory, and for the room that its results need.</summary>
internal sealed class MemoryUse(
    Activation activation,
    CatalogRow row,
    StepChannel steps,
    PendingWork work,
    RequestQueue requests,
    ReplyRouter callers,
    OutputFeed output,
    IActivationHost host
)
{
    /// <summary>Whether fetched failures wait for the next commit, and keep their room until then.</summary>
    private bool _keepsRoom;

    /// <summary>Charges what the node holds apart from the reservation, which can grow with one message.</summary>
    /// <returns>False if the node now holds too much for the tenant.</returns>
    public bool TryHold() =>
        host.TryHold(requests.ResultBytes + callers.DeliveredResultBytes + (steps.Check?.KeptTextBytes ?? 0));

    /// <summary>Updates the program's reservation, and says whether it could be passivated to make room.</summary>
    public void Reserve()
    {
        ProgramState program = steps.Program!;
        bool isPinned = !activation.IsNamed || !row.IsClaimed || !program.IsLive || program.IsCallingHost;
        bool isIdle = !work.HasWork && !steps.IsInFlight && !work.IsInExchange;
        MemoryBudget.Activity activity =
            isPinned ? MemoryBudget.Activity.Pinned
            : isIdle ? MemoryBudget.Activity.Idle
            : MemoryBudget.Activity.Busy;
        // The second copy is for a snapshot, or for the one by which a call is undone.
        long bytes = MemoryBudget.BaseBytes + 2 * program.LiveBytes + output.Subscriptions.Bytes + requests.Keys.Bytes;
        host.Reserve(bytes + program.WaitingBytes, activity, isBlocked: !program.CanRun && !steps.IsInFlight);
    }

    /// <summary>
    /// Returns the room, in bytes, for the large results that wait in the worker; 0 if none can come.
    /// </summary>
    public long ClaimRoom() =>
        !_keepsRoom && steps.Program is { WantedRoom: > 0 } program ? host.ClaimRoom(program.WantedRoom) : 0;

    /// <param name="hadRoom">Whether the step has fetched results.</param>
    /// <param name="needsCommit">Whether a reply waits for the next commit.</param>
    public void NoteStep(bool hadRoom, bool needsCommit)
    {
        _keepsRoom |= hadRoom && needsCommit;
        if (!_keepsRoom && (hadRoom || steps.Program!.WantedRoom == 0))
            host.ReleaseRoom();
    }

    public void NoteCommitted()
    {
        if (_keepsRoom)
            host.ReleaseRoom();
        _keepsRoom = false;
    }
}
