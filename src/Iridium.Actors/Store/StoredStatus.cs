using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>Relates what the catalog records about a program to the status that users see.</summary>
/// <remarks>
/// The catalog records whether a program is in memory, and only the node of an active program knows what it is doing.
/// The column <c>status</c> divides the passivated programs into idle, waiting and failed ones, so that its indexes
/// serve those filters. A <see cref="CatalogState"/> has <see cref="Passivated"/> for all three.
/// </remarks>
internal static class StoredStatus
{
    /// <summary>The program has not ended, and is not in memory.</summary>
    public const ProgramStatus Passivated = ProgramStatus.Idle;

    /// <summary>The codes of passivated programs, as a list in SQL.</summary>
    public static readonly SqlText PassivatedCodes = $"(2, 3, 6)";

    /// <summary>The code of a passivated program that is <see cref="ProgramStatus.Failing"/>.</summary>
    public const long FailedService = 3;

    /// <summary>The stored codes are ordered, for ranges of an index: those from this one cannot run.</summary>
    public const long FirstStopped = 7;

    /// <summary>The stored codes from this one have ended.</summary>
    public const long FirstFinal = 8;

    private const long Waiting = (long)ProgramStatus.Waiting;

    /// <summary>All codes, in ascending order. Throttled, Restarting and Suspended are never stored.</summary>
    private static readonly long[] Codes = [1, Waiting, FailedService, 5, 6, 7, 8, 9, 10, 11];

    /// <param name="dismissed">See <see cref="ProgramRecord.DismissedFailures"/>.</param>
    public static long CodeOf(CatalogState state, long dismissed) =>
        state.Status != Passivated ? (long)state.Status
        : state.UnobservedFailures > dismissed ? FailedService
        : state.WaitsAt is null ? (long)Passivated
        : Waiting;

    public static ProgramStatus FromCode(long code) =>
        code is Waiting or FailedService ? Passivated : (ProgramStatus)code;

    /// <summary>Returns the codes of the rows that a query asks for.</summary>
    public static long[] CodesOf(ProgramQuery query) =>
        query.Status switch
        {
            null or ProgramStatus.Suspended when query.IsAlive => [.. Codes.Where(code => code < FirstFinal)],
            null or ProgramStatus.Suspended => Codes,
            ProgramStatus.Failed when query.IsShownStatus => [FailedService, (long)ProgramStatus.Failed],
            ProgramStatus.Failing => [FailedService],
            ProgramStatus.Throttled or ProgramStatus.Restarting => [],
            { } status => [(long)status],
        };

    /// <summary>Returns the value of the column <c>waits_at</c>, which only a passivated program has.</summary>
    public static byte[]? PlaceOf(CatalogState state) =>
        state is { Status: Passivated, WaitsAt: { } place } ? ColumnCodec.Encode(place.ToString()) : null;

    public static SourceLocation? ReadPlace(byte[]? bytes) =>
        bytes is not null && SourceLocation.TryParse(ColumnCodec.DecodeText(bytes), out SourceLocation? place)
            ? place
            : null;

    /// <summary>Adds the open failures of a row to a description. An activation does not know of dismissals.</summary>
    public static ProgramDescription WithFailures(ProgramDescription description, ProgramRecord record)
    {
        if (record.OpenFailures == 0 || description.HasEnded)
            return description;
        bool cannotRun =
            description.Status is ProgramStatus.Stalled or ProgramStatus.Faulted or ProgramStatus.Suspended;
        return description with
        {
            Status = cannotRun ? description.Status : ProgramStatus.Failing,
            OpenFailures = record.OpenFailures,
        };
    }
}
