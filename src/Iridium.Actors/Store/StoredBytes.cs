using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>
/// Keeps each tenant's stored bytes without summing a program's data, and without touching any counter on an append.
/// </summary>
/// <remarks>
/// Writes and deletions adjust the program's <c>unbilled_bytes</c>, except for the journal after its
/// <c>billed_sequence</c>. A checkpoint or a sweep moves both to the tenant's row. All other rows, including the
/// program's own, are billed as a <see cref="StoreTable"/>.
/// </remarks>
internal static class StoredBytes
{
    /// <summary>
    /// What a row of a program's data takes besides that data: its other columns and its index entries.
    /// </summary>
    public const int RowBytes = 64;

    /// <summary>An expression for the size of a journal entry, a snapshot or a chunk of output.</summary>
    public static readonly SqlText OfRow = $"(length(data) + 64)";

    /// <summary>An expression for the size of a result. Its key is also in an index.</summary>
    public static readonly SqlText OfResult = $"({OfRow} + 2 * length(key))";

    /// <summary>
    /// An expression over a row of <c>iridium_program</c>: the bytes that its tenant's row does not include yet.
    /// </summary>
    public static readonly SqlText Unbilled = $"""
        (unbilled_bytes + (SELECT COALESCE(SUM({OfRow}), 0) FROM iridium_journal j
            WHERE j.instance = iridium_program.instance AND j.sequence > iridium_program.billed_sequence))
        """;

    /// <summary>The assignments to make after <see cref="Unbilled"/> has been added to the tenant.</summary>
    public static readonly SqlText MarkBilled = $"""
        billed_bytes = billed_bytes + {Unbilled}, unbilled_bytes = 0,
        billed_sequence = COALESCE((SELECT MAX(j.sequence) FROM iridium_journal j
            WHERE j.instance = iridium_program.instance AND j.sequence > iridium_program.billed_sequence),
                billed_sequence)
        """;

    /// <summary>Returns what <see cref="OfRow"/> is for a row; 0 if there is none.</summary>
    public static int Of(int? dataBytes) => dataBytes + RowBytes ?? 0;

    /// <summary>Returns what <see cref="OfResult"/> is for a result.</summary>
    public static int Of(int dataBytes, byte[] key) => Of(dataBytes) + 2 * key.Length;

    public static void MarkAsBilled(SqlTransaction transaction, long[] instances) =>
        transaction.Add($"UPDATE iridium_program SET {MarkBilled} WHERE instance IN {instances}");

    public static void Bill(SqlTransaction transaction, List<LockedProgram> programs)
    {
        foreach (IGrouping<long, LockedProgram> tenant in programs.GroupBy(program => program.Tenant))
        {
            long[] instances = [.. tenant.Select(program => program.Instance)];
            TenantTable.AddUsage(transaction, $"id = {tenant.Key}", new TenantUsage(), instances);
            MarkAsBilled(transaction, instances);
        }
    }
}
