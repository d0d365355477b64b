using Iridium.Palladium.Errors;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Diagnostics;

/// <summary>The runtime's log messages. Their category is <see cref="Category"/>.</summary>
internal static partial class Log
{
    public const string Category = Telemetry.Name;

    /// <summary>Escapes control characters, because what a program wrote is untrusted.</summary>
    public static string Escape(string text)
    {
        text = Shorten(text);
        return text.Any(char.IsControl)
            ? string.Concat(text.Select(c => char.IsControl(c) ? $"\\u{(int)c:X4}" : c.ToString()))
            : text;
    }

    /// <summary>Cuts a text that a worker has chosen to a length that a log line or a row can hold.</summary>
    public static string Shorten(string text)
    {
        const int MaxLength = 16_000;
        return Excerpt.Of(text, MaxLength, "...");
    }

    [LoggerMessage(1, LogLevel.Warning, "Program {Program} of tenant {Tenant} failed in {Function} with {Failure}")]
    public static partial void ProgramFailed(
        this ILogger logger,
        string tenant,
        string program,
        string function,
        string failure
    );

    [LoggerMessage(2, LogLevel.Error, "Program {Program} of tenant {Tenant} is quarantined: {Reason}")]
    public static partial void ProgramFaulted(this ILogger logger, string tenant, string program, string reason);

    [LoggerMessage(
        3,
        LogLevel.Error,
        "The activation of program {Program} of tenant {Tenant} failed unexpectedly. "
            + "This is a bug in Iridium; nothing was committed"
    )]
    public static partial void ActivationCrashed(
        this ILogger logger,
        Exception exception,
        string tenant,
        string program
    );

    [LoggerMessage(4, LogLevel.Warning, "Program {Program} of tenant {Tenant} is stalled: {Reason}")]
    public static partial void ProgramStalled(this ILogger logger, string tenant, string program, string reason);

    [LoggerMessage(26, LogLevel.Warning, "This node cannot serve all versions that are in use. {Change}")]
    public static partial void ContractBroken(this ILogger logger, string change);

    [LoggerMessage(5, LogLevel.Warning, "This node hosts no named programs: {Reason}")]
    public static partial void StoreProblem(this ILogger logger, string reason);

    [LoggerMessage(
        6,
        LogLevel.Warning,
        "Node {Node} uses another store than this node. "
            + "Only the nodes with the cluster's store host named programs; set the same iridium.store.location on "
            + "all nodes"
    )]
    public static partial void StoreMismatch(this ILogger logger, string node);

    [LoggerMessage(7, LogLevel.Warning, "Host function {Function} failed for {Program} of tenant {Tenant}")]
    public static partial void HostFunctionFailed(
        this ILogger logger,
        Exception exception,
        string function,
        string program,
        string tenant
    );

    [LoggerMessage(8, LogLevel.Error, "{Operation} failed")]
    public static partial void OperationFailed(this ILogger logger, Exception exception, string operation);

    [LoggerMessage(
        9,
        LogLevel.Warning,
        "A call that program {Program} of tenant {Tenant} sent to {Recipient} was not delivered: {Reason}"
    )]
    public static partial void SendDropped(
        this ILogger logger,
        string tenant,
        string program,
        string recipient,
        string reason
    );

    [LoggerMessage(
        EventId = 23,
        Message = "Program {Program} of tenant {Tenant}, logger {PythonLogger}, trace {TraceId}: {Message}"
    )]
    public static partial void ProgramLogged(
        this ILogger logger,
        LogLevel level,
        string tenant,
        string program,
        string pythonLogger,
        string traceId,
        string message
    );

    [LoggerMessage(
        24,
        LogLevel.Warning,
        "The programs of tenant {Tenant} log more than {Rate} records per second; {Count} were left out. "
            + "Their output has all that they logged, and their histories have their failures"
    )]
    public static partial void ProgramLogsDropped(this ILogger logger, string tenant, int rate, long count);

