using System.Globalization;
using System.Reflection;
using System.Security.Cryptography;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Recipes;

namespace Iridium.Actors.Engine.Store;

/// <summary>One reading of the table of nodes.</summary>
/// <param name="Now">The database's clock.</param>
internal sealed record NodeReading(IReadOnlyList<NodeRecord> Nodes, DateTimeOffset Now, Revisions Revisions);

/// <summary>
/// The table of nodes, which alone decides who holds a lease and who is a member. A renewal locks only its node's row,
/// so it never waits for another node. An advisory lock serializes everything that grants or ends a lease.
/// </summary>
internal sealed class LeaseTable(SqlDatabase database)
{
    private const string Operation = "lease";

    /// <summary>Large enough to need new pages, which a full disk cannot provide.</summary>
    private const int ProbeBytes = 64 << 10;

    /// <summary>The version of the package, such as <c>1.0.0-rc.4</c>.</summary>
    private static readonly string Release = typeof(LeaseTable)
        .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
        .InformationalVersion;

    /// <summary>Those of some earlier reading, so that the next reads only the changes since.</summary>
    private volatile Revisions _revisions = Revisions.None;

    /// <summary>The revision up to which this node obeys all pauses. Each renewal writes it.</summary>
    public long AppliedRevision
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The recipes of this node's application. Set them before the node registers.</summary>
    public IReadOnlyList<RecipeVersion> Recipes { get; set; } = [];

    /// <summary>Lists the nodes that host programs, and the standbys.</summary>
    public static ValueTask<List<RegisteredNode>> DescribeAsync(SqlTransaction transaction) =>
        transaction.QueryAsync(
            $"""
            SELECT alias, address, renewed_at, {Db.Now} AS now,
                (uid IS NULL AND is_revoked AND NOT has_crashed) AS is_standby,
                problem, iridium_version, host_functions
            FROM iridium_node WHERE is_removed = FALSE AND (is_stopping = FALSE OR is_revoked = FALSE) ORDER BY alias
            """,
            row => new RegisteredNode(
                row.Text("alias"),
                row.Text("address"),
                (row.Time("now") - row.Time("renewed_at")).Duration(),
                row.Bool("is_standby"),
                row.TextOrNull("problem"),
                row.Text("iridium_version"),
                [.. row.Text("host_functions").Split(' ', StringSplitOptions.RemoveEmptyEntries)]
            )
        );

    public async Task<NodeReading> ReadAsync() =>
        Remember(
            await database
                .ReadAsync(
                    NodeTask.Lease,
                    transaction => ValueTask.FromResult(new Reading(transaction, _revisions)),
                    operation: "read leases"
                )
                .ConfigureAwait(false)
        );

    /// <summary>Writes a node's heartbeat in one round trip. That extends a lease, and never grants one.</summary>
    /// <param name="registers">Whether a node that has no row gets one, without a lease.</param>
    public Task<NodeReading> RenewAsync(NodeRecord node, bool registers) =>
        WriteAsync(transaction =>
        {
            if (registers)
                Register(transaction, node);
            Renew(transaction, node);
            return ValueTask.FromResult(new Reading(transaction, _revisions));
        });

    /// <summary>Grants a node a lease, if a decision from the whole table allows it.</summary>
    public Task<NodeReading> AcquireAsync(NodeRecord node, Func<IReadOnlyList<NodeRecord>, bool> isAllowed) =>
        WriteAsync(async transaction =>
        {
            Reading before = await LockAsync(transaction);
            if (!isAllowed(before.Result.Nodes))
                return before;
            Register(transaction, node);
            transaction.Add(
                $"""
                UPDATE iridium_node SET is_revoked = FALSE, has_crashed = FALSE, is_removed = FALSE
                WHERE id = {node.Id}
                """
            );
            Renew(transaction, node);
            return new Reading(transaction, _revisions);
        });

    /// <summary>
    /// Ends a node's own lease. Unless it was removed, the programs that it has failed to hand over count as crashed.
    /// </summary>
    public Task ReturnAsync(long node) =>
        database.ExecuteAsync(
            NodeTask.Lease,
            Operation,
            $"""
            UPDATE iridium_node SET has_crashed = NOT is_removed, is_revoked = TRUE, is_stopping = TRUE
                WHERE id = {node}
            """
        );

