using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Store;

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

    private static readonly ProgramStatus[] Runnable =
    [
        ProgramStatus.Running,
        ProgramStatus.Waiting,
        ProgramStatus.Failing,
        ProgramStatus.Stalled,
        ProgramStatus.Idle,
    ];

    private static readonly ProgramStatus[] Alive = [.. Runnable, ProgramStatus.Faulted];

    /// <summary>Throttled, Restarting and Suspended are never stored.</summary>
    private static readonly ProgramStatus[] All =
    [
        .. Alive,
        ProgramStatus.Completed,
        ProgramStatus.Failed,
        ProgramStatus.Terminated,
        ProgramStatus.Lost,
    ];

    private static readonly SqlText RunnableNames = StoredName.List(Runnable);
    private static readonly SqlText AliveNames = StoredName.List(Alive);

    /// <summary>Returns the condition that the program with an alias has not ended.</summary>
    public static SqlText IsAlive(string program) => $"({SqlText.Raw(program)}.status IN {AliveNames})";

    /// <summary>Returns the condition that the program with an alias has neither ended nor faulted.</summary>
    public static SqlText CanRun(string program) => $"({SqlText.Raw(program)}.status IN {RunnableNames})";

    /// <summary>Returns the value of the column <c>status</c>.</summary>
    /// <param name="isFailing">Whether a run of the program is an open failure.</param>
    public static ProgramStatus Of(CatalogState state, bool isFailing) =>
        state.Status != Passivated ? state.Status
        : isFailing ? ProgramStatus.Failing
        : state.WaitsAt is null ? Passivated
        : ProgramStatus.Waiting;

    public static ProgramStatus ToState(ProgramStatus stored) =>
        stored is ProgramStatus.Waiting or ProgramStatus.Failing ? Passivated : stored;

    /// <summary>Returns the status with which a row is described and counted.</summary>
    public static ProgramStatus Described(ProgramStatus stored) =>
        stored == ProgramStatus.Failing ? ProgramStatus.Failed : stored;

    /// <summary>Returns the statuses of the rows that a query asks for.</summary>
    public static ProgramStatus[] Matching(ProgramQuery query) =>
        query.Status switch
        {
            null or ProgramStatus.Suspended => query.IsAlive ? Alive : All,
            ProgramStatus.Failed => [ProgramStatus.Failing, ProgramStatus.Failed],
            { } status => All.Contains(status) ? [status] : [],
        };

    /// <summary>Returns the value of the column <c>waits_at</c>, which only a passivated program has.</summary>
    public static byte[]? PlaceOf(CatalogState state) =>
        state is { Status: Passivated, WaitsAt: { } place } ? ColumnCodec.Encode(place.ToString()) : null;

    public static SourceLocation? ReadPlace(byte[]? bytes) =>
        bytes is not null && SourceLocation.TryParse(ColumnCodec.DecodeText(bytes), out SourceLocation? place)
            ? place
            : null;

    /// <summary>Adds the open failures of a row to a description. An activation does not count them.</summary>
    public static ProgramDescription WithFailures(ProgramDescription description, ProgramRecord record)
    {
        if (record.OpenFailures == 0 || description.HasEnded)
            return description;
        bool cannotRun =
            description.Status is ProgramStatus.Stalled or ProgramStatus.Faulted or ProgramStatus.Suspended;
        return description with
        {
            Status = cannotRun ? description.Status : ProgramStatus.Failed,
            OpenFailures = record.OpenFailures,
        };
    }
}
