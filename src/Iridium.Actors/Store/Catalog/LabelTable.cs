using Iridium.Actors.Store.Sql;
using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Actors.Store;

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
            transaction.Add($"DELETE FROM iridium_label WHERE {Owned.By(instance)} AND key = {key:encoded}");
        foreach ((string key, string value) in current.Except(old))
        {
            SqlText update =
                $"UPDATE iridium_label SET value = {value:encoded} WHERE {Owned.By(instance)} AND key = {key:encoded}";
            SqlText insert = $"""
                INSERT INTO iridium_label (instance, tenant, name, key, value)
                SELECT instance, tenant, name, {key:encoded}, {value:encoded} FROM iridium_program
                WHERE instance = {instance} ON CONFLICT DO NOTHING
                """;
            transaction.Add(old.ContainsKey(key) ? update : insert);
        }
    }

    /// <remarks>The lock keeps a program from being deleted before its row here is visible to the purge.</remarks>
    public static void AddToFailureGroup(SqlTransaction transaction, string group, long[] instances) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_label (instance, tenant, name, key, value)
            SELECT instance, tenant, name, {FailureKey:encoded}, {group:encoded} FROM iridium_program
            WHERE instance IN {instances} ORDER BY instance {Db.Share}
            ON CONFLICT DO NOTHING
            """
        );

    /// <summary>Records the <see cref="OpenFailure.Ordinal"/> of a program's latest failure in a group.</summary>
    public static void SetOrdinal(SqlTransaction transaction, string group, long instance, long ordinal) =>
        transaction.Add(
            $"""
            UPDATE iridium_label SET ordinal = {ordinal}
            WHERE {Owned.By(instance)} AND key = {FailureKey:encoded} AND value = {group:encoded}
            """
        );

    public static SqlStatement RemoveFromFailureGroup(SqlTransaction transaction, long tenant, string group, int limit)
    {
        SqlText isMember = $"tenant = {tenant} AND key = {FailureKey:encoded} AND value = {group:encoded}";
        return transaction.Add(Db.DeletePage("iridium_label", isMember, limit));
    }
}
