using System.Collections.Immutable;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// Tells a node whose settings and deployments it must read again. Each change of them advances the store's revision,
/// and logs its tenant. A node reads that log with each renewal of its lease, in case it has missed an announcement.
/// </summary>
/// <remarks>
/// After a gap in the log, every tenant counts as changed. A rewind leaves such a gap, and so does a node that has been
/// away for more than <see cref="MaxLogged"/> changes.
/// </remarks>
/// <param name="Latest">The store's revision.</param>
/// <param name="Since">The revision after which all changes are known.</param>
/// <param name="Changes">The revision of each tenant's latest change after that.</param>
internal sealed record Revisions(long Latest, long Since, ImmutableDictionary<string, long> Changes)
{
    /// <summary>
    /// Bounds the log. A node that misses more changes than this between two renewals reads all its tenants again.
    /// </summary>
    public const int MaxLogged = 1000;

    /// <summary>Beyond this number a node forgets the names, and reads each tenant that it uses once more.</summary>
    private const int MaxTenants = 100_000;

    public static Revisions None { get; } = new(0, 0, ImmutableDictionary<string, long>.Empty);

    /// <summary>Records a change. The store's row stays locked, so revisions are committed in their order.</summary>
    public static SqlStatement Advance(SqlTransaction transaction, string tenant)
    {
        InboxTable.WakeAll(transaction, tenant);
        // Whoever changes a tenant's subscribers holds its lock. Nobody else may wait for that lock this late.
        // A counter would repeat its values after a rewind.
        SqlText unlocked = $"SELECT id FROM iridium_tenant WHERE name = {tenant} {Db.SkipLocked}";
        transaction.Add($"UPDATE iridium_tenant SET stamp = {Db.Random} WHERE id = ({unlocked})");
        SqlStatement update = transaction.Add($"UPDATE iridium_store SET revision = revision + 1");
        // Later rows are left from before a rewind, which gives the store a random revision.
        transaction.Add(
            $"""
            DELETE FROM iridium_revision WHERE revision <= (SELECT revision - {MaxLogged:literal} FROM iridium_store)
                OR revision >= (SELECT revision FROM iridium_store)
            """
        );

        transaction.Add(
            $"INSERT INTO iridium_revision (revision, tenant) SELECT revision, {tenant} FROM iridium_store"
        );
        return update;
    }

    /// <summary>Returns a number that differs from an earlier one if the tenant has changed in between.</summary>
    public long Of(string tenant) => Changes.GetValueOrDefault(tenant, Since);

    /// <summary>Reads the store's revision and time, with each change that follows these.</summary>
    public SqlQuery<(long Latest, DateTimeOffset Now, long? Revision, string? Tenant)> Read(
        SqlTransaction transaction
    ) =>
        transaction.Add(
            $"""
            SELECT s.revision AS latest, {Db.Now} AS now, r.revision, r.tenant
            FROM iridium_store s LEFT JOIN iridium_revision r ON r.revision > {Latest} ORDER BY r.revision
            """,
            row => (row.Long("latest"), row.Time("now"), row.LongOrNull("revision"), row.TextOrNull("tenant"))
        );

    /// <param name="latest">The store's revision.</param>
    public Revisions With(long latest, IEnumerable<(long Revision, string Tenant)> log)
    {
        if (latest == Latest)
            return this;
        KeyValuePair<string, long>[] changes =
        [
            .. log.Where(row => row.Revision <= latest).Select(row => KeyValuePair.Create(row.Tenant, row.Revision)),
        ];
        bool isComplete = changes.Length == latest - Latest && Changes.Count < MaxTenants;
        return isComplete ? new(latest, Since, Changes.SetItems(changes)) : new(latest, latest, None.Changes);
    }
}