    /// <summary>Makes a decision from the whole table, and writes it in the same transaction.</summary>
    /// <returns>The verdicts that took effect.</returns>
    public async Task<IReadOnlyList<Verdict>> ApplyAsync(Func<IReadOnlyList<NodeRecord>, IReadOnlyList<Verdict>> decide)
    {
        (Verdict Verdict, SqlStatement Statement)[] written = await database
            .WriteAsync(NodeTask.Lease, Operation, async transaction =>
            {
                Reading table = await LockAsync(transaction);
                return decide(table.Result.Nodes).Select(verdict => (verdict, Write(transaction, verdict))).ToArray();
            })
            .ConfigureAwait(false);
        return [.. written.Where(one => one.Statement.Changes == 1).Select(one => one.Verdict)];
    }

    /// <summary>Returns whether every node that has a lease obeys the pauses up to a revision.</summary>
    /// <remarks>
    /// A revision above the store's is from before a rewind. That can also be the awaited one, because each node that
    /// notices a rewind draws another. The present revision then stands for it.
    /// </remarks>
    public Task<bool> IsAppliedAsync(long revision) =>
        database.FindAsync<bool>(
            NodeTask.Polling,
            $"""
            SELECT NOT EXISTS (SELECT 1 FROM iridium_node n, iridium_store s
                WHERE NOT n.is_revoked
                    AND (n.applied_revision BETWEEN {revision} AND s.revision OR n.applied_revision = s.revision)
                        IS NOT TRUE)
            """
        );

    /// <summary>Returns whether a node that owns programs holds a lease, and if not, whether it has crashed.</summary>
    public async Task<OwnerStatus> FindOwnerAsync(long node) =>
        await database
            .QueryAsync(
                NodeTask.Polling,
                $"SELECT is_revoked, has_crashed FROM iridium_node WHERE id = {node}",
                ToOwnerStatus
            )
            .ConfigureAwait(false)
            is [var status]
            ? status
            : OwnerStatus.Crashed;

    /// <summary>Writes to the journal as a commit does, and removes what it wrote in the same transaction.</summary>
    /// <remarks>
    /// No program has a negative instance id, and each node uses its own, so that a probe waits for nobody.
    /// </remarks>
    public Task ProbeAsync(long node)
    {
        byte[] data = RandomNumberGenerator.GetBytes(ProbeBytes);
        return database.WriteAsync(NodeTask.Polling, "probe", transaction =>
        {
            transaction.Add($"{HistoryTables.InsertEntry} VALUES (0, {-node}, 1, {Db.Now}, 0, {data})");
            return ValueTask.FromResult(
                transaction.Add($"DELETE FROM iridium_journal WHERE tenant = 0 AND instance = {-node}")
            );
        });
    }

    /// <summary>Reads all programs whose rows name a node as their owner.</summary>
    public Task<IReadOnlyList<(long Instance, ProgramId Id)>> ListOwnedAsync(long node) =>
        database.QueryAsync(
            NodeTask.Polling,
            $"""
            SELECT p.instance, t.name AS tenant, p.name FROM iridium_program p {Db.Index("iridium_program_owner")}
                JOIN iridium_tenant t ON t.id = p.tenant
            WHERE p.owner = {node} AND {CatalogTable.IsVisible}
            UNION ALL SELECT s.instance, (SELECT t.name FROM iridium_tenant t WHERE t.id = s.tenant), s.program
                {ShortRunTable.Visible} AND s.short_owner = {node}
            """,
            row => (row.Long("instance"), new ProgramId(row.Text("tenant"), row.Text("name")))
        );

    /// <summary>
    /// Releases one page of the programs of a node that has no lease, and fences their activations. They become due at
    /// <paramref name="now"/>. Unless the node has crashed they are passivated, so that none is suspected of a crash.
    /// </summary>
    /// <returns>The number of programs released.</returns>
    public async Task<int> ReleaseAsync(long node, DateTimeOffset now, int limit)
    {
        SqlText shortRuns = $"{ShortRunTable.All} AND s.short_owner = {node}";
        await new ShortRunTable(database).PromoteAsync(NodeTask.Polling, shortRuns).ConfigureAwait(false);
        return await ReleasePageAsync(node, now, limit).ConfigureAwait(false);
    }

