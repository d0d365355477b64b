using System.Text.RegularExpressions;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// Declares how the rows of a table are counted and removed. The count of stored bytes, the deletion of programs and
/// tenants, and the sweep all read <see cref="All"/>.
/// </summary>
/// <remarks>
/// In an expression, the row is <c>r</c>, <c>@column</c> is a column's value and <c>#column</c> its length in bytes.
/// Every byte either counts toward its tenant's limit, or is history that <see cref="HistoryBudget"/> can remove.
/// </remarks>
/// <param name="Size">An expression for a row's size, including its index entries.</param>
internal sealed partial record StoreTable(string Name, string Size)
{
    /// <summary>
    /// The condition that a run <c>u</c> keeps its event. A finished one does while the event's own instance lives,
    /// because only the run leads an erasure there.
    /// </summary>
    public static readonly string KeepsEvent = $"""
        ({Db.Unindexed("u.status")} IN ('queued', 'running', 'waiting', 'failed')
            OR (u.program LIKE '%/{EventNames.OwnKeyPrefix}%'
            AND (SELECT k.ended_at IS NULL FROM iridium_program k WHERE k.tenant = u.tenant AND k.name = u.program)))
        """;

    /// <summary>A deployment that still needs an event; null if the event is history.</summary>
    private static readonly string UnfinishedDeployment = $"""
        (SELECT MAX(CASE WHEN {KeepsEvent} THEN u.deployment END) FROM iridium_run u
            WHERE u.tenant = @tenant AND u.event = @number)
        """;

    private const string HasQueuedRun = """
        (SELECT MAX(CASE WHEN u.status = 'queued' THEN 1 END) FROM iridium_run u
            WHERE u.tenant = @tenant AND u.event = @number) = 1
        """;

    private const string RunsOfEvent = """
        (SELECT COALESCE(SUM(300 + 4 * length(u.program) + length(u.cause) + COALESCE(length(u.short_journal), 0)
            + COALESCE(length(u.outcome), 0) + COALESCE(length(u.traceback), 0) + COALESCE(length(u.call), 0)), 0)
        FROM iridium_run u WHERE u.tenant = @tenant AND u.event = @number)
        """;

    /// <summary>A retry can need all the history of a program that has open failures.</summary>
    private const string HistoryEnd =
        $"(SELECT p.history_end FROM iridium_program p WHERE p.instance = @instance AND {HasNoFailure})";

    private const string HasNoFailure =
        "(SELECT 1 FROM iridium_run f WHERE f.instance = @instance AND f.status = 'failed' LIMIT 1) IS NULL";

    /// <summary>
    /// The catalog. An ended program is not history while it has a result: without that, a repeated call would run
    /// again.
    /// </summary>
    public static StoreTable Programs { get; } =
        new(
            "iridium_program",
            "200 + 5 * #name + 2 * #waits_at + #labels + #crashes + #detail + #tasks + #last_failure + #rejection"
        )
        {
            History = (
                $"""
                @ended_at IS NOT NULL AND @wake_at IS NULL AND {HasNoFailure} AND {HasNoQueuedCall("@")}
                    AND (SELECT 1 FROM iridium_call c WHERE c.tenant = @tenant AND c.instance = @instance
                    AND c.handled_at IS NULL LIMIT 1) IS NULL
                """,
                "@ended_at"
            ),
            Deployment = "(SELECT o.deployment FROM iridium_origin o WHERE o.id = @origin)",
        };

