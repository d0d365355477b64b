using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.Runs;

namespace Iridium.Actors.Engine.Store;

/// <summary>A catalog row that this transaction has locked.</summary>
/// <param name="Record">
/// It lacks its tasks, its long texts, and all of its last failure but the time, because a page of programs could
/// otherwise have hundreds of megabytes. So it must not be written back.
/// </param>
internal sealed record LockedProgram(long Instance, long Tenant, long Origin, ProgramRecord Record, bool HasClosure);

/// <summary>Reads and writes single rows of the catalog.</summary>
internal static class CatalogTable
{
    /// <summary>What <see cref="Read"/> needs from a program <c>p</c> and its origin <c>o</c>.</summary>
    public static readonly SqlText Columns = $"{SmallColumns}, p.detail, p.tasks, p.last_failure, p.rejection";

    private static SqlText SmallColumns =>
        $"""
            p.instance, p.name, o.deployment, o.version, o.template, o.image, o.kind, p.created_at, p.epoch, p.status,
            p.owner, p.wake_at, p.ended_at, p.exit_code, p.restarts, p.calls, p.fuel, p.memory_bytes, p.failures,
            p.crashes, p.held_version, p.reserved_until, p.waits_at,
            p.labels, p.preferred_node, p.sender, p.previous_deletion, p.started_by, p.parent,
            p.parent_sender, p.old_calls, {PauseTable.OfProgram} AS pause,
            {DeploymentStates.Of($"p.tenant", $"o.deployment")} AS deployment_state,
            (SELECT COUNT(*) {RunRepairs.FailedOf($"p.instance")}) AS open_failures,
            {RunRepairs.Columns}, {CommitPage.AreLeft} AS has_surplus
            """;

    /// <summary>
    /// A condition on a row of <c>iridium_program</c>: neither its deployment nor its tenant has been deleted. Every
    /// read by name and every commit requires it; see <see cref="DeletionJobs"/>.
    /// </summary>
    public static readonly SqlText IsVisible =
        $"((SELECT own.deleted_by FROM iridium_origin own WHERE own.id = origin) IS NULL)";

    /// <summary>Returns a query for the row that has a name.</summary>
    public static SqlText ByName(ProgramId id) =>
        $"""
            SELECT {Columns} FROM iridium_program p {Db.ByName}
            JOIN iridium_origin o ON o.id = p.origin
            WHERE p.tenant = {TenantTable.IdOf(id.Tenant)} AND p.name = {id.Name} AND o.deleted_by IS NULL
            """;

    public static SqlQuery<ProgramRecord> Find(SqlTransaction transaction, ProgramId id) =>
        transaction.Add(ByName(id), row => Read(row, id.Tenant));

    /// <summary>Inserts the row unless its name or instance is taken.</summary>
    /// <remarks>
    /// Since the placement, a namesake may have been created, have run the same request, and have been deleted. If that
    /// deletion is still in flight, the statement cannot see it, and the unique index would only wait for it. So the
    /// statement also looks for the namesake itself. Likewise, the statement that holds the origin misses a pause for
    /// whose lock it has waited.
    /// </remarks>
    public static SqlStatement Insert(SqlTransaction transaction, OriginKey origin, ProgramCommit commit)
    {
        ProgramRecord program = commit.Program;
        (string, SqlValue)[] columns =
        [
            .. ColumnsOfNew(program, commit.State!, commit.Runs.Any(run => run.IsOpenFailure)),
            ("preferred_node", program.PreferredNode),
            ("proven_sequence", commit.Entry?.SequenceNr ?? 0),
            ("previous_deletion", program.PreviousDeletion),
            ("oldest_at", OutputTable.TimeOf(commit)),
        ];
        return transaction.Add(
            $"""
            INSERT INTO iridium_program (tenant, origin, {columns:names})
            SELECT o.tenant, o.id, {columns:values} {IfAllowed(origin, commit)}
                {Db.IfConcurrent(HasNoNamesake($"{program.Id.Name}"))} ON CONFLICT DO NOTHING
            """
        );
    }

    /// <summary>Returns a query with the checks of <see cref="Insert"/>, for a program that gets no row.</summary>
    public static SqlText CheckCreation(OriginKey origin, ProgramCommit commit) =>
        $"SELECT 1 {IfAllowed(origin, commit)} {HasNoNamesake($"{commit.Program.Id.Name}")}";

    /// <summary>Returns whether a commit is that of an event's own instance, and does not accept the event.</summary>
    public static bool PrecedesOwnEvent(ProgramCommit commit) =>
        EventNames.IsOwnName(commit.Program.Id.Name) && !commit.AcceptedEvents.Any(accepted => accepted.IsNew);

