using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Takes a program through what precedes its first step: memory, a seat in a worker, a turn on probation if it is a
/// suspect, and its history from the store.
/// </summary>
internal sealed class ProgramLoader(
    Activation activation,
    CatalogRow row,
    ActivationSettings node,
    IActivationHost host
)
{
    /// <summary>
    /// How long a recovered program waits for the request that activated it, which may have been withdrawn.
    /// </summary>
    private static readonly TimeSpan ClaimDelay = TimeSpan.FromMilliseconds(100);

    private bool _isLoading;
    private bool _isClaimDue;

    /// <summary>
    /// Whether the program's last owner did not passivate it. The record of crashes keeps that known if an earlier
    /// attempt to recover it has been given up.
    /// </summary>
    private bool WasInterrupted =>
        activation.Record.State.Status == ProgramStatus.Running || activation.Crashes is { Interruptions: > 0 };

    public void WaitForMemory()
    {
        Coverage.Reach(RareBranch.WaitingForMemory);
        activation.Stall(node.Alias, "waiting for memory");
    }

    /// <summary>Lets the program overtake others that wait for memory, if a durable program waits for it.</summary>
    public void NoteRequest(Request request)
    {
        if (request.Generation is not null)
            host.ExpediteAdmission();
    }

    /// <summary>Starts to load an admitted program, once. Call it again while the program waits for a worker.</summary>
    /// <returns>Whether to open the program now, because it is new and has nothing to load.</returns>
    public bool Load()
    {
        if (_isLoading)
            return false;
        // A step has the time at which it was made, so one that waited for its worker would shorten the program's
        // timeouts. A suspect would also use up its turn on probation.
        if (!host.TakeSeat())
        {
            activation.Description = activation.Description with { Detail = "waiting for a worker" };
            return false;
        }
        _isLoading = true;
        if (activation.IsNew && !row.IsClaimed)
            return true;
        // A suspect in the death of a worker process needs no turn, because each of its steps runs alone there.
        bool mayHaveCrashedNode =
            activation.Record.State.Status == ProgramStatus.Running || !activation.Tenant.ProgramsWorker.IsProcess;
        if (row.IsClaimed)
            host.Load(claim: null);
        else if (activation.Crashes is { IsOnProbation: true } crashes && mayHaveCrashedNode)
            host.TakeTurn(Quarantine.MaxGroupOf(crashes));
        else
            host.Load(activation.Crashes is null ? null : row.Claim);
        return false;
    }

    /// <summary>Lets a parked program be loaded again.</summary>
    public void Unload() => _isLoading = false;

    /// <param name="group">How many suspects share the turn.</param>
    public void LoadOnProbation(int group)
    {
        row.JoinGroup(group);
        host.Load(row.Claim);
    }

    /// <summary>Returns what the program's first step gives to its worker.</summary>
    /// <param name="stored">Null for a new program.</param>
    public Opening Open(StoredProgram? stored)
    {
        bool isFailover = WasInterrupted && !row.IsClaimed;
        if (stored is not null)
        {
            // After a crash, the load has written the claim.
            if (activation.Crashes is not null)
                row.NoteClaimed();
            host.StartTimer(ActivationTimer.Claim, ClaimDelay);
        }
        return new Opening(
            activation.Id,
            new StoredVersion(activation.Template, activation.Image),
            node.RuntimeOptions,
            activation.Tenant.ProgramLimits,
            node.Alias,
            isFailover,
            stored,
            activation.Secret
        )
        {
            RunningCalls = host.RunningCalls,
        };
    }

    /// <summary>The claim waits for the request that caused the activation, so that they share one commit.</summary>
    public bool MayGoLive(bool hasRequests) => hasRequests || !activation.IsNamed || row.IsClaimed || _isClaimDue;

    public void StopWaitingForRequest() => _isClaimDue = true;
}
