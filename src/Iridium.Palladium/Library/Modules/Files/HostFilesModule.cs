using System.Text.Unicode;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>
/// The functions by which a host reads and changes a program's files. They run as ordinary calls and queries, so they
/// are metered, journaled and undone as those are, and they need no code in the program's image.
/// </summary>
/// <remarks>
/// Only a host can call them. Another program cannot call a name that begins with an underscore, and JSON cannot
/// express a path, which is UTF-8 in a <c>bytes</c> object.
/// </remarks>
internal static class HostFilesModule
{
    /// <summary>The name of the module in a query, and the start of each function's name in a call.</summary>
    public const string Name = "__files__";

    public const string ReadFunction = Name + ".read";
    public const string ListFunction = Name + ".list";
    public const string WriteFunction = Name + ".write";
    public const string DeleteFunction = Name + ".delete";

    public static NativeModule Module { get; } =
        new(
            "_host_files",
            new MemberTable
            {
                { "read", "path, /", Read },
                { "list", "", List },
                { "write", "path, content, now=None, /", Write },
                { "delete", "path, /", Delete },
            }
        );

    /// <summary>Returns the function that a call names, or an unbound value.</summary>
    [Bounded("The name is one of four constants.")]
    public static Value Find(string function) =>
        function is ReadFunction or ListFunction or WriteFunction or DeleteFunction
            ? Module.Members.Members[function[(Name.Length + 1)..]]
            : default;

    /// <summary>A relative path starts at <see cref="Mounts.Home"/>, whatever the working directory is.</summary>
    [Bounded("It decodes at most one character more than FilePlace.MaxPathLength, of three bytes each.")]
    private static string PathOf(ref NativeCall call)
    {
        ReadOnlySpan<byte> bytes = call.Object<BytesObject>(0).Bytes;
        bytes = bytes[..Math.Min(bytes.Length, 3 * (FilePlace.MaxPathLength + 1))];
        call.Meter.Loop(bytes.Length);
        // Encoding.UTF8 gives the same text, but its fallback for each invalid byte takes longer than the byte's price.
        Span<char> characters = new char[bytes.Length];
        Utf8.ToUtf16(bytes, characters, out _, out int length);
        string path = new(characters[..length]);
        return call.Meter.CopyString(path.StartsWith('/') ? path : $"{Mounts.Home}/{path}");
    }

    /// <summary>Returns None if there is no such file.</summary>
    private static Value Read(ref NativeCall call)
    {
        FileError error = FilePlace.Find(call.Machine, call.Meter, PathOf(ref call), out FilePlace place);
        if (error != FileError.None || place.IsDirectory)
            return Value.None;
        return new BytesObject(call.Meter.Copy(place.Content));
    }

    /// <summary>Returns the absolute path, the size and the time of each written file.</summary>
    private static Value List(ref NativeCall call)
    {
        var files = new ListObject(call.Meter);
        var directories = new ListObject(call.Meter);
        if (FileSystem.Of(call.Machine) is { } system)
            directories.Add(call.Heap, new TupleObject("", system.Root));
        for (int next = 0; next < directories.Count; next++)
        {
            var directory = (TupleObject)directories[next].Ref!;
            DictObject entries = ((FileNode)directory[1].Ref!).Entries!;
            call.Work(4L * entries.End);
            foreach (int index in entries.Indexes)
            {
                var node = (FileNode)entries.ItemAt(index).Ref!;
                string path = call.Meter.Interpolate($"{directory[0].String!}/{entries.KeyAt(index).String!}");
                call.Meter.Take(TupleObject.BytesFor(3));
                if (node.Entries is null)
                    files.Add(call.Heap, new TupleObject(path, (long)node.Content.Length, node.Modified));
                else
                    directories.Add(call.Heap, new TupleObject(path, node));
            }
        }
        return files;
    }

    /// <summary>Replaces a file at once, and creates the directories above it.</summary>
    private static Value Write(ref NativeCall call)
    {
        string path = PathOf(ref call);
        ReadOnlySpan<byte> content = call.Object<BytesObject>(1).Bytes;
        if (call[2].IsNone)
        {
            var again = new BoundMethod(new BoundMethod(call.Function!, call[0]), call[1]);
            return call.Defer("time_with_clock", again, TimeModule.Clock);
        }
        double now = call.Float(2);
        FileNode file = FileNode.NewFile(call.Meter, FileNode.DefaultFileMode, now);
        if (!file.TryWrite(call.Meter, 0, content))
            return FileErrors.Complete(ref call, FileError.NoSpace, path);
        FileError error = FilePlace.Resolve(call.Machine, call.Meter, path, out FilePlace place);
        while (error == FileError.NotFound)
        {
            // Resolving has stopped at the first directory that is missing.
            call.Work(1);
            place.Link(call.Machine, FileNode.NewDirectory(call.Heap, FileNode.DefaultDirectoryMode, now));
            error = FilePlace.Resolve(call.Machine, call.Meter, path, out place);
        }
        if (error == FileError.None && (place.IsDirectory || path[^1] == '/'))
            error = FileError.IsDirectory;
        if (error == FileError.None && place.Mounted is not null)
            error = FileError.ReadOnly;
        if (error == FileError.None)
            place.Link(call.Machine, file);
        return FileErrors.Complete(ref call, error, path);
    }

    /// <summary>Returns whether the file existed.</summary>
    private static Value Delete(ref NativeCall call)
    {
        string path = PathOf(ref call);
        FileError error = FileSystem.Remove(call.Machine, path, isDirectory: false);
        return error is FileError.None or FileError.NotFound
            ? error == FileError.None
            : FileErrors.Complete(ref call, error, path);
    }
}
