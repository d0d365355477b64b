namespace Iridium.Actors.Features.Archives;

/// <summary>
/// Reads the archives that <see cref="IIridiumAdmin.ExportAsync"/> writes, without a node or a store.
/// </summary>
internal static class IridiumArchive
{
    /// <summary>Returns whether a file starts as an archive does. It is false for a file that cannot be read.</summary>
    /// <param name="path">The file's path.</param>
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
    /// <param name="archive">The archive. Its position afterwards is unspecified.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <exception cref="InvalidArchiveException">The stream is not an archive that this release reads.</exception>
    public static async Task<string> ReadTenantAsync(Stream archive, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(archive);
        return (await new ArchiveReader(archive).ReadHeaderAsync(cancellationToken).ConfigureAwait(false)).Tenant;
    }

    /// <summary>Reads a whole archive, and checks that it is complete and consistent.</summary>
    /// <param name="archive">The archive.</param>
    /// <param name="copy">Receives the archive's bytes as they are read; <see langword="null"/> for no copy.</param>
    /// <param name="progress">Receives the number of programs that have been read.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <exception cref="InvalidArchiveException">The archive is truncated, corrupt or inconsistent.</exception>
    public static async Task<ArchiveSummary> CheckAsync(
        Stream archive,
        Stream? copy = null,
        IProgress<OperationProgress>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(archive);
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

    /// <summary>
    /// Opens the history of a program in an archive, as <c>ProgramHandle.OpenHistoryAsync</c> does.
    /// </summary>
    /// <remarks>The history is replayed in this process. It calls no host function and no other program.</remarks>
    /// <param name="archive">The archive, which must be seekable. It is not used after the task has completed.</param>
    /// <param name="program">The program's name; <see langword="null"/> if the archive has only one.</param>
    /// <param name="cancellationToken">Cancels the reading.</param>
    /// <exception cref="ArgumentException">The stream cannot seek.</exception>
    /// <exception cref="InvalidArchiveException">The archive is truncated, corrupt or inconsistent.</exception>
    /// <exception cref="ProgramNotFoundException">The archive has no such program.</exception>
    /// <exception cref="ProgramRejectedException">The history cannot be replayed.</exception>
    public static Task<IProgramHistory> OpenHistoryAsync(
        Stream archive,
        string? program = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(archive);
        return archive.CanSeek
            ? new ArchivedHistory(archive, cancellationToken).OpenAsync(program)
            : throw new ArgumentException("The archive must be seekable. Save it to a file first.", nameof(archive));
    }
}
