using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Archives;

/// <summary>The catalog row of a program that is being imported.</summary>
internal sealed record StagedProgram(ProgramRecord Record, long LastSequence, long OutputEnd);

/// <summary>The rows that one short transaction of an import writes. A large program spans several batches.</summary>
internal sealed class ImportBatch
{
    /// <summary>Keeps a transaction of many small rows short, so that an import does not hold up commits.</summary>
    private const int MaxRows = 1000;

    /// <summary>Bounds the memory and duration of a transaction whose rows are few but large.</summary>
    private const long MaxBytes = 2 << 20;

    private long _rows;
    private long _bytes;

    public bool IsFull => _rows >= MaxRows || _bytes >= MaxBytes;

    /// <summary>About how much it adds to the store, including keys and index entries.</summary>
    public long StoredBytes => _bytes + 500 * _rows;

    public bool IsEmpty => _rows == 0;

    public List<(BlobHash Hash, ReadOnlyMemory<byte> Data)> Blobs { get; } = [];

    public List<DeploymentRecord> Versions { get; } = [];

    /// <summary>The origins whose blobs the histories need.</summary>
    public HashSet<OriginKey> Origins { get; } = [];

    public List<StagedProgram> Programs { get; } = [];

    /// <summary>The instances that get a snapshot or output, which the age limit can remove.</summary>
    public HashSet<long> Expiring { get; } = [];

    public List<Deletion> Deletions { get; } = [];

    /// <summary>Inserts the other rows, after those of the catalog.</summary>
    public List<Action<SqlTransaction>> Inserts { get; } = [];

    public void AddRow(int bytes, Action<SqlTransaction> insert)
    {
        Count(bytes);
        Inserts.Add(insert);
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
        Count((version.Handlers?.Length ?? 0) + (version.Schedules?.Length ?? 0));
        Versions.Add(version);
    }

    /// <param name="bytes">About the size of its row.</param>
    public void AddProgram(StagedProgram program, int bytes)
    {
        Count(bytes);
        Origins.Add(OriginKey.Of(program.Record));
        Programs.Add(program);
    }

    private void Count(int bytes)
    {
        _rows++;
        _bytes += bytes;
    }
}
