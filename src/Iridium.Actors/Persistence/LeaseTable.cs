using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// The nodes that use the store. The lock on the one row of <c>iridium_store</c> serializes renewals, and is always
/// taken last.
/// </summary>
internal static class LeaseTable
{
    private static readonly string Release = typeof(LeaseTable).Assembly.GetName().Version!.ToString(3);

    public static SqlStatement AdvanceRevision(SqlTransaction transaction) =>
        transaction.Add("UPDATE iridium_store SET revision = revision + 1");

    public static async ValueTask<LeaseRenewal> RenewAsync(
        SqlTransaction transaction,
        NodeRecord node,
        Func<IReadOnlyList<NodeRecord>, bool> isAllowed
    )
    {
        SqlQuery<long> revision = transaction.Add("SELECT revision FROM iridium_store {lock}", row => row.Long());
        SqlQuery<DateTimeOffset> clock = transaction.Add("SELECT {now}", row => row.Time());
        List<(NodeRecord Node, DateTimeOffset RenewedAt)> rows = await transaction
            .QueryAsync("SELECT id, alias, address, process, renewed_at FROM iridium_node ORDER BY id", row =>
                (new NodeRecord(row.Long(), row.Text(), row.Text(), row.Text()), row.Time())
            )
            .ConfigureAwait(false);
        DateTimeOffset now = clock.Rows[0];

        // A lease from the future was written before the clock was set back, and must expire like one from the past.
        List<NodeRecord> nodes = rows.ConvertAll(row => row.Node with { Age = (now - row.RenewedAt).Duration() });
        if (!isAllowed(nodes))
            return new LeaseRenewal(false, nodes, now, revision.Rows[0]);
        transaction.Add(
            """
            INSERT INTO iridium_node (id, alias, address, process, renewed_at, iridium_version, host_functions)
                VALUES ($1, $2, $3, $4, $5, $6, $7)
            ON CONFLICT (id) DO UPDATE SET alias = $2, address = $3, process = $4, renewed_at = $5
            """,
            node.Id,
            node.Alias,
            node.Address,
            node.Process,
            now,
            Release,
            string.Join(' ', node.HostFunctions)
        );
        return new LeaseRenewal(
            true,
            [.. nodes.Where(other => other.Id != node.Id), node with { Age = TimeSpan.Zero }],
            now,
            revision.Rows[0]
        );
    }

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
        List<LockedProgram> owned = await CatalogTable.LockAsync(transaction, page).ConfigureAwait(false);
        owned.RemoveAll(program => program.Record.State.Owner != node);
        foreach (LockedProgram program in owned)
        {
            (ProgramOrigin origin, CatalogState state) = (program.Record.Origin, program.Record.State);
            bool isLost = !origin.IsDurable && state.Status < ProgramStatus.Completed;
            transaction.Add(
                "UPDATE iridium_program SET epoch = epoch + 1, owner = NULL, status = $2, wake_at = $3, "
                    + "ended_at = $4 WHERE instance = $1",
                program.Instance,
                (long)(isLost ? ProgramStatus.Lost : state.Status),
                origin.IsDurable ? now : (DateTimeOffset?)null,
                isLost ? now : state.EndedAt
            );
            if (isLost)
                WatchTable.MakeDue(transaction, program.Tenant, program.Record.Id.Name);
        }
        transaction.Add(
            "DELETE FROM iridium_node WHERE id = $1 AND NOT EXISTS (SELECT 1 FROM iridium_program WHERE owner = $1)",
            node
        );
        return owned.Count;
    }
}
