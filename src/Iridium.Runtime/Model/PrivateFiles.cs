namespace Iridium.Actors;

/// <summary>
/// Creates folders and files that only their owner can read. One that exists keeps its permissions, because an operator
/// may have chosen them. On Windows, a new one inherits those of its folder.
/// </summary>
internal static class PrivateFiles
{
    public const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates a folder and its missing parents, any of which can be a data folder.</summary>
    public static void CreateFolder(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
            return;
        }
        if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } parent && !Directory.Exists(parent))
            CreateFolder(parent);
        Directory.CreateDirectory(path, Mode | UnixFileMode.UserExecute);
    }

    /// <summary>Opens a file for writing, and creates it if the mode says so.</summary>
    public static FileStream Open(string path, FileMode mode)
    {
        var options = new FileStreamOptions
        {
            Mode = mode,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = Mode;
        return new FileStream(path, options);
    }

    /// <summary>Creates an empty file and its folder, for a library that would create them readable by all.</summary>
    public static void CreateIfMissing(string path)
    {
        // Closing a file that SQLite has open would release that connection's locks.
        if (File.Exists(path))
            return;
        CreateFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
        Open(path, FileMode.OpenOrCreate).Dispose();
    }
}
