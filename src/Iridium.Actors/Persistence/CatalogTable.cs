using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>A catalog row that this transaction has locked.</summary>
internal sealed record LockedProgram(long Instance, long Tenant, long Origin, long BilledBytes, ProgramRecord Record);

/// <summary>Reads and writes single rows of the catalog.</summary>
internal static class CatalogTable
{
    /// <summary>What <see cref="Read"/> needs from a program <c>p</c> and its origin <c>o</c>.</summary>
    public const string Columns = """
        p.instance, p.name, o.deployment, o.version, o.template, o.image, o.kind, p.created_at, p.epoch,
        p.status, p.owner,
        p.wake_at, p.ended_at, p.exit_code, p.restarts, p.calls, p.fuel, p.memory_bytes, p.failures, p.crashes,
        p.detail, p.last_failure,
        p.held_version, p.rejection, p.reserved_until, p.unobserved_failures, p.waits_at, p.labels, p.preferred_node,
        p.dismissed_failures, p.sender, p.previous_deletion, p.started_by, p.parent, p.parent_sender, p.suspension,
        CASE WHEN p.suspension IS NOT NULL THEN (SELECT i.id FROM iridium_import i WHERE i.id = p.suspension) END
        """;

    /// <summary>
    /// A condition on a row of <c>iridium_program</c>: neither its deployment nor its tenant has been deleted. Every
    /// read by name and every commit requires it; see <see cref="DeletionJobs"/>.
    /// </summary>
    public const string IsVisible = "((SELECT own.deleted_by FROM iridium_origin own WHERE own.id = origin) IS NULL)";

    public static SqlQuery<ProgramRecord> Find(SqlTransaction transaction, ProgramId id) =>
        transaction.Add(
            $$"""
            SELECT {{Columns}} FROM iridium_program p {index iridium_program_name}
                JOIN iridium_origin o ON o.id = p.origin
            WHERE p.tenant = {{TenantTable.IdByName}} AND p.name = $2 AND o.deleted_by IS NULL
            """,
            row => Read(row, id.Tenant),
            id.Tenant,
            id.Name
        );

    /// <summary>Inserts the row unless its name or instance is taken. The first entry is billed at once.</summary>
    /// <remarks>
    /// Since the placement, a namesake may have been created, have run the same request, and have been deleted. If that
    /// deletion is still in flight, the statement cannot see it, and the unique index would only wait for it. So the
    /// statement also looks for the namesake itself.
    /// </remarks>
    public static SqlStatement Insert(SqlTransaction transaction, OriginKey origin, ProgramCommit commit) =>
        transaction.Add(
            $$"""
            INSERT INTO iridium_program (tenant, origin, instance, epoch, status, owner, wake_at, ended_at, exit_code,
                restarts, calls, fuel, memory_bytes, failures, crashes, detail, last_failure, held_version, rejection,
                unobserved_failures, waits_at, labels, name, created_at, preferred_node, billed_bytes, billed_sequence,
                previous_deletion, started_by)
            SELECT o.tenant, o.id, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20, $21, $22, $23, $24,
                $25, $26, $27, $28, $29, $30, $31, $32, $33, $35
            {{OriginTable.ByKey}} AND NOT EXISTS (SELECT 1 FROM iridium_tombstone WHERE instance = $8)
                AND NOT EXISTS (SELECT 1 FROM iridium_deletion WHERE tenant = $1 AND subject = $34 AND number > $33)
                {if_concurrent AND NOT EXISTS (SELECT 1 FROM iridium_program WHERE tenant = o.tenant AND name = $28)}
                {{(commit.IsStarted ? $"AND NOT {DeploymentNames.IsDeployed("o.tenant", "$28")}" : "")}}
            ON CONFLICT DO NOTHING
            """,
            [
                .. origin.ToArguments(),
                .. StateArguments(commit, dismissed: 0),
                commit.Program.Id.Name,
                commit.Program.Origin.CreatedAt,
                commit.Program.PreferredNode,
                StoredBytes.Of(commit.Entry?.Data.Length),
                commit.Entry?.SequenceNr ?? 0,
                commit.Program.PreviousDeletion,
                DeletionLog.SubjectOf(commit.Program.Id.Name),
                commit.Program.StartedBy,
            ]
        );

    /// <summary>
    /// Writes the commit's epoch and state. The program's unbilled bytes must have been added to its tenant. Only the
    /// row knows of the latest dismissal, so the statement decides whether the program is failed.
    /// </summary>
    public static void Checkpoint(SqlTransaction transaction, ProgramCommit commit) =>
        transaction.Add(
            $"""
            UPDATE iridium_program SET epoch = $2, owner = $4, wake_at = $5, ended_at = $6, exit_code = $7,
                restarts = $8, calls = $9,
                fuel = $10, memory_bytes = $11, failures = $12, crashes = $13, detail = $14, last_failure = $15,
                held_version = $16, rejection = $17, unobserved_failures = $18, waits_at = $19, labels = $20,
                reserved_until = $21,
                status = CASE WHEN $3 IN {StoredStatus.PassivatedCodes} AND $18 > dismissed_failures
                    THEN {StoredStatus.FailedService} ELSE $3 END,
                {StoredBytes.MarkBilled}
            WHERE instance = $1
            """,
            [.. StateArguments(commit, dismissed: long.MaxValue), commit.State!.ReservedUntil]
        );

    /// <summary>Records who has started a program that the transaction has inserted.</summary>
    public static void SetParent(SqlTransaction transaction, long instance, Parentage parent) =>
        transaction.Add(
            "UPDATE iridium_program SET parent = $2, parent_sender = $3 WHERE instance = $1",
            instance,
            parent.NameHash,
            parent.Sender
        );

