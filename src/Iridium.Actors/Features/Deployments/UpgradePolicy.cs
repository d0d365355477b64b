using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Features.Deployments;

/// <summary>Decides which instances an <see cref="UpgradeStep"/> acts on, and how it counts them.</summary>
internal static class UpgradePolicy
{
    /// <summary>Selects the next instances that are behind.</summary>
    /// <param name="read">A page of the instances of each earlier version, in the order of their names.</param>
    /// <returns>Null if there are no more.</returns>
    public static JobSelection? Select(IEnumerable<ProgramRecord> read, int pageSize, int limit)
    {
        List<long> selected = [];
        string? after = null;
        var merged = CatalogQueries.Sort(read.DistinctBy(one => one.Instance), ProgramOrder.Name);
        foreach (ProgramRecord program in merged.Take(pageSize))
        {
            after = program.Id.Name;
            if (!program.State.Status.IsFinal)
                selected.Add(program.Instance);
            if (selected.Count == limit)
                break;
        }
        return after is null ? null : new JobSelection(selected, after);
    }

    /// <returns>Null if the instance must be asked to upgrade.</returns>
    public static JobOutcomeStatus? Examine(ProgramRecord program, int target)
    {
        if (program.Origin.Version >= target)
            return JobOutcomeStatus.Succeeded;
        bool wasRestored = program.State.HeldVersion >= target && program.State.Rejection is null;
        bool cannotRun = program.Suspension is not null || program.State.Status == ProgramStatus.Faulted;
        return wasRestored || cannotRun ? NotUpgraded(program) : null;
    }

    /// <summary>A stalled instance needs its upgrade in order to run, so leaving it behind is a failure.</summary>
    public static JobOutcomeStatus NotUpgraded(ProgramRecord program) =>
        program.State.Status == ProgramStatus.Stalled ? JobOutcomeStatus.Failed : JobOutcomeStatus.Skipped;

    /// <returns>Null if the failure is the node's and not the instance's, so that the step is repeated.</returns>
    public static JobOutcomeStatus? OutcomeOf(IResponse response, ProgramRecord program, int target) =>
        response switch
        {
            Descriptions { Programs: [var after] } when after.Version >= target => JobOutcomeStatus.Succeeded,
            Descriptions { Programs: [var after] } when after.Rejection?.Version >= target => JobOutcomeStatus.Failed,
            Failed { Kind: FailureKind.StoreUnavailable or FailureKind.NodeUnavailable } => null,
            Failed { Kind: FailureKind.Rejected } => JobOutcomeStatus.Failed,
            _ => NotUpgraded(program),
        };
}
