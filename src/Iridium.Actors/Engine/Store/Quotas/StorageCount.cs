namespace Iridium.Actors.Engine.Store;

/// <summary>What some bytes are.</summary>
internal enum StorageKind
{
    State,
    Code,

    /// <summary>Events whose handlers have yet to start.</summary>
    Queued,

    /// <summary>The rows of other events and of runs, which say what has happened.</summary>
    Log,
}

/// <summary>What needs room. A limit stops new work, and never makes the work that has started wait.</summary>
internal enum StorageNeed
{
    /// <summary>An event, or anything else that a client stores.</summary>
    NewData,

    /// <summary>A new run: a client's call, or the handler of an event.</summary>
    Start,

    /// <summary>What a run adds after its start. Without room, that run fails.</summary>
    Progress,

    /// <summary>A deploy or an upgrade.</summary>
    Code,
}

/// <summary>What a tenant stores, in bytes.</summary>
/// <param name="Stored">Everything but history, including <see cref="Code"/> and <see cref="Queued"/>.</param>
internal readonly record struct StorageCount(long Stored, long History)
{
    /// <summary>Lets a tenant with a very small limit deploy a script, and finish its runs.</summary>
    private const long MinReserveBytes = 1 << 20;

    public long Code { get; init; }

    public long Queued { get; init; }

    /// <summary>The rows that were read, as a measure of what the next count will cost.</summary>
    public long Rows { get; init; }

    /// <summary>The deployment with the most stored bytes; null if none has any.</summary>
    public (string Name, long Bytes)? Largest { get; init; }

    /// <summary>Returns up to how many bytes the runs that have started may grow: four times the limit.</summary>
    public static long CeilingOf(long limit) => Math.Max(4 * Math.Min(limit, long.MaxValue / 8), MinReserveBytes);

    /// <summary>Returns whether more bytes fit.</summary>
    /// <remarks>
    /// Runs ignore the queued events, which only runs can remove. A deploy is possible however much else is stored, as
    /// long as the code alone fits into the reserve: the program to be fixed may have overshot by far.
    /// </remarks>
    public bool HasRoom(StorageNeed need, long bytes, long limit) =>
        need switch
        {
            StorageNeed.Start => Stored - Queued + bytes <= limit,
            StorageNeed.Progress => Stored - Queued + bytes <= CeilingOf(limit),
            StorageNeed.Code => Math.Min(Stored - limit, Code) + bytes <= Math.Max(limit / 2, MinReserveBytes),
            _ => Stored + bytes <= limit,
        };

    /// <param name="problem">The start of the message, which says how much is stored.</param>
    public QuotaExceededException Refuse(string problem, long limit)
    {
        string cause = Largest is var (name, bytes)
            ? $"The deployment '{name}' stores the most: {bytes:N0} bytes. "
            : "";
        return new QuotaExceededException(
            nameof(TenantLimits.MaxStoredBytes),
            $"{problem}; its limit is {limit:N0} (MaxStoredBytes). {cause}"
                + "Retry or dismiss failures, discard waiting events, delete programs or deployments, "
                + "or raise the limit."
        );
    }
}
