namespace Iridium.Actors.Features.Archives;

/// <summary>
/// Reads the archives that <see cref="IIridiumAdmin.ExportAsync"/> writes, without a node or a store.
/// </summary>
internal static class IridiumArchive
{
    /// <summary>Returns whether a file starts as an archive does. It is false for a file that cannot be read.</summary>
    public static bool IsArchive(string path)
    {
        Span<byte> start = stackalloc byte[ArchiveFormat.Signature.Length];
        try
        {
            // A pipe has no length, and must not lose its first bytes.
            if (!File.Exists(path) || new FileInfo(path).Length == 0)
                return false;
            using FileStream file = File.OpenRead(path);
            if (!file.CanSeek)
                return false;
            file.ReadExactly(start);
            return start.SequenceEqual(ArchiveFormat.Signature);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Returns the tenant that an archive was exported from. Only the archive's start is read.</summary>
    /// <exception cref="InvalidArchiveException">The stream is not an archive that this release reads.</exception>
    public static async Task<string> ReadTenantAsync(Stream archive, CancellationToken cancellationToken) =>
        (await new ArchiveReader(archive).ReadHeaderAsync(cancellationToken).ConfigureAwait(false)).Tenant;

    /// <summary>Reads a whole archive, and checks that it is complete and consistent.</summary>
    /// <param name="copy">Receives the archive's bytes as they are read; <see langword="null"/> for no copy.</param>
    /// <param name="progress">Receives the number of programs that have been read.</param>
    /// <exception cref="InvalidArchiveException">The archive is truncated, corrupt or inconsistent.</exception>
    public static async Task<ArchiveSummary> CheckAsync(
        Stream archive,
        Stream? copy = null,
        IProgress<OperationProgress>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        var reader = new ArchiveReader(archive, copy);
        ArchiveHeader header = await reader.ReadHeaderAsync(cancellationToken).ConfigureAwait(false);
        while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false) is { } record)
        {
            long programs = reader.Rules.Programs;
            if (record.Program is not null)
                progress?.Report(new OperationProgress(programs, Math.Max(programs, header.ExpectedPrograms)));
        }
        return reader.Rules.Summary;
    }
}
