using Iridium.Actors.Persistence.Sql;
using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Actors.Persistence;

/// <summary>Indexes programs by their labels, and by the groups in which they have failed.</summary>
internal static class LabelTable
{
    /// <summary>
    /// The key whose values are the ids of the groups in which a program has failed. No label has it.
    /// </summary>
    public const string FailureKey = "#failure";

    /// <summary>Indexes a change of a program's labels. The transaction must hold the program's row.</summary>
    public static void Replace(SqlTransaction transaction, long instance, string before, string after)
    {
        SortedDictionary<string, string> old = ProgramLabels.Parse(before) ?? [];
        SortedDictionary<string, string> current = ProgramLabels.Parse(after) ?? [];
        foreach (string key in old.Keys.Except(current.Keys))
            transaction.Add(
                "DELETE FROM iridium_label WHERE instance = $1 AND key = $2",
                instance,
                ColumnCodec.Encode(key)
            );
        foreach ((string key, string value) in current.Except(old))
        {
            transaction.Add(
                old.ContainsKey(key)
                    ? "UPDATE iridium_label SET value = $3 WHERE instance = $1 AND key = $2"
                    : """
                    INSERT INTO iridium_label (instance, tenant, name, key, value)
                    SELECT instance, tenant, name, $2, $3 FROM iridium_program WHERE instance = $1
                    ON CONFLICT DO NOTHING
                    """,
                instance,
                ColumnCodec.Encode(key),
                ColumnCodec.Encode(value)
            );
        }
    }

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
