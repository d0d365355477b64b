namespace Iridium.Actors.Engine.Store;

/// <summary>What bytes outside history are.</summary>
internal enum StorageKind
{
    State,
    Code,

    /// <summary>Work that waits for programs, and goes away when they run.</summary>
    Backlog,
}

/// <summary>What needs room. A full tenant gets no new work, but has reserves with which it can free itself.</summary>
internal enum StorageNeed
{
    /// <summary>A call, an event or anything else that a client adds.</summary>
    NewWork,

    /// <summary>Programs that continue the work which was admitted.</summary>
    Progress,

    /// <summary>A deploy, an upgrade, a retry or a restore.</summary>
    Repair,
}

/// <summary>What a tenant stores, in bytes.</summary>
/// <param name="Stored">Everything but history, including <see cref="Code"/> and <see cref="Backlog"/>.</param>
internal readonly record struct StorageCount(long Stored, long History)
{
    /// <summary>Lets a tenant with a very small limit deploy a script with its imports.</summary>
    private const long MinRepairBytes = 1 << 20;

    public long Code { get; init; }

    public long Backlog { get; init; }

    /// <summary>The rows that were read, as a measure of what the next count will cost.</summary>
    public long Rows { get; init; }

    /// <summary>The deployment with the most stored bytes; null if none has any.</summary>
    public (string Name, long Bytes)? Largest { get; init; }

    /// <summary>Returns whether more bytes fit.</summary>
    /// <remarks>
    /// Progress ignores the backlog, which could otherwise never drain. A repair is possible however much else is
    /// stored, as long as the code alone fits into the reserve: the program to be fixed may have overshot by far.
    /// </remarks>
    public bool HasRoom(StorageNeed need, long bytes, long limit) =>
        need switch
        {
            StorageNeed.Progress => Stored - Backlog + bytes - limit <= limit / 4,
            StorageNeed.Repair => Math.Min(Stored - limit, Code) + bytes <= Math.Max(limit / 2, MinRepairBytes),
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