    private Task<int> ReleasePageAsync(long node, DateTimeOffset now, int limit) =>
        database.WriteAsync(NodeTask.Polling, "release", async transaction =>
        {
            List<long> page = await transaction.QueryAsync<long>(
                $"SELECT instance FROM iridium_program WHERE owner = {node} LIMIT {limit}"
            );
            if (page.Count == 0)
                return 0;
            // The lock keeps the node from taking a new lease meanwhile, under which it would activate programs again.
            List<OwnerStatus> owner = await transaction.QueryAsync(
                $"SELECT is_revoked, has_crashed FROM iridium_node WHERE id = {node} {Db.Lock}",
                ToOwnerStatus
            );
            if (owner is [OwnerStatus.HasLease])
                return 0;
            List<LockedProgram> owned = await CatalogTable.LockAsync(transaction, page);
            owned.RemoveAll(program => program.Record.State.Owner != node);
            foreach (LockedProgram program in owned)
            {
                CatalogState state = program.Record.State;
                if (owner is [OwnerStatus.Revoked] && state.Status == ProgramStatus.Running)
                    state = state with { Status = StoredStatus.Passivated };
                ProgramStatus status = StoredStatus.Of(state, program.Record.OpenFailures > 0);
                transaction.Add(
                    $"""
                    UPDATE iridium_program SET epoch = epoch + 1, owner = NULL, status = {status}, wake_at = {now}
                    WHERE instance = {program.Instance}
                    """
                );
            }
            return owned.Count;
        });

    private static OwnerStatus ToOwnerStatus(SqlRow row) =>
        !row.Bool("is_revoked") ? OwnerStatus.HasLease
        : row.Bool("has_crashed") ? OwnerStatus.Crashed
        : OwnerStatus.Revoked;

    private async ValueTask<Reading> LockAsync(SqlTransaction transaction)
    {
        transaction.Lock(AdvisoryLock.Members);
        var table = new Reading(transaction, _revisions);
        await transaction.FlushAsync();
        return table;
    }

