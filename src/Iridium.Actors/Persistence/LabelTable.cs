using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>Indexes programs by pairs of a key and a value.</summary>
internal static class LabelTable
{
    /// <summary>The key whose values are the ids of the groups in which a program has failed.</summary>
    public const string FailureKey = "#failure";

    /// <remarks>The lock keeps a program from being deleted before its row here is visible to the purge.</remarks>
    public static void AddToFailureGroup(SqlTransaction transaction, string group, long[] instances) =>
        transaction.Add(
            """
            INSERT INTO iridium_label (instance, tenant, name, key, value)
            SELECT instance, tenant, name, $2, $3 FROM iridium_program WHERE instance {in $1} ORDER BY instance {share}
            ON CONFLICT DO NOTHING
            """,
            instances,
            ColumnCodec.Encode(FailureKey),
            ColumnCodec.Encode(group)
        );

    public static SqlStatement RemoveFromFailureGroup(
        SqlTransaction transaction,
        long tenant,
        string group,
        int limit
    ) =>
        transaction.Add(
            """
            DELETE FROM iridium_label
            WHERE {rows FROM iridium_label WHERE tenant = $1 AND key = $2 AND value = $3 LIMIT $4}
            """,
            tenant,
            ColumnCodec.Encode(FailureKey),
            ColumnCodec.Encode(group),
            limit
        );
}
