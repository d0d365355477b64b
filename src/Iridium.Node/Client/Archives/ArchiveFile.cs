using Iridium.Actors;

namespace Iridium.Node.Client;

/// <summary>
/// Where an export writes. A file gets its name only when it is complete and on disk, so a failed export never replaces
/// an earlier archive. Only its owner can read it, because it holds the programs' state.
/// </summary>
internal sealed class ArchiveFile : IAsyncDisposable
{
    private readonly string? _path;
    private readonly string? _partialPath;

    /// <param name="path">Null for standard output.</param>
    public ArchiveFile(string? path)
    {
        _path = path;
        if (path is null)
        {
            Stream = Console.OpenStandardOutput();
            return;
        }
        if (Directory.Exists(path))
            throw new IOException("This is a folder. Give the name of a file.");
        // A device must be written to, not replaced.
        bool isDevice =
            path.StartsWith("/dev/", StringComparison.Ordinal)
            && !path.StartsWith("/dev/shm/", StringComparison.Ordinal);
        if (isDevice)
        {
            Stream = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            return;
        }
        _partialPath = $"{path}.{Environment.ProcessId}.partial";
        Stream = PrivateFiles.Open(_partialPath, FileMode.Create);
    }

    public Stream Stream { get; }

    public async Task CompleteAsync()
    {
        await Stream.FlushAsync();
        if (_partialPath is null)
            return;
        ((FileStream)Stream).Flush(flushToDisk: true);
        await Stream.DisposeAsync();
        File.Move(_partialPath, _path!, overwrite: true);
    }

    public async ValueTask DisposeAsync()
    {
        await Stream.DisposeAsync();
        if (_partialPath is not null)
            File.Delete(_partialPath);
    }
}
