namespace Iridium.Palladium;

/// <summary>A file that a program, or its host, has written to the program's own file system.</summary>
public sealed record ProgramFile
{
    /// <summary>The absolute path, such as <c>/app/orders.csv</c>.</summary>
    public required string Path { get; init; }

    /// <summary>The length in bytes.</summary>
    public required long Size { get; init; }

    /// <summary>When the file was last created, emptied, or closed after a write.</summary>
    public required DateTimeOffset ModifiedAt { get; init; }

    /// <summary>Converts the result of <see cref="Library.Modules.Files.HostFilesModule.ListFunction"/>.</summary>
    internal static IReadOnlyList<ProgramFile> ListOf(IEnumerable<(string Path, long Size, double Seconds)> rows) =>
        [
            .. rows.OrderBy(row => row.Path, StringComparer.Ordinal)
                .Select(row => new ProgramFile
                {
                    Path = row.Path,
                    Size = row.Size,
                    ModifiedAt = TimeOf(row.Seconds),
                }),
        ];

    /// <summary>Encodes a path as the functions of the module take it.</summary>
    /// <exception cref="ArgumentException">No file can have this path.</exception>
    internal static byte[] Encode(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(path);
        if (bytes.Length > Library.Modules.Files.FilePlace.MaxPathLength || path.Contains('\0'))
            throw new ArgumentException("A path has at most 4,095 bytes, and no null character.", nameof(path));
        return bytes;
    }

    /// <summary>A program can give a file any time, including those that .NET cannot represent.</summary>
    private static DateTimeOffset TimeOf(double seconds) =>
        DateTimeOffset.UnixEpoch.AddSeconds(seconds is >= 0 and < 2.5e11 ? seconds : 0);
}
