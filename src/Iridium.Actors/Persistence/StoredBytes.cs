using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Keeps each tenant's stored bytes without summing a program's data, and without touching any counter on an append.
/// </summary>
/// <remarks>
/// Writes and deletions adjust the program's <c>unbilled_bytes</c>, except for the journal after its
/// <c>billed_sequence</c>. A checkpoint or a sweep moves both to the tenant's row.
/// </remarks>
internal static class StoredBytes
{
    /// <summary>
    /// An expression over a row of <c>iridium_program</c>: the bytes that its tenant's row does not include yet.
    /// </summary>
    public const string Unbilled = """
        (unbilled_bytes + (SELECT COALESCE(SUM(length(j.data)), 0) FROM iridium_journal j
            WHERE j.instance = iridium_program.instance AND j.sequence > iridium_program.billed_sequence))
        """;

    /// <summary>The assignments to make after <see cref="Unbilled"/> has been added to the tenant.</summary>
    public const string MarkBilled = $"""
        billed_bytes = billed_bytes + {Unbilled}, unbilled_bytes = 0,
        billed_sequence = COALESCE((SELECT MAX(j.sequence) FROM iridium_journal j
            WHERE j.instance = iridium_program.instance AND j.sequence > iridium_program.billed_sequence),
                billed_sequence)
        """;

    public static void Bill(SqlTransaction transaction, List<LockedProgram> programs)
    {
        foreach (IGrouping<long, LockedProgram> tenant in programs.GroupBy(program => program.Tenant))
        {
            long[] instances = [.. tenant.Select(program => program.Instance)];
            TenantTable.AddUsage(transaction, tenant.Key, new TenantUsage(0, 0, 0, 0), instances);
            transaction.Add($$"""UPDATE iridium_program SET {{MarkBilled}} WHERE instance {in $1}""", instances);
        }
    }
}
