namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// Keeps this process from writing to a store that has gone back in time, because a lagging replica was promoted or a
/// backup was restored. It is thread-safe.
/// </summary>
/// <remarks>
/// Every write transaction inserts a receipt, and requires the receipts of the acknowledged writes before it. A receipt
/// that a later acknowledged write has found need not be checked again, because a store that loses the earlier write
/// also loses the later one. Every write also requires the store's generation, which the first process to notice a loss
/// replaces. So the processes that have lost nothing notice it too. Receipts are never updated, so they need no locks.
/// </remarks>
internal sealed class ReceiptChain
{
    /// <summary>The number of receipts that one transaction deletes when no write needs them any more.</summary>
    private const int DeletionBatch = 256;

    /// <summary>The age at which the last receipts of a process that has ended are deleted.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    private readonly Lock _gate = new();
    private readonly HashSet<long> _unchecked = [];
    private readonly List<Receipt> _inFlight = [];
    private long _latest = Random.Shared.NextInt64(1L << 62);
    private long? _deletedUpTo;

    /// <summary>Identifies the history of the store that this process continues.</summary>
    public long Generation { get; private set; }

    /// <summary>Whether a write has found that the store has gone back, since the last <see cref="Restart"/>.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Forgets the earlier writes, and continues from whatever the store holds.</summary>
    public void Restart(long generation)
    {
        lock (_gate)
        {
            Generation = generation;
            IsBroken = false;
            _unchecked.Clear();
        }
    }

    /// <summary>Starts a write. The caller must pass the result to <see cref="End"/>.</summary>
    public Receipt Begin()
    {
        lock (_gate)
        {
            var receipt = new Receipt(++_latest, Generation, [.. _unchecked], IsFirst: _deletedUpTo is null);
            _inFlight.Add(receipt);
            _deletedUpTo ??= receipt.Id - 1;
            long oldestNeeded = _inFlight.Min(write => write.Oldest);
            if (oldestNeeded - _deletedUpTo > DeletionBatch)
            {
                receipt.Obsolete = (_deletedUpTo.Value + 1, oldestNeeded - 1);
                _deletedUpTo = oldestNeeded - 1;
            }
            return receipt;
        }
    }

    /// <summary>Notes the outcome of a write.</summary>
    public void End(Receipt receipt, WriteOutcome outcome)
    {
        lock (_gate)
        {
            _inFlight.Remove(receipt);

            // A write that began before a restart says nothing about the store's new history.
            if (receipt.Generation != Generation)
                return;
            IsBroken |= outcome == WriteOutcome.WentBack;
            if (outcome != WriteOutcome.Committed)
                return;
            _unchecked.ExceptWith(receipt.Predecessors);
            _unchecked.Add(receipt.Id);
        }
    }

    /// <summary>The receipt of one write transaction.</summary>
    /// <param name="Predecessors">The receipts that the store must have.</param>
    /// <param name="IsFirst">Whether it is this process's first.</param>
    public sealed record Receipt(long Id, long Generation, long[] Predecessors, bool IsFirst)
    {
        public long Oldest { get; } = Predecessors.Append(Id).Min();

        /// <summary>The receipts of this process that the transaction deletes.</summary>
        public (long First, long Last)? Obsolete { get; set; }

        /// <summary>Adds the receipt to a transaction, which then fails if the store has gone back.</summary>
        public void Write(SqlTransaction transaction)
        {
            if (Obsolete is var (first, last))
                transaction.Add($"DELETE FROM iridium_receipt WHERE id BETWEEN {first} AND {last}");
            if (IsFirst)
                transaction.Add($"DELETE FROM iridium_receipt WHERE written_at < {Db.NowPlus(-Retention)}");
            transaction.Subject = this;
            SqlStatement insert = transaction.AddPreamble(
                $"""
                INSERT INTO iridium_receipt (id, written_at) SELECT {Id}, {Db.Now} FROM iridium_store
                WHERE generation = {Generation} AND (SELECT COUNT(*) FROM iridium_receipt
                    WHERE id {Db.InFew(Predecessors)}) = {Predecessors.Length}
                """
            );
            transaction.Subject = null;
            transaction.Require(insert);
        }
    }
}

/// <summary>How a write transaction has ended.</summary>
internal enum WriteOutcome
{
    /// <summary>It has failed, or its reply was lost.</summary>
    Unknown,

    Committed,

    /// <summary>It was rolled back, because the store has gone back in time.</summary>
    WentBack,
}
