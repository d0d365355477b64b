using System.Collections.Immutable;

namespace Iridium.Actors.Engine.Store;

/// <summary>How many programs are in each status, and how many wait at each line.</summary>
/// <param name="Statuses">The statuses that have programs, in the order of their values.</param>
/// <param name="Lines">The lines at which programs wait, the most frequent first; at most 1,000.</param>
internal sealed record ProgramSummary(ImmutableArray<StatusCount> Statuses, ImmutableArray<LineCount> Lines)
{
    /// <summary>The number of programs in all statuses.</summary>
    public long Total => Statuses.Sum(status => status.Count);
}

/// <summary>The number of programs in a status.</summary>
internal sealed record StatusCount(ProgramStatus Status, long Count);

/// <summary>The number of programs that wait at a line.</summary>
/// <param name="WaitingAt">Their <see cref="ProgramDescription.WaitingAt"/>.</param>
internal sealed record LineCount(SourceLocation WaitingAt, long Count);
