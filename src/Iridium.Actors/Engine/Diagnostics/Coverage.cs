using System.Diagnostics.Metrics;

namespace Iridium.Actors.Engine.Diagnostics;

/// <summary>
/// Counts how often the protocol takes its rare branches. The simulator listens, and reports those that no seed has
/// reached.
/// </summary>
internal static class Coverage
{
    public const string MeterName = "Iridium.Coverage";

    private static readonly Counter<long> Branches = new Meter(MeterName).CreateCounter<long>("iridium.rare_branches");

    public static void Reach(RareBranch branch)
    {
        if (Branches.Enabled)
            Branches.Add(1, new KeyValuePair<string, object?>("branch", branch));
    }
}

/// <summary>The branches of the protocol that only a fault or an unusual order of events leads to.</summary>
internal enum RareBranch
{
    ClaimLostBeforeReplay,
    CommitFenced,
    CommitFailed,
    RequestFromLostHistory,
    RequestForDeletedInstance,
    OutdatedCreation,
    RequestOutdated,
    RequestPassedToSuccessor,
    RequestsPutBack,
    ActivationDropped,
    ActivationDiscarded,
    RowFoundTaken,
    WorkerLostAtRest,
    WorkerLostInStep,
    WorkerLostWhilePassivating,
    PassivationDeclined,
    ProgramParked,
    PassivationTimedOut,
    ProbationPassed,
    WaitingForMemory,

    RetryMerged,
    RequestTimedOut,
    ResendBackedOff,
    AcceptedCallLost,
    OneWayCallHeldBack,
    ResultAskedBeforeDelivery,

    PlacementObsolete,
    PlacementDisagreed,
    ForwardedWithoutStore,
    OwnerUnreachable,
    OwnerWithoutLease,
    OwnRowWithoutActivation,
    EndedProgramReplaced,
    ProgramReserved,
    ProgramQuarantined,
    OrphanWoken,
    ProgramRebalanced,
    QueryWithoutLease,

    LeaseExpired,
    LeaseLost,
    LeaseDenied,
    BecameStandby,
    MessageRelayed,
    LeaseRevoked,
    RewindAccepted,
    WriteProbeFailed,

    NodeRemoved,
    BrokenLinkResolved,
    NodeIsolated,
    JoinerKeptOut,

    NodeReleased,
    WakeDeferred,
    EventHeld,
    JobStepRepeated,
    BatchProgramPostponed,
}
