using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>The module <c>_files</c>: the system calls behind <c>open</c> and <c>os</c>. Paths are strings.</summary>
internal static class FilesModule
{
    /// <summary><c>S_IFREG</c>, which Python code tests for in <c>st_mode</c>.</summary>
    private const int RegularFile = 0x8000;
    private const int Directory = 0x4000;
    private const int CharacterDevice = 0x2000;
    private const int ReadByAll = 0b100_100_100;
    private const int WriteByAll = 0b010_010_010;

    public static NativeModule Module { get; } =
        new(
            "_files",
            new MemberTable
            {
                { "open", "path, flags, permissions, now, /", OpenFile.Open },
                { "status", "path, /", Status },
                { "mode_of", "path, /", ModeOf },
                { "is_read_only", "path, /", IsReadOnly },
                { "list", "path, /", List },
                { "make_directory", "path, permissions, now, /", MakeDirectory },
                { "remove", "path, is_directory, /", Remove },
                { "rename", "source, target, /", Rename },
                { "change", "path, permissions, modified, /", Change },
                { "change_directory", "path, /", ChangeDirectory },
                {
                    "working_directory",
                    "",
                    (ref call) => call.Meter.CopyString(FileSystem.Of(call.Machine)?.WorkingDirectory ?? Mounts.Home)
                },
            }
        )
        {
            Price = 4,
            Types =
            {
                [OpenFile.Type] = OpenFile.Table,
                [FileNode.Type] = [],
                [FileSystem.Type] = [],
            },
        };

    /// <summary>The built-in function, which delegates to <c>io.open</c>.</summary>
    public static MemberTable BuiltIns { get; } =
        new()
        {
            {
                "open",
                "file, mode='r', buffering=-1, encoding=None, errors=None, newline=None, closefd=True, opener=None",
                (ref call) => call.Defer("open_file", call.Arguments)
            },
        };

    /// <summary>Returns the mode, the inode number, the size and the time of the last change.</summary>
    /// <param name="path">The absolute path, which identifies what is mounted.</param>
    public static TupleObject StatusOf(Heap heap, FileNode? written, MountedFile? mounted, string? path)
    {
        long number = mounted is null
            ? PlainData.HashIdentity(heap, written!)
            : PlainData.HashString(path!, 0) & long.MaxValue | 1L << 40;
        long size = written is null ? mounted!.Content.Length : written.Content.Length;
        heap.Meter.Take(TupleObject.BytesFor(4));
        return new TupleObject(ModeOf(written, mounted), number, size, written?.Modified ?? mounted!.ModifiedAt);
    }

    private static long ModeOf(FileNode? written, MountedFile? mounted)
    {
        if (written is not null)
            return (written.Entries is null ? RegularFile : Directory) | written.Permissions;
        if (mounted == MountedFile.Null)
            return CharacterDevice | ReadByAll | WriteByAll;
        return mounted!.IsDirectory ? Directory | FileNode.DefaultDirectoryMode : RegularFile | ReadByAll;
    }

    private static FileError Find(ref NativeCall call, out FilePlace place) =>
        FilePlace.Find(call.Machine, call.Meter, call.String(0), out place);

    private static FileError FindDirectory(ref NativeCall call, out FilePlace place)
    {
        FileError error = Find(ref call, out place);
        return error == FileError.None && !place.IsDirectory ? FileError.NotDirectory : error;
    }

    private static Value Status(ref NativeCall call) =>
        Find(ref call, out FilePlace place) is not FileError.None and var error
            ? FileErrors.Complete(ref call, error, call[0])
            : StatusOf(call.Heap, place.Written, place.Mounted, place.Path(call.Meter));

    /// <summary>Returns 0 for a path that does not exist.</summary>
    private static Value ModeOf(ref NativeCall call) =>
        Find(ref call, out FilePlace place) == FileError.None ? ModeOf(place.Written, place.Mounted) : 0L;

    private static Value IsReadOnly(ref NativeCall call) =>
        Find(ref call, out FilePlace place) == FileError.None
        && place.Mounted is { IsDirectory: false } mounted
        && mounted != MountedFile.Null;

    private static Value List(ref NativeCall call) =>
        FindDirectory(ref call, out FilePlace place) is not FileError.None and var error
            ? FileErrors.Complete(ref call, error, call[0])
            : place.List(call.Heap);

    private static Value MakeDirectory(ref NativeCall call)
    {
        FileError error = FileSystem.MakeDirectory(call.Machine, call.String(0), (int)call.Integer(1), call.Float(2));
        return FileErrors.Complete(ref call, error, call[0]);
    }

    private static Value Remove(ref NativeCall call) =>
        FileErrors.Complete(ref call, FileSystem.Remove(call.Machine, call.String(0), call.Truth(1)), call[0]);

    private static Value Rename(ref NativeCall call)
    {
        FileError error = FileSystem.Rename(call.Machine, call.String(0), call.String(1));
        return FileErrors.Complete(ref call, error, call[0], call[1]);
    }

    /// <summary>Sets the permissions and the time of the last change, each unless it is None.</summary>
    private static Value Change(ref NativeCall call)
    {
        int? permissions = call[1].IsNone ? null : (int)call.Integer(1);
        double? modified = call[2].IsNone ? null : call.Float(2);
        FileError error = Find(ref call, out FilePlace place);
        if (error == FileError.None && place.Mounted is { IsDirectory: false })
            error = FileError.ReadOnly;
        if (error != FileError.None)
            return FileErrors.Complete(ref call, error, call[0]);
        FileNode node = place.Materialize(call.Machine);
        node.Permissions = permissions ?? node.Permissions;
        node.Modified = modified ?? node.Modified;
        return Value.None;
    }

    private static Value ChangeDirectory(ref NativeCall call)
    {
        FileError error = FindDirectory(ref call, out FilePlace place);
        if (error == FileError.None)
            FileSystem.Create(call.Machine).WorkingDirectory = place.Path(call.Meter);
        return FileErrors.Complete(ref call, error, call[0]);
    }
}
