using System.Security.Cryptography;
using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// The nodes that use the store. An ordinary renewal locks only its node's row. The lock on the one row of
/// <c>iridium_store</c> serializes the nodes that claim a store which no member of their cluster holds, and is always
/// taken last.
/// </summary>
internal static class LeaseTable
{
    private const string Operation = "lease";

    /// <summary>Large enough to need new pages, which a full disk cannot provide.</summary>
    private const int ProbeBytes = 64 << 10;

    private static readonly string Release = typeof(LeaseTable).Assembly.GetName().Version!.ToString(3);

    public static SqlStatement AdvanceRevision(SqlTransaction transaction) =>
        transaction.Add("UPDATE iridium_store SET revision = revision + 1");

    public static async Task<LeaseRenewal> ReadAsync(SqlDatabase database)
    {
        Reading reading = await database
            .ReadAsync(transaction => ValueTask.FromResult(new Reading(transaction, grant: null)))
            .ConfigureAwait(false);
        return reading.ToRenewal();
    }

    public static async Task<LeaseRenewal> ExtendAsync(SqlDatabase database, long node, TimeSpan maxAge)
    {
        Reading reading = await database
            .WriteAsync(Operation, transaction =>
            {
                SqlStatement grant = transaction.Add(
                    """
                    UPDATE iridium_node SET renewed_at = {now}
                    WHERE id = $1 AND is_revoked = 0 AND ABS({now} - renewed_at) <= $2
                    """,
                    node,
                    maxAge.Ticks
                );
                DeletionLog.ReadLatest(transaction);
                return ValueTask.FromResult(new Reading(transaction, grant));
            })
            .ConfigureAwait(false);
        return reading.ToRenewal();
    }

    public static async Task<LeaseRenewal> RenewAsync(
        SqlDatabase database,
        NodeRecord node,
        Func<IReadOnlyList<NodeRecord>, bool>? isAllowed
    )
    {
        Reading reading = await database
            .WriteAsync(Operation, async transaction =>
            {
                if (isAllowed is not null)
                {
                    transaction.Add("SELECT revision FROM iridium_store {lock}", _ => true);
                    var before = new Reading(transaction, grant: null);
                    await transaction.FlushAsync().ConfigureAwait(false);
                    if (!isAllowed(before.ToRenewal().Nodes))
                        return before;
                }
                DeletionLog.ReadLatest(transaction);
                return new Reading(transaction, Register(transaction, node));
            })
            .ConfigureAwait(false);
        return reading.ToRenewal();
    }

    public static async Task<bool> RevokeAsync(SqlDatabase database, NodeRecord node)
    {
        SqlStatement revocation = await database
            .WriteAsync(Operation, transaction =>
                ValueTask.FromResult(
                    transaction.Add(
                        "UPDATE iridium_node SET is_revoked = 1 WHERE id = $1 AND renewed_at = $2 AND is_revoked = 0",
                        node.Id,
                        node.RenewedAt
                    )
                )
            )
            .ConfigureAwait(false);
        return revocation.Changes == 1;
    }

    /// <remarks>
    /// No program has a negative instance id, and each node uses its own, so that a probe waits for nobody.
    /// </remarks>
    public static Task ProbeAsync(SqlDatabase database, long node)
    {
        var entry = new StoredEntry(1, DateTimeOffset.UnixEpoch, RandomNumberGenerator.GetBytes(ProbeBytes));
        return database.WriteAsync("probe", transaction =>
        {
            HistoryTables.Insert(transaction, -node, PackedEntry.Pack(-node, entry, compress: false));
            return ValueTask.FromResult(transaction.Add("DELETE FROM iridium_journal WHERE instance = $1", -node));
        });
    }