    /// <summary>The other tables in which a tenant can cause more than a few small rows, except its blobs.</summary>
    public static IReadOnlyList<StoreTable> All { get; } =
    [
        new("iridium_journal", "64 + #data")
        {
            IsPartOfProgram = true,
            History = ($"@sequence <= {HistoryEnd}", "@written_at"),
        },
        new("iridium_snapshot", "64 + #data")
        {
            IsPartOfProgram = true,
            History = ($"@sequence < {HistoryEnd}", "@written_at"),
        },
        new("iridium_output", "64 + #data") { IsPartOfProgram = true, History = ("TRUE", "@written_at") },
        new("iridium_call", "100 + 2 * #key + #data")
        {
            IsPartOfProgram = true,
            History = ("@handled_at IS NOT NULL", "@handled_at"),
        },
        new("iridium_surplus", "64 + #data") { IsPartOfProgram = true },
        new("iridium_label", "130 + 3 * #term + 2 * #name") { IsPartOfProgram = true },
        new(
            "iridium_pending",
            "400 + #call_key + #function + #decided_by + #message + #description + #arguments + #result"
        )
        {
            IsPartOfProgram = true,
            ExpiresAt = "purge_at",
        },
        new("iridium_blob_hold", "250 + 2 * #holder") { Kind = StorageKind.Code },
        new("iridium_deployment", "400 + 2 * #name + #handlers + #schedules + #recipe_problem")
        {
            Kind = StorageKind.Code,
            Deployment = "@name",
        },
        // As code, drafts could fill the reserve that lets a full tenant deploy a fix.
        new("iridium_draft", "400 + 2 * #name + #author + #data") { Deployment = "@name", IsDeletedWithTenant = true },
        new("iridium_origin", "500 + 2 * #deployment") { Kind = StorageKind.Code, Deployment = "@deployment" },
        // The deletion of a tenant and its revoked tokens outlive it, and must not count toward a namesake.
        new(
            "iridium_job",
            "500 + #deployment + #goal + #error + #after_name + #selected + #filter_text + #function + #definition"
        )
        {
            HasTenantName = true,
            IsCounted = "@kind <> 'delete_tenant'",
        },
        new("iridium_token", "500 + #name") { HasTenantName = true, IsCounted = "@state = 'active'" },
        new("iridium_outcome", "150 + 3 * #name + #detail") { IsDeletedWithProgram = true },
        new("iridium_occurrence", "100 + #type + #place + #message"),
        new("iridium_failure", "200 + #deployment + #program + #type + #place + #message")
        {
            Deployment = "@deployment",
        },
        new("iridium_failure_count", "100"),
        new("iridium_secret", "100 + 2 * #name + #host + #placement + #ciphertext"),
        new("iridium_webhook", "100 + 2 * #name + 2 * #path + #scheme + #ciphertext"),
        // An event's runs can only be removed with it, so they count as a part of it.
        new("iridium_event", $"300 + #id + #type + #source + 2 * #subject + #addressee + #data + {RunsOfEvent}")
        {
            PagedBy = "number",
            IsQueued = HasQueuedRun,
            IsLog = "TRUE",
            IsCounted = "@data IS NOT NULL",
            History = ($"{UnfinishedDeployment} IS NULL", "@published_at"),
            Deployment = UnfinishedDeployment,
            IsDeletedWithTenant = true,
        },
        new("iridium_fanout", "50 + #routed_to") { IsCounted = "FALSE", IsDeletedWithTenant = true },
        new(
            "iridium_run",
            """
            CASE WHEN @event IS NOT NULL THEN #packed_instance ELSE
                300 + 2 * #deployment + 2 * #program + 2 * #subject + #target + #call + #cause + #outcome + #traceback
            END
            """
        )
        {
            PagedBy = "number",
            IsCounted = "@event IS NULL OR @packed_instance IS NOT NULL",
            IsLog = "@event IS NULL",
            History = ("@ended_at IS NOT NULL AND @status <> 'failed'", "@started_at"),
            Deployment = "@deployment",
            IsDeletedWithProgram = true,
            IsDeletedWithTenant = true,
            ExpiresAt = "expires_at",
            MayExpire = "status <> 'failed'",
        },
        new(
            "iridium_inbox",
            "200 + 2 * (#key + #target + #subject_target + #awaits) + #function + #reason + #arguments"
        )
        {
            PagedBy = "key",
            IsCounted = "@kind <> 'health'",
            IsQueued = "@kind = 'event'",
            Deployment = "@deployment",
            IsDeletedWithTenant = true,
        },
    ];

    /// <summary>What its rows count as, unless they are history.</summary>
    public StorageKind Kind { get; init; }

    /// <summary>The condition that a row counts as <see cref="StorageKind.Queued"/> instead.</summary>
    public string IsQueued { get; init; } = "FALSE";

    /// <summary>The same for <see cref="StorageKind.Log"/>.</summary>
    public string IsLog { get; init; } = "FALSE";

    /// <summary>The condition that a row is history, and the time by which it is removed; null if none is.</summary>
    public (string Condition, string Time)? History { get; init; }

    /// <summary>An expression for the name of the deployment that has caused a row.</summary>
    public string Deployment { get; init; } = "CAST(NULL AS TEXT)";

    /// <summary>The condition that a row is deleted at its <see cref="ExpiresAt"/>.</summary>
    public string MayExpire { get; init; } = "TRUE";

    /// <summary>The condition that a row counts at all.</summary>
    public string IsCounted { get; init; } = "TRUE";

    /// <summary>Whether its column <c>tenant</c> has the name instead of the id.</summary>
    public bool HasTenantName { get; init; }

    /// <summary>If a tenant can have millions of rows: the key by which they are counted in pages.</summary>
    public string? PagedBy { get; init; }

    /// <summary>
    /// Whether its rows are counted with their program, become history with it, and are purged after it.
    /// </summary>
    public bool IsPartOfProgram { get; init; }

    /// <summary>Whether its rows are purged after their programs. It needs an index on tenant and instance.</summary>
    public bool IsDeletedWithProgram
    {
        get => field || IsPartOfProgram;
        init;
    }

    /// <summary>Whether a tenant's deletion removes its rows in pages. It needs an index on <c>tenant</c>.</summary>
    public bool IsDeletedWithTenant { get; init; }

    /// <summary>The indexed column with the time at which the sweep deletes a row; null if it has none.</summary>
    public string? ExpiresAt { get; init; }

    /// <summary>Returns the condition that a program has no redelivered call that its deletion would end.</summary>
    public static string HasNoQueuedCall(string program) =>
        $"""
            (SELECT 1 FROM iridium_run q WHERE q.tenant = {program}tenant AND q.instance = {program}instance
                AND {Db.Unindexed("q.status")} = 'queued' LIMIT 1) IS NULL
            """;

    /// <summary>Returns one of the expressions as SQL.</summary>
    public static SqlText Expand(string expression) =>
        SqlText.Raw($"({Length().Replace(expression, "COALESCE(octet_length(@$1), 0)").Replace("@", "r.")})");

    /// <summary>Returns an expression for the bytes of a row's own values.</summary>
    public static SqlText BytesOf(string table, string? alias = null)
    {
        MatchCollection values = Length()
            .Matches(All.Append(Programs).FirstOrDefault(t => t.Name == table)?.Size ?? "");
        string prefix = alias is null ? "" : $"{alias}.";
        string Term(Match value) => $" + COALESCE(octet_length({prefix}{value.Groups[1]}), 0)";
        return SqlText.Raw($"(0{string.Concat(values.Select(Term))})");
    }

    [GeneratedRegex(@"#(\w+)")]
    private static partial Regex Length();
}
