using Iridium.Actors.Engine.Store.Sql;
using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Actors.Engine.Store;

/// <summary>Indexes programs by their labels, and by the groups in which they have failed.</summary>
internal static class LabelTable
{
    /// <summary>Returns the condition that a row has a label.</summary>
    public static SqlText IsLabel(string key, string value) => $"kind = 'label' AND term = {TermOf(key, value)}";

    /// <summary>Returns the condition that a row puts its program into a group of failures.</summary>
    public static SqlText IsInGroup(string group) => $"kind = 'failure_group' AND term = {group:encoded}";

    /// <summary>Indexes a change of a program's labels. The transaction must hold the program's row.</summary>
    public static void Replace(SqlTransaction transaction, long instance, string before, string after)
    {
        SortedDictionary<string, string> old = ProgramLabels.Parse(before) ?? [];
        SortedDictionary<string, string> current = ProgramLabels.Parse(after) ?? [];
        foreach (string key in old.Keys.Except(current.Keys))
            transaction.Add($"DELETE FROM iridium_label WHERE {Owned.By(instance)} AND {IsLabel(key, old[key])}");
        foreach ((string key, string value) in current.Except(old))
        {
            byte[] term = TermOf(key, value);
            if (old.TryGetValue(key, out string? previous))
                transaction.Add(
                    $"UPDATE iridium_label SET term = {term} WHERE {Owned.By(instance)} AND {IsLabel(key, previous)}"
                );
            else
                transaction.Add(
                    $"""
                    INSERT INTO iridium_label (instance, tenant, name, kind, term)
                    SELECT instance, tenant, name, 'label', {term} FROM iridium_program
                    WHERE instance = {instance} ON CONFLICT DO NOTHING
                    """
                );
        }
    }

    /// <remarks>The lock keeps a program from being deleted before its row here is visible to the purge.</remarks>
    public static void AddToFailureGroup(SqlTransaction transaction, string group, long[] instances) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_label (instance, tenant, name, kind, term)
            SELECT instance, tenant, name, 'failure_group', {group:encoded} FROM iridium_program
            WHERE instance IN {instances} ORDER BY instance {Db.Share}
            ON CONFLICT DO NOTHING
            """
        );

    public static SqlStatement RemoveFromFailureGroup(SqlTransaction transaction, long tenant, string group, int limit)
    {
        SqlText isMember = $"tenant = {tenant} AND {IsInGroup(group)}";
        return transaction.Add(Db.DeletePage("iridium_label", isMember, limit));
    }

    /// <summary>No key has an equals sign, so different labels have different terms.</summary>
    private static byte[] TermOf(string key, string value) => ColumnCodec.Encode($"{key}={value}");
}
