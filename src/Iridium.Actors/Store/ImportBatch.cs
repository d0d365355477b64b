using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <summary>The catalog row of a program that is being imported.</summary>
internal sealed record StagedProgram(ProgramRecord Record, long LastSequence, long OutputEnd);

/// <summary>The rows that one short transaction of an import writes. A large program spans several batches.</summary>
internal sealed class ImportBatch
{
    private const int MaxRows = 1000;

    private const long MaxBytes = 2 << 20;

    private long _rows;
    private long _bytes;

    /// <summary>What one batch adds to a program.</summary>
    public sealed class Part(StagedProgram program, bool isFirst)
    {
        public StagedProgram Program => program;

        /// <summary>Whether this batch inserts the catalog row.</summary>
        public bool IsFirst => isFirst;

        public long StoredBytes { get; set; }

        /// <summary>Whether it has a snapshot or output, which the age limit can remove.</summary>
        public bool CanExpire { get; set; }

        public List<Action<SqlTransaction>> Inserts { get; } = [];
    }

    public bool IsFull => _rows >= MaxRows || _bytes >= MaxBytes;

    public bool IsEmpty => _rows == 0;

    public List<(BlobHash Hash, ReadOnlyMemory<byte> Data)> Blobs { get; } = [];

    public List<DeploymentRecord> Versions { get; } = [];

    /// <summary>The origins whose blobs the histories need.</summary>
    public HashSet<OriginKey> Origins { get; } = [];

    public List<Part> Parts { get; } = [];

    public List<Deletion> Deletions { get; } = [];

    /// <summary>Inserts watches and events, given the ids of the tenant and the import.</summary>
    public List<Action<SqlTransaction, long, long>> Rows { get; } = [];

    public void AddRow(int bytes, Action<SqlTransaction, long, long> insert)
    {
        Count(bytes);
        Rows.Add(insert);
    }

    public void AddDeletion(Deletion deletion)
    {
        Count(0);
        Deletions.Add(deletion);
    }

    public void AddBlob(ReadOnlyMemory<byte> blob)
    {
        Count(blob.Length);
        Blobs.Add((BlobHash.Of(blob.Span), blob));
    }

    public void AddVersion(DeploymentRecord version)
    {
        Count(0);
        Versions.Add(version);
    }

    /// <param name="bytes">About the size of its row.</param>
    public void AddProgram(StagedProgram program, int bytes)
    {
        Count(bytes);
        Origins.Add(OriginKey.Of(program.Record));
        Parts.Add(new Part(program, isFirst: true));
    }

    public void AddEntry(StagedProgram program, PackedEntry entry) =>
        AddData(program, StoredBytes.Of(entry.Data.Length), transaction =>
            HistoryTables.Insert(transaction, program.Record.Instance, entry)
        );

    /// <param name="bytesBefore">The size of the history that precedes the snapshot.</param>
    public void AddSnapshot(StagedProgram program, PackedEntry snapshot, long bytesBefore)
    {
        AddData(program, StoredBytes.Of(snapshot.Data.Length), transaction =>
            HistoryTables.InsertSnapshot(transaction, program.Record.Instance, snapshot, $"{bytesBefore}")
        );
        Parts[^1].CanExpire = true;
    }

    public void AddOutput(StagedProgram program, OutputRow output)
    {
        AddData(program, StoredBytes.Of(output.Text.Length), transaction =>
            OutputTable.Insert(transaction, program.Record.Instance, output)
        );
        Parts[^1].CanExpire = true;
    }

    public void AddResult(StagedProgram program, ResultRow result) =>
        AddData(program, StoredBytes.Of(result.Data.Length, result.Key), transaction =>
            transaction.Add(ResultTable.Insert(program.Record.Instance, result, $"{program.LastSequence}"))
        );

    /// <remarks>A trigger bills the row.</remarks>
    public void AddStartedHostCall(StagedProgram program, long number, string id) =>
        AddData(program, 0, transaction =>
            PendingCallTable.InsertStart(transaction, new HostCallRow(program.Record.Instance, number, id))
        );

    private void AddData(StagedProgram program, int bytes, Action<SqlTransaction> insert)
    {
        Count(bytes);
        if (Parts.Count == 0)
            Parts.Add(new Part(program, isFirst: false));
        Parts[^1].StoredBytes += bytes;
        Parts[^1].Inserts.Add(insert);
    }

    private void Count(int bytes)
    {
        _rows++;
        _bytes += bytes;
    }
}