    /// <summary>Deletes the row of a program that is being packed, if it has the epoch and few notices.</summary>
    public static SqlStatement Remove(SqlTransaction transaction, long instance, long epoch) =>
        transaction.Add(
            $"""
            DELETE FROM iridium_program WHERE instance = {instance} AND epoch = {epoch} AND closure IS NULL
                AND {IsVisible} AND NOT ({Deletions.BeyondPage([instance], RowChange.FewRows)})
            """
        );

    /// <summary>Writes the commit's epoch and state. Its runs must have been written.</summary>
    public static void Checkpoint(SqlTransaction transaction, ProgramCommit commit)
    {
        CatalogState state = commit.State!;
        ProgramStatus status = StoredStatus.Of(state, isFailing: false);
        // The result that has revealed a lost entry can expire before anybody resumes the program.
        if (status == ProgramStatus.Faulted)
            transaction.Add(
                $"""
                UPDATE iridium_program AS p SET proven_sequence = {HistoryTables.Proven}
                WHERE instance = {commit.Program.Instance}
                """
            );
        transaction.Add(
            $"""
            UPDATE iridium_program SET epoch = {commit.Program.Epoch}, {ColumnsOf(state):assignments},
                reserved_until = {state.ReservedUntil}, is_parked = FALSE,
                status = CASE WHEN {state.Status == StoredStatus.Passivated}
                    AND {RunRepairs.HasFailed($"{commit.Program.Instance}")} THEN 'failing'
                    ELSE {status} END,
                oldest_at = COALESCE(oldest_at, {OutputTable.TimeOf(commit)}), {HistoryTables.ProveJournal}
            WHERE instance = {commit.Program.Instance}
            """
        );
    }

    /// <summary>Writes the labels of a commit that has no checkpoint.</summary>
    public static void SetLabels(SqlTransaction transaction, long instance, LabelChange labels) =>
        transaction.Add(
            $"""
            UPDATE iridium_program SET labels = {labels.After:encoded}, calls = {labels.Calls}, fuel = {labels.Fuel}
            WHERE instance = {instance}
            """
        );

    /// <summary>
    /// Locks programs, in the order that all transactions use, and returns those that still exist.
    /// </summary>
    public static async ValueTask<List<LockedProgram>> LockAsync(SqlTransaction transaction, IEnumerable<long> programs)
    {
        long[] instances = [.. programs];
        transaction.Add<long>(
            $"SELECT instance FROM iridium_program WHERE instance IN {instances} ORDER BY instance {Db.Lock}"
        );
        return await transaction.QueryAsync(
            $"""
            SELECT p.tenant, p.origin, COALESCE(t.name, '') AS tenant_name, {SmallColumns},
                NULL AS tasks, NULL AS rejection, CASE WHEN length(p.detail) < 256 THEN p.detail END AS detail,
                substr(p.last_failure, 1, {ColumnCodec.TimeBytes:literal}) AS last_failure,
                p.closure IS NOT NULL AS has_closure
            FROM iridium_program p JOIN iridium_origin o ON o.id = p.origin JOIN iridium_tenant t ON t.id = p.tenant
                WHERE p.instance IN {instances}
            """,
            row => new LockedProgram(
                row.Long("instance"),
                row.Long("tenant"),
                row.Long("origin"),
                Read(row, row.Text("tenant_name")),
                row.Bool("has_closure")
            )
        );
    }

    public static ProgramRecord Read(SqlRow row, string tenant) =>
        new(
            row.Long("instance"),
            new ProgramId(tenant, row.Text("name")),
            new ProgramOrigin(
                row.TextOrNull("deployment") ?? "",
                row.Int("version"),
                new BlobHash(row.Text("template")),
                new BlobHash(row.Text("image")),
                row.Named<ProgramKind>("kind"),
                row.Time("created_at")
            ),
            row.Long("epoch"),
            new CatalogState
            {
                Status = StoredStatus.ToState(row.Named<ProgramStatus>("status")),
                Owner = row.LongOrNull("owner"),
                WakeAt = row.TimeOrNull("wake_at"),
                EndedAt = row.TimeOrNull("ended_at"),
                ExitCode = row.Int("exit_code"),
                Restarts = row.Int("restarts"),
                Calls = row.Long("calls"),
                Fuel = row.Long("fuel"),
                MemoryBytes = row.Long("memory_bytes"),
                Failures = row.Long("failures"),
                Crashes = ColumnCodec.DecodeCrashes(row.BytesOrNull("crashes")),
                Detail = row.DecodedOrNull("detail"),
                Tasks = ColumnCodec.DecodeTasks(row.BytesOrNull("tasks")),
                LastFailure = ColumnCodec.DecodeFailure(row.BytesOrNull("last_failure")),
                HeldVersion = row.Int("held_version"),
                Rejection = row.DecodedOrNull("rejection"),
                ReservedUntil = row.TimeOrNull("reserved_until"),
                WaitsAt = StoredStatus.ReadPlace(row.BytesOrNull("waits_at")),
                OldCalls = row.Long("old_calls"),
                Labels = row.DecodedOrNull("labels") ?? "",
            },
            row.TextOrNull("preferred_node")
        )
        {
            OpenFailures = row.Long("open_failures"),
            Failures = RunRepairs.Read(row),
            HasSurplus = row.Bool("has_surplus"),
            ImportedSender = row.LongOrNull("sender"),
            PreviousDeletion = row.Long("previous_deletion"),
            StartedBy = row.LongOrNull("started_by") ?? 0,
            Parent = (row.LongOrNull("parent"), row.LongOrNull("parent_sender")) is (long name, var sender)
                ? new Parentage(name, sender)
                : null,
            Suspension = row.LongOrNull("pause"),
            DeploymentState = DeploymentStates.Read(row),
        };