    public static Task<IReadOnlyList<(long Instance, ProgramId Id)>> ListOwnedAsync(SqlDatabase database, long node) =>
        database.QueryAsync(
            $$"""
            SELECT p.instance, t.name, p.name FROM iridium_program p {index iridium_program_owner}
                JOIN iridium_tenant t ON t.id = p.tenant
            WHERE p.owner = $1 AND {{CatalogTable.IsVisible}}
            """,
            row => (row.Long(), new ProgramId(row.Text(), row.Text())),
            node
        );

    /// <summary>Lists the nodes that host programs, and those that are still joining.</summary>
    public static async ValueTask<List<RegisteredNode>> DescribeAsync(SqlTransaction transaction)
    {
        List<(long Id, RegisteredNode Node)> hosts = await transaction
            .QueryAsync(
                "SELECT id, alias, address, ABS({now} - renewed_at), iridium_version, host_functions FROM iridium_node",
                row =>
                    (
                        row.Long(),
                        new RegisteredNode(
                            row.Text(),
                            row.Text(),
                            TimeSpan.FromTicks(row.Long()),
                            false,
                            null,
                            row.Text(),
                            [.. row.Text().Split(' ', StringSplitOptions.RemoveEmptyEntries)]
                        )
                    )
            )
            .ConfigureAwait(false);
        IEnumerable<RegisteredNode> others = (await MembershipTable.ReadAsync(transaction).ConfigureAwait(false))
            .Where(row => !hosts.Exists(host => host.Id == row.Node.Id))
            .Select(row => new RegisteredNode(
                row.Node.Alias,
                row.Node.Address,
                row.Node.Age,
                !row.IsAdmitted,
                row.Problem,
                null,
                []
            ));
        return [.. hosts.Select(host => host.Node).Concat(others).OrderBy(node => node.Alias, StringComparer.Ordinal)];
    }

    public static async ValueTask<int> ReleaseAsync(
        SqlTransaction transaction,
        long node,
        DateTimeOffset now,
        int limit
    )
    {
        List<long> page = await transaction
            .QueryAsync(
                "SELECT instance FROM iridium_program WHERE owner = $1 LIMIT $2",
                row => row.Long(),
                node,
                limit
            )
            .ConfigureAwait(false);
        int released = await ReleaseAsync(transaction, node, page, hasCrashed: true, now).ConfigureAwait(false);
        transaction.Add(
            "DELETE FROM iridium_node WHERE id = $1 AND NOT EXISTS (SELECT 1 FROM iridium_program WHERE owner = $1)",
            node
        );
        return released;
    }

    public static async ValueTask<int> ReleaseRevokedAsync(
        SqlTransaction transaction,
        long node,
        DateTimeOffset now,
        int limit
    )
    {
        List<long> page = await transaction
            .QueryAsync(
                """
                SELECT p.instance FROM iridium_program p {index iridium_program_owner}
                WHERE p.owner = $1 AND (SELECT o.is_durable FROM iridium_origin o WHERE o.id = p.origin) = 1 LIMIT $2
                """,
                row => row.Long(),
                node,
                limit
            )
            .ConfigureAwait(false);
        if (page.Count == 0)
            return 0;
        // The lock keeps the node from taking a new lease meanwhile, under which it would activate programs again.
        List<bool> revoked = await transaction
            .QueryAsync("SELECT is_revoked FROM iridium_node WHERE id = $1 {lock}", row => row.Bool(), node)
            .ConfigureAwait(false);
        return revoked is [true] or []
            ? await ReleaseAsync(transaction, node, page, hasCrashed: false, now).ConfigureAwait(false)
            : 0;
    }