    [LoggerMessage(20, LogLevel.Information, "The store has no live cluster, so this node forms a new one")]
    public static partial void FoundedCluster(this ILogger logger);

    [LoggerMessage(21, LogLevel.Warning, "This node has not joined its cluster, and keeps trying. {Reason}")]
    public static partial void NotJoined(this ILogger logger, string reason);

    [LoggerMessage(
        110,
        LogLevel.Information,
        "Node {Node} runs the programs of this store, and this node is not in a cluster with it. This node is a "
            + "standby: it serves requests through the store, and takes over when no other node has a lease"
    )]
    public static partial void BecameStandby(this ILogger logger, string node);

    [LoggerMessage(111, LogLevel.Information, "This node is no longer a standby, and runs programs")]
    public static partial void LeftStandby(this ILogger logger);

    [LoggerMessage(22, LogLevel.Error, "This node stops, because {Reason}. Restart it to rejoin its cluster")]
    public static partial void Removed(this ILogger logger, string reason);

    [LoggerMessage(27, LogLevel.Error, "This node stops, because its actor '{Actor}' has failed. Restart the node")]
    public static partial void ActorStopsNode(this ILogger logger, Exception exception, string actor);

    [LoggerMessage(28, LogLevel.Error, "The actor '{Actor}' has failed, and is restarted")]
    public static partial void ActorRestarts(this ILogger logger, Exception exception, string actor);

    [LoggerMessage(25, LogLevel.Warning, "Node {Node} is removed from the cluster, because {Reason}")]
    public static partial void NodeRemoved(this ILogger logger, string node, string reason);

    [LoggerMessage(
        40,
        LogLevel.Warning,
        "Program {Program} of tenant {Tenant} rejected version {Version}, and continues unchanged. "
            + "Its description has the reason"
    )]
    public static partial void UpgradeRejected(this ILogger logger, string tenant, string program, int version);

    [LoggerMessage(
        47,
        LogLevel.Warning,
        "A health event of tenant {Tenant} will not reach the application, because too many wait. "
            + "Check its event handler."
    )]
    public static partial void HealthEventMissed(this ILogger logger, string tenant);

    [LoggerMessage(
        48,
        LogLevel.Warning,
        "The schedules of {Deployment} of tenant {Tenant} wait for room below its limit {Limit}"
    )]
    public static partial void SchedulesWait(this ILogger logger, string deployment, string tenant, string limit);

    [LoggerMessage(
        50,
        LogLevel.Warning,
        "The lease of node {Node} is revoked, so its programs can resume elsewhere. "
            + "Its process has ended, or it has not renewed the lease although the store is available"
    )]
    public static partial void LeaseRevoked(this ILogger logger, string node);

    [LoggerMessage(
        51,
        LogLevel.Warning,
        "This node has lost its lease, and leaves its programs to the other nodes. "
            + "It is not ready until it has a new lease"
    )]
    public static partial void LeaseLost(this ILogger logger);

    [LoggerMessage(
        60,
        LogLevel.Error,
        "The store has gone back in time: a replica that lagged was promoted, or a backup was restored. "
            + "The latest commits to {Store} are lost. "
            + "This node has dropped its programs, and continues from what the store holds. "
            + "Repeat the deploys, deletions and revocations that were lost"
    )]
    public static partial void StoreWentBack(this ILogger logger, string store);

    [LoggerMessage(
        152,
        LogLevel.Warning,
        "The store's clock has been set back by {Step}. Schedules, timers and waiting events follow the present time. "
            + "What became due or expired while the clock was ahead has happened early"
    )]
    public static partial void ClockWentBack(this ILogger logger, TimeSpan step);

    [LoggerMessage(
        95,
        LogLevel.Warning,
        "{Function}() names the rate limit {Limit}, which does not exist, so its calls are not limited. "
            + "Declare it with AddRateLimit, or run `iridium rate-limits set`"
    )]
    public static partial void RateLimitUndefined(this ILogger logger, string function, string limit);

