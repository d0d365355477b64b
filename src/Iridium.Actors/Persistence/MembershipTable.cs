using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// The nodes that find their cluster through the store. An advisory lock serializes all changes, except the ordinary
/// heartbeat of a member, which must not wait for another node.
/// </summary>
internal sealed class MembershipTable(SqlDatabase database)
{
    private const string Operation = "lease";

    /// <inheritdoc cref="SqlDatabase.Generation"/>
    public long Generation => database.Generation;

    public static async ValueTask<List<MemberRecord>> ReadAsync(SqlTransaction transaction)
    {
        SqlQuery<MemberRecord> members = Read(transaction);
        await transaction.FlushAsync().ConfigureAwait(false);
        return members.Rows;
    }

    /// <summary>Writes a node's heartbeat, and applies the decision of <see cref="MembershipPolicy"/>.</summary>
    /// <returns>What the node must do, and the rows from which that was decided.</returns>
    public async Task<(MemberAction Action, List<MemberRecord> Rows)> HeartbeatAsync(
        MemberSituation situation,
        string? problem
    )
    {
        if (situation.WasAdmitted)
        {
            SqlQuery<MemberRecord> members = await database
                .WriteAsync(Operation, transaction =>
                {
                    transaction.Add("UPDATE iridium_member SET renewed_at = {now} WHERE id = $1", situation.Self.Id);
                    return ValueTask.FromResult(Read(transaction));
                })
                .ConfigureAwait(false);
            if (MembershipPolicy.Decide(situation, members.Rows) is { Evicted: [] } decision)
                return (decision.Action, members.Rows);
        }
        return await DecideAsync(situation, problem).ConfigureAwait(false);
    }

    /// <summary>Evicts the members that a decision names.</summary>
    /// <param name="decide">It runs under the lock, which can be long after this call.</param>
    public Task<MemberAction> EvictAsync(Func<List<MemberRecord>, MemberDecision> decide) =>
        database.WriteAsync(Operation, async transaction =>
        {
            transaction.Lock(AdvisoryLock.Members);
            MemberDecision decision = decide(await ReadAsync(transaction).ConfigureAwait(false));
            foreach (long id in decision.Evicted)
                Delete(transaction, id);
            return decision.Action;
        });

    public Task RemoveAsync(long id) => database.WriteAsync(Operation, transaction =>
        {
            transaction.Lock(AdvisoryLock.Members);
            return ValueTask.FromResult(Delete(transaction, id));
        });

    private static SqlQuery<MemberRecord> Read(SqlTransaction transaction) =>
        transaction.Add(
            "SELECT id, alias, address, process, ABS({now} - renewed_at), is_admitted, problem FROM "
                + "iridium_member ORDER BY id",
            row => new MemberRecord(
                new NodeRecord(row.Long(), row.Text(), row.Text(), row.Text()) { Age = TimeSpan.FromTicks(row.Long()) },
                row.Bool(),
                row.TextOrNull()
            )
        );

    private Task<(MemberAction Action, List<MemberRecord> Rows)> DecideAsync(
        MemberSituation situation,
        string? problem
    ) => database.WriteAsync(Operation, async transaction =>
        {
            transaction.Lock(AdvisoryLock.Members);
            List<MemberRecord> rows = await ReadAsync(transaction).ConfigureAwait(false);
            MemberDecision decision = MembershipPolicy.Decide(situation, rows);
            foreach (long id in decision.Evicted)
                Delete(transaction, id);
            if (decision.Action == MemberAction.Stop)
                return (decision.Action, rows);
            NodeRecord self = situation.Self;
            bool isAdmitted = decision.Action != MemberAction.Join;
            transaction.Add(
                """
                INSERT INTO iridium_member (id, alias, address, process, renewed_at, is_admitted, problem)
                    VALUES ($1, $2, $3, $4, {now}, $5, $6)
                ON CONFLICT (id) DO UPDATE SET renewed_at = {now}, is_admitted = $5, problem = $6
                """,
                self.Id,
                self.Alias,
                self.Address,
                self.Process,
                isAdmitted,
                isAdmitted ? null : problem
            );
            return (decision.Action, rows);
        });

    private static SqlStatement Delete(SqlTransaction transaction, long id) =>
        transaction.Add("DELETE FROM iridium_member WHERE id = $1", id);
}