    /// <param name="hasCrashed">If not, the programs are passivated, so that none is suspected of a crash.</param>
    private static async ValueTask<int> ReleaseAsync(
        SqlTransaction transaction,
        long node,
        List<long> page,
        bool hasCrashed,
        DateTimeOffset now
    )
    {
        List<LockedProgram> owned = await CatalogTable.LockAsync(transaction, page).ConfigureAwait(false);
        owned.RemoveAll(program => program.Record.State.Owner != node);
        foreach (LockedProgram program in owned)
        {
            ProgramOrigin origin = program.Record.Origin;
            CatalogState state = program.Record.State;
            bool isLost = !origin.IsDurable && state.Status < ProgramStatus.Completed;
            bool isPassivated = !hasCrashed && state.Status == ProgramStatus.Running;
            ProgramStatus status =
                isLost ? ProgramStatus.Lost
                : isPassivated ? StoredStatus.Passivated
                : state.Status;
            transaction.Add(
                "UPDATE iridium_program SET epoch = epoch + 1, owner = NULL, status = $2, wake_at = $3, "
                    + "ended_at = $4 WHERE instance = $1",
                program.Instance,
                StoredStatus.CodeOf(state with { Status = status }, program.Record.DismissedFailures),
                origin.IsDurable ? now : (DateTimeOffset?)null,
                isLost ? now : state.EndedAt
            );
            if (isLost)
                WatchTable.MakeDue(transaction, program.Tenant, program.Record.Id.Name);
        }
        return owned.Count;
    }

    private static SqlStatement Register(SqlTransaction transaction, NodeRecord node) =>
        transaction.Add(
            """
            INSERT INTO iridium_node (id, alias, address, process, renewed_at, iridium_version, host_functions)
                VALUES ($1, $2, $3, $4, {now}, $5, $6)
            ON CONFLICT (id) DO UPDATE SET alias = $2, address = $3, process = $4, renewed_at = {now}, is_revoked = 0
            """,
            node.Id,
            node.Alias,
            node.Address,
            node.Process,
            Release,
            string.Join(' ', node.HostFunctions)
        );

    /// <summary>Adds the queries of a <see cref="LeaseRenewal"/> to a transaction.</summary>
    /// <param name="grant">The statement that changes one row if the lease is granted.</param>
    private sealed class Reading(SqlTransaction transaction, SqlStatement? grant)
    {
        /// <summary>
        /// The claim of a dying node can commit after its row has been deleted. An owner without a row therefore counts
        /// as a node whose lease was revoked long ago. The recursion reads one entry of the index for each owner.
        /// </summary>
        private const string NodesQuery = """
            WITH RECURSIVE owners (id) AS (
                SELECT MIN(owner) FROM iridium_program {index iridium_program_owner} WHERE owner IS NOT NULL
                UNION ALL
                SELECT (SELECT MIN(owner) FROM iridium_program {index iridium_program_owner} WHERE owner > owners.id)
                FROM owners WHERE id IS NOT NULL
            )
            SELECT id, alias, address, process, renewed_at, is_revoked FROM iridium_node
            UNION ALL
            SELECT id, '', '', '', 0, 1 FROM owners WHERE id IS NOT NULL AND id NOT IN (SELECT id FROM iridium_node)
            ORDER BY 1
            """;

        private readonly SqlQuery<NodeRecord> _nodes = transaction.Add(NodesQuery, row => new NodeRecord(
            row.Long(),
            row.Text(),
            row.Text(),
            row.Text()
        )
        {
            RenewedAt = row.Time(),
            IsRevoked = row.Bool(),
        });

        private readonly SqlQuery<(long Revision, DateTimeOffset Now)> _store = transaction.Add(
            "SELECT revision, {now} FROM iridium_store",
            row => (row.Long(), row.Time())
        );

        public LeaseRenewal ToRenewal()
        {
            (long revision, DateTimeOffset now) = _store.Rows[0];
            // A lease from the future was written before the clock was set back, and must expire like one from the
            // past.
            List<NodeRecord> nodes = _nodes.Rows.ConvertAll(node =>
                node with
                {
                    Age = (now - node.RenewedAt).Duration(),
                    HasExited = LocalProcesses.HasExited(node.Process),
                }
            );
            return new LeaseRenewal(grant?.Changes == 1, nodes, now, revision);
        }
    }
}
