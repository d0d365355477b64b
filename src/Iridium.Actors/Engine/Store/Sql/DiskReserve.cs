namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>
/// A file beside a SQLite database that only takes up space. Even a deletion must first write to the write-ahead log,
/// so on a full disk it borrows that space.
/// </summary>
/// <remarks>The reserve is optional, so a failure to create or delete the file is ignored.</remarks>
internal sealed class DiskReserve(string database)
{
    /// <summary>A checkpoint of a full write-ahead log takes about half of this.</summary>
    public const long MaxBytes = 8 << 20;

    private readonly string _path = $"{database}-reserve";

    private long Bytes => new FileInfo(_path) is { Exists: true } file ? file.Length : 0;

    private long FreeBytes => new DriveInfo(Path.GetDirectoryName(Path.GetFullPath(_path))!).AvailableFreeSpace;

    /// <summary>Makes the reserve as large as it should be, but no larger than a quarter of the free space.</summary>
    public void Grow() =>
        Try(() =>
        {
            long current = Bytes;
            if (current >= MaxBytes)
                return;
            long wanted = Math.Min(MaxBytes, (FreeBytes + current) / 4);
            if (wanted > current)
                Allocate(wanted);
        });

    /// <summary>Frees the reserve while an operation runs, and then takes back as much of it as there is.</summary>
    public T Lend<T>(Func<T> operation)
    {
        long lent = 0;
        Try(() =>
        {
            lent = Bytes;
            File.Delete(_path);
        });
        try
        {
            return operation();
        }
        finally
        {
            Try(() => Allocate(Math.Min(lent, FreeBytes)));
        }
    }

    private static void Try(Action change)
    {
        try
        {
            change();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // Deletions then need free space, like other writes.
        }
    }

    private void Allocate(long bytes)
    {
        PrivateFiles.CreateIfMissing(_path);
        // A length alone would make a sparse file, which takes no space.
        using var file = File.OpenHandle(_path, FileMode.Create, FileAccess.Write, preallocationSize: bytes);
        RandomAccess.SetLength(file, bytes);
    }
}