    private void Register(SqlTransaction transaction, NodeRecord node) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_node
                (id, alias, address, uid, iridium_version, level, host_functions, recipes, registered_at, renewed_at,
                    is_revoked)
            VALUES ({node.Id}, {node.Alias}, {node.Member.Address}, NULLIF({node.Member.Uid}, 0), {Release},
                {node.Level}, {string.Join(' ', node.HostFunctions)}, {RecipeVersion.Format(Recipes)}, {Db.Now},
                {Db.Now}, TRUE)
            ON CONFLICT (id) DO NOTHING
            """
        );

    private void Renew(SqlTransaction transaction, NodeRecord node)
    {
        // A node that has lost its lease and continues as a standby gets no new one, which would clear the mark.
        bool isMember = node.Member.Uid != 0;
        DeletionLog.ReadLatest(transaction);
        ClockCorrection.Note(transaction);
        transaction.Add(
            $"""
            UPDATE iridium_node SET renewed_at = {Db.Now}, uid = NULLIF({node.Member.Uid}, 0),
                is_stopping = {node.IsStopping}, applied_revision = {AppliedRevision},
                unreachable = {string.Join(' ', node.Unreachable)}, problem = {node.Problem},
                has_crashed = (has_crashed AND {isMember})
            WHERE id = {node.Id} AND is_removed = FALSE
            """
        );
    }

    private SqlStatement Write(SqlTransaction transaction, Verdict verdict)
    {
        NodeRecord node = verdict.Node;
        if (verdict is Verdict.Revoke revocation)
        {
            return transaction.Add(
                $"""
                UPDATE iridium_node SET is_revoked = TRUE, has_crashed = {revocation.HasCrashed}
                WHERE id = {node.Id} AND renewed_at = {node.RenewedAt}
                """
            );
        }
        if (verdict is Verdict.Forget)
            return transaction.Add($"DELETE FROM iridium_node WHERE id = {node.Id} AND renewed_at = {node.RenewedAt}");
        Register(transaction, node);
        return transaction.Add(
            $"UPDATE iridium_node SET is_removed = TRUE, renewed_at = {Db.Now} WHERE id = {node.Id}"
        );
    }

    private async Task<NodeReading> WriteAsync(Func<SqlTransaction, ValueTask<Reading>> body) =>
        Remember(await database.WriteAsync(NodeTask.Lease, Operation, body).ConfigureAwait(false));

    private NodeReading Remember(Reading reading)
    {
        NodeReading result = reading.Result;
        _revisions = result.Revisions;
        return result;
    }

    /// <summary>Adds the queries of a <see cref="NodeReading"/> to a transaction.</summary>
    private sealed class Reading(SqlTransaction transaction, Revisions known)
    {
        /// <summary>
        /// The claim of a dying node can commit after its row has been deleted. An owner without a row therefore counts
        /// as a node that has crashed. The recursion reads one entry of each index for each owner.
        /// </summary>
        private static readonly SqlText NodesQuery = $"""
            WITH RECURSIVE owners (id) AS (
                SELECT {OwnerAfter($"-1")}
                UNION ALL SELECT {OwnerAfter($"owners.id")}
                FROM owners WHERE id IS NOT NULL
            )
            SELECT n.id AS id, alias, address, uid, is_revoked, has_crashed, is_stopping, is_removed,
                o.id IS NOT NULL AS owns_programs, registered_at, renewed_at, unreachable, level
            FROM iridium_node n LEFT JOIN owners o ON o.id = n.id
            UNION ALL
            SELECT id, '', '', NULL, TRUE, TRUE, FALSE, FALSE, TRUE, NULL, NULL, '', 0
            FROM owners WHERE id IS NOT NULL AND id NOT IN (SELECT id FROM iridium_node)
            ORDER BY 1
            """;

        private readonly SqlQuery<NodeRecord> _nodes = transaction.Add(NodesQuery, ToNode);

        private readonly SqlQuery<(long Latest, DateTimeOffset Now, long? Revision, string? Tenant)> _store =
            known.Read(transaction);

        public NodeReading Result
        {
            get
            {
                (long revision, DateTimeOffset now, _, _) = _store.Rows[0];
                var changes =
                    from row in _store.Rows
                    where row.Revision is not null
                    select (row.Revision!.Value, row.Tenant!);
                // A row from the future was written before the clock was set back, and is as old as one from the past.
                List<NodeRecord> nodes = _nodes.Rows.ConvertAll(node =>
                    node with
                    {
                        Age = (now - node.RenewedAt).Duration(),
                    }
                );
                return new NodeReading(nodes, now, known.With(revision, changes));
            }
        }

        private static SqlText OwnerAfter(SqlText node) =>
            $"""
                (SELECT MIN(owner) FROM (
                    SELECT MIN(owner) AS owner FROM iridium_program {Db.Index("iridium_program_owner")}
                        WHERE owner > {node}
                    UNION ALL SELECT MIN(s.short_owner) {ShortRunTable.All} AND s.short_owner > {node}) firsts)
                """;

        private static NodeRecord ToNode(SqlRow row) =>
            new(row.Long("id"), row.Text("alias"), new MemberId(row.Text("address"), row.LongOrNull("uid") ?? 0))
            {
                HasLease = !row.Bool("is_revoked"),
                HasCrashed = row.Bool("has_crashed"),
                IsStopping = row.Bool("is_stopping"),
                IsRemoved = row.Bool("is_removed"),
                OwnsPrograms = row.Bool("owns_programs"),
                Level = row.Int("level"),
                RegisteredAt = row.TimeOrNull("registered_at") ?? DateTimeOffset.UnixEpoch,
                RenewedAt = row.TimeOrNull("renewed_at") ?? DateTimeOffset.UnixEpoch,
                Unreachable =
                [
                    .. row.Text("unreachable")
                        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                        .Select(id => long.Parse(id, CultureInfo.InvariantCulture)),
                ],
            };
    }
}

/// <summary>What has become of the node that a program's row names as its owner.</summary>
internal enum OwnerStatus
{
    HasLease,

    /// <summary>It has lost its lease while it was running, so its programs are not to blame.</summary>
    Revoked,

    Crashed,
}