    /// <summary>Writes the labels of a commit that has no checkpoint.</summary>
    public static void SetLabels(SqlTransaction transaction, long instance, LabelChange labels) =>
        transaction.Add(
            "UPDATE iridium_program SET labels = $2, calls = $3, fuel = $4 WHERE instance = $1",
            instance,
            ColumnCodec.Encode(labels.After),
            labels.Calls,
            labels.Fuel
        );

    /// <summary>Closes one open failure, if there is any. A <see cref="Checkpoint"/> must follow.</summary>
    public static void CloseFailure(SqlTransaction transaction, long instance) =>
        transaction.Add(
            """
            UPDATE iridium_program SET dismissed_failures = dismissed_failures + 1
            WHERE instance = $1 AND dismissed_failures < unobserved_failures
            """,
            instance
        );

    /// <summary>Dismisses the failures that a row had when it was read. Later ones stay open.</summary>
    public static Task DismissAsync(SqlDatabase database, ProgramRecord program) =>
        database.WriteAsync("dismiss", transaction => ValueTask.FromResult(Dismiss(transaction, program)));

    /// <inheritdoc cref="DismissAsync"/>
    public static SqlStatement Dismiss(SqlTransaction transaction, ProgramRecord program) =>
        transaction.Add(
            $"""
            UPDATE iridium_program SET dismissed_failures = $2,
                status = CASE WHEN status <> {StoredStatus.FailedService} OR unobserved_failures > $2 THEN status
                    WHEN waits_at IS NULL THEN {(int)ProgramStatus.Idle} ELSE {(int)ProgramStatus.Waiting} END
            WHERE instance = $1 AND dismissed_failures < $2 AND unobserved_failures >= $2
            """,
            program.Instance,
            program.State.UnobservedFailures
        );

    /// <summary>
    /// Locks programs, in the order that all transactions use, and returns those that still exist.
    /// </summary>
    public static async ValueTask<List<LockedProgram>> LockAsync(SqlTransaction transaction, IEnumerable<long> programs)
    {
        long[] instances = [.. programs];
        transaction.Add(
            "SELECT instance FROM iridium_program WHERE instance {in $1} ORDER BY instance {lock}",
            _ => true,
            instances
        );
        return await transaction
            .QueryAsync(
                $$"""
                SELECT p.instance, p.tenant, p.origin, p.billed_bytes, t.name, {{Columns}}
                FROM iridium_program p JOIN iridium_origin o ON o.id = p.origin JOIN iridium_tenant t ON t.id = p.tenant
                    WHERE p.instance {in $1}
                """,
                row => new LockedProgram(row.Long(), row.Long(), row.Long(), row.Long(), Read(row, row.Text())),
                instances
            )
            .ConfigureAwait(false);
    }

    public static ProgramRecord Read(SqlRow row, string tenant) =>
        new(
            row.Long(),
            new ProgramId(tenant, row.Text()),
            new ProgramOrigin(
                row.Text(),
                row.Int(),
                new BlobHash(row.Text()),
                new BlobHash(row.Text()),
                (ProgramKind)row.Int(),
                row.Time()
            ),
            row.Long(),
            new CatalogState
            {
                Status = StoredStatus.FromCode(row.Long()),
                Owner = row.LongOrNull(),
                WakeAt = row.TimeOrNull(),
                EndedAt = row.TimeOrNull(),
                ExitCode = row.Int(),
                Restarts = row.Int(),
                Calls = row.Long(),
                Fuel = row.Long(),
                MemoryBytes = row.Long(),
                Failures = row.Long(),
                Crashes = ColumnCodec.DecodeCrashes(row.BytesOrNull()),
                Detail = ColumnCodec.DecodeDetail(row.BytesOrNull(), out var tasks),
                Tasks = tasks,
                LastFailure = ColumnCodec.DecodeFailure(row.BytesOrNull()),
                HeldVersion = row.Int(),
                Rejection = row.BytesOrNull() is { } rejection ? ColumnCodec.DecodeText(rejection) : null,
                ReservedUntil = row.TimeOrNull(),
                UnobservedFailures = row.Long(),
                WaitsAt = StoredStatus.ReadPlace(row.BytesOrNull()),
                Labels = ColumnCodec.DecodeText(row.BytesOrNull() ?? []),
            },
            row.TextOrNull()
        )
        {
            DismissedFailures = row.Long(),
            ImportedSender = row.LongOrNull(),
            PreviousDeletion = row.Long(),
            StartedBy = row.Long(),
            Parent = (row.LongOrNull(), row.LongOrNull()) is (long name, var sender)
                ? new Parentage(name, sender)
                : null,
            Suspension = row.LongOrNull(),
            IsStaged = row.LongOrNull() is not null,
        };

    private static SqlValue[] StateArguments(ProgramCommit commit, long dismissed)
    {
        CatalogState state = commit.State!;
        return
        [
            commit.Program.Instance,
            commit.Program.Epoch,
            StoredStatus.CodeOf(state, dismissed),
            state.Owner,
            state.WakeAt,
            state.EndedAt,
            state.ExitCode,
            state.Restarts,
            state.Calls,
            state.Fuel,
            state.MemoryBytes,
            state.Failures,
            ColumnCodec.Encode(state.Crashes),
            ColumnCodec.EncodeDetail(state.Detail, state.Tasks),
            ColumnCodec.Encode(state.LastFailure),
            state.HeldVersion,
            state.Rejection is null ? null : ColumnCodec.Encode(state.Rejection),
            state.UnobservedFailures,
            StoredStatus.PlaceOf(state),
            ColumnCodec.Encode(state.Labels),
        ];
    }
}
