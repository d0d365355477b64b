using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>
/// The files that a program has written, and its working directory. A program gets this object when it first changes
/// either. Nothing here or in <see cref="Mounts"/> refers to the host's disk.
/// </summary>
internal sealed class FileSystem() : LibraryObject(Type)
{
    /// <summary>The name of this object among the machine's singletons.</summary>
    public const string Key = "files";

    private FileNode? _root;
    private string? _workingDirectory;

    public static ClassObject Type { get; } =
        new("file_system", "_files", Classes.Object, static () => new FileSystem());

    public FileNode Root => _root!;

    /// <summary>The absolute path of the working directory; null for <see cref="Mounts.Home"/>.</summary>
    public string? WorkingDirectory
    {
        get => _workingDirectory;
        set => _workingDirectory = value;
    }

    public static FileSystem? Of(ValueMachine machine) => machine.Singletons?.Get(Key).Ref as FileSystem;

    /// <summary>Returns the program's file system, which is created if necessary.</summary>
    public static FileSystem Create(ValueMachine machine)
    {
        if (Of(machine) is { } known)
            return known;
        FileSystem files = machine.Meter.TakeObject(new FileSystem());
        files._root = FileNode.NewDirectory(machine.Heap, FileNode.DefaultDirectoryMode, MountedFile.Modified);
        machine.AddSingleton(Key, files);
        return files;
    }

    public static FileError MakeDirectory(ValueMachine machine, string path, int permissions, double now)
    {
        FileError error = FilePlace.Resolve(machine, machine.Meter, path, out FilePlace place);
        if (error != FileError.None)
            return error;
        if (place.Exists)
            return FileError.Exists;
        place.Link(machine, FileNode.NewDirectory(machine.Heap, permissions, now));
        return FileError.None;
    }

    public static FileError Remove(ValueMachine machine, string path, bool isDirectory)
    {
        FileError error = FilePlace.Find(machine, machine.Meter, path, out FilePlace place);
        if (error == FileError.None)
            error = isDirectory && EndsWithDot(path) ? FileError.Invalid : CheckRemovable(place, isDirectory);
        if (error == FileError.None)
            place.Unlink(machine.Meter);
        return error;
    }

    public static FileError Rename(ValueMachine machine, string source, string target)
    {
        FileError error = FilePlace.Find(machine, machine.Meter, source, out FilePlace from);
        if (error != FileError.None)
            return error;
        error = FilePlace.Resolve(machine, machine.Meter, target, out FilePlace to);
        if (error != FileError.None)
            return error;
        if (from.Mounted is not null)
            return FileError.ReadOnly;
        if (!from.IsDirectory && target[^1] == '/')
            return FileError.NotDirectory;
        FileNode node = from.Written!;
        if (to.Written == node)
            return FileError.None;
        if (to.IsWithin(node))
            return FileError.Invalid;
        error = to.Exists ? CheckRemovable(to, from.IsDirectory) : FileError.None;
        if (error != FileError.None)
            return error;
        string? workingDirectory = WorkingDirectoryAfter(machine, from, to);
        // Linking can exceed the memory limit, and the file must not be lost then.
        to.Link(machine, node);
        from.Unlink(machine.Meter);
        Of(machine)!.WorkingDirectory = workingDirectory;
        return FileError.None;
    }

    /// <summary>The working directory moves with a directory that contains it.</summary>
    [Bounded("A path has at most FilePlace.MaxPathLength characters, and resolving it has charged for them.")]
    private static string? WorkingDirectoryAfter(ValueMachine machine, FilePlace from, FilePlace to)
    {
        string? current = Of(machine)!.WorkingDirectory;
        if (current is null || !from.IsDirectory)
            return current;
        string moved = from.Path(machine.Meter);
        return $"{current}/".StartsWith($"{moved}/", StringComparison.Ordinal)
            ? machine.Meter.CopyString(to.Path(machine.Meter) + current[moved.Length..])
            : current;
    }

    private static bool EndsWithDot(string path) => path.AsSpan().TrimEnd('/') is "." or [.., '/', '.'];

    private static FileError CheckRemovable(FilePlace place, bool isDirectory) =>
        place switch
        {
            { IsDirectory: true } when !isDirectory => FileError.IsDirectory,
            { IsDirectory: false } when isDirectory => FileError.NotDirectory,
            { Parent: null } => FileError.Busy,
            { Written.Entries.Count: > 0 } => FileError.NotEmpty,
            { Mounted: not null } => FileError.ReadOnly,
            _ => FileError.None,
        };

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _root);
        fields.Visit(ref _workingDirectory);
    }
}