    /// <summary>Returns what both a creation and an import write to a new row.</summary>
    public static (string, SqlValue)[] ColumnsOfNew(
        ProgramRecord program,
        CatalogState state,
        bool isFailing = false
    ) =>
        [
            ("instance", program.Instance),
            ("name", program.Id.Name),
            ("created_at", program.Origin.CreatedAt),
            ("epoch", program.Epoch),
            ("started_by", program.StartedBy == 0 ? null : (long?)program.StartedBy),
            ("parent", program.Parent?.NameHash),
            ("parent_sender", program.Parent?.Sender),
            ("status", StoredStatus.Of(state, isFailing)),
            .. ColumnsOf(state),
        ];

    public static (string, SqlValue)[] ColumnsOf(CatalogState state) =>
        [
            ("owner", state.Owner),
            ("wake_at", state.WakeAt),
            ("ended_at", state.EndedAt),
            ("exit_code", state.ExitCode),
            ("restarts", state.Restarts),
            ("calls", state.Calls),
            ("fuel", state.Fuel),
            ("memory_bytes", state.MemoryBytes),
            ("failures", state.Failures),
            ("crashes", ColumnCodec.Encode(state.Crashes)),
            ("detail", state.Detail is null ? null : ColumnCodec.Encode(state.Detail)),
            ("tasks", state.Detail is null ? ColumnCodec.EncodeTasks(state.Tasks) : null),
            ("last_failure", ColumnCodec.Encode(state.LastFailure)),
            ("held_version", state.HeldVersion),
            ("rejection", state.Rejection is null ? null : ColumnCodec.Encode(state.Rejection)),
            ("waits_at", StoredStatus.PlaceOf(state)),
            ("old_calls", state.OldCalls),
            ("labels", ColumnCodec.Encode(state.Labels)),
        ];

    /// <summary>Returns a further condition: no program of the tenant of an origin <c>o</c> has a name.</summary>
    public static SqlText HasNoNamesake(SqlText name) =>
        $"AND NOT EXISTS (SELECT 1 FROM iridium_program WHERE tenant = o.tenant AND name = {name})";

    /// <summary>Selects the origin <c>o</c> of a new program, if only a namesake can prevent its creation.</summary>
    private static SqlText IfAllowed(OriginKey origin, ProgramCommit commit)
    {
        ProgramRecord program = commit.Program;
        string name = program.Id.Name;
        SqlText isNotDeployed = commit.IsStarted
            ? (SqlText)$"AND NOT {DeploymentNames.IsDeployed($"o.tenant", name)}"
            : SqlText.Empty;
        // A commit that accepts the event requires its row anyway. Otherwise a late copy of a packed instance's event
        // would run the top-level code again.
        SqlText hasEvent = SqlText.If(
            PrecedesOwnEvent(commit),
            $"AND EXISTS (SELECT 1 {InboxTable.EventsOf($"o.tenant", name)} {Db.Share})"
        );
        return $"""
            {OriginTable.ByKey(origin)} AND {PauseTable.OfOrigin} IS NULL
                AND {DeploymentStates.Of($"o.tenant", $"o.deployment")} IS NULL
                AND NOT EXISTS (SELECT 1 FROM iridium_tombstone WHERE instance = {program.Instance})
                AND NOT EXISTS (SELECT 1 FROM iridium_deletion WHERE tenant = {origin.Tenant} AND scope = 'program'
                    AND subject = {DeletionLog.SubjectOf(name)} AND number > {program.PreviousDeletion})
                {isNotDeployed} {hasEvent}
            """;
    }
}