    [LoggerMessage(10, LogLevel.Information, "Node {Node} has failed. Programs to recover: {Count}")]
    public static partial void Recovering(this ILogger logger, int count, string node);

    [LoggerMessage(
        11,
        LogLevel.Warning,
        "An event {Type} of tenant {Tenant} does not match its declaration, so the runs that it does not fit fail: "
            + "{Reason}"
    )]
    public static partial void EventMismatch(this ILogger logger, string type, string tenant, string reason);

    [LoggerMessage(12, LogLevel.Warning, "The usage of tenant {Tenant} may lack {Fuel} fuel: {Reason}")]
    public static partial void UsageNotRecorded(this ILogger logger, string tenant, long fuel, string reason);

    [LoggerMessage(
        80,
        LogLevel.Warning,
        "The worker {Process} of {Owner} has ended, because {Reason}. "
            + "Named programs continue in another, and unnamed scripts are lost"
    )]
    public static partial void WorkerFailed(this ILogger logger, int process, string owner, string reason);

    [LoggerMessage(
        81,
        LogLevel.Warning,
        "Workers are not confined, because {Reason}. A program that escapes its VM has the rights of this node's user"
    )]
    public static partial void WorkersUnconfined(this ILogger logger, string reason);

    [LoggerMessage(
        83,
        LogLevel.Warning,
        "The native worker {Path} cannot be used, so this node uses managed workers, which start more slowly. Publish "
            + "the application again, or use a system with a newer glibc. {Problem}"
    )]
    public static partial void NativeWorkerUnusable(this ILogger logger, string path, string problem);

    [LoggerMessage(
        82,
        LogLevel.Warning,
        "{Count} workers are waiting to start, the first for {Seconds} s. This node has {Cores} cores, and runs "
            + "at most {MaxWorkers} (iridium.isolation.max-workers) in {Mebibytes} MiB. Add cores or memory, raise "
            + "that setting, or let small tenants share a worker"
    )]
    public static partial void WorkersWaiting(
        this ILogger logger,
        int count,
        long seconds,
        int cores,
        int maxWorkers,
        long mebibytes
    );

    [LoggerMessage(100, LogLevel.Error, "Version {Version} of the recipe {Recipe} cannot be installed: {Error}")]
    public static partial void RecipeInvalid(this ILogger logger, string recipe, int version, string error);

    [LoggerMessage(
        101,
        LogLevel.Warning,
        "The source of the recipe {Recipe} has changed, but its version is still {Version}, so the tenants that have "
            + "it keep the earlier source. Raise the version in AddRecipe"
    )]
    public static partial void RecipeChanged(this ILogger logger, string recipe, int version);

    [LoggerMessage(
        102,
        LogLevel.Information,
        "Version {Version} of the recipe {Recipe} is rolled out. Tenants: {Updated}"
    )]
    public static partial void RecipeRolledOut(this ILogger logger, string recipe, int version, long updated);

    [LoggerMessage(
        103,
        LogLevel.Warning,
        "Version {Version} of the recipe {Recipe} has reached {Updated} of its tenants, and has left {Behind} behind. "
            + "`iridium recipes behind` says why. If you correct the recipe, raise its version again"
    )]
    public static partial void RecipeLeftBehind(
        this ILogger logger,
        string recipe,
        int version,
        long updated,
        long behind
    );

    [LoggerMessage(
        84,
        LogLevel.Warning,
        "Whoever reaches the cluster's port can make this process fetch any URL, by naming it in a certificate. Add "
            + "<RuntimeHostConfigurationOption Include=\"System.Security.Cryptography.AiaDownloadLimit\" "
            + "Value=\"0\" /> to the application's project file"
    )]
    public static partial void CertificatesCauseDownloads(this ILogger logger);
}
