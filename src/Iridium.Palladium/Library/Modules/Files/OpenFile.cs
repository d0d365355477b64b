using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>The flags of <c>os.open</c>, with the values of Linux.</summary>
[Flags]
internal enum OpenFlags
{
    WriteOnly = 1,
    ReadWrite = 2,
    Create = 0x40,
    Exclusive = 0x80,
    Truncate = 0x200,
    Append = 0x400,
}

/// <summary>
/// An open file and the position in it. Nothing is buffered, so a file that is never closed loses nothing, and holds
/// no resource but memory.
/// </summary>
internal sealed class OpenFile() : LibraryObject(Type)
{
    private FileNode? _written;

    /// <summary>
    /// A mounted file is stored as its path and its stamp, so that its content stays out of the state.
    /// </summary>
    private string? _mountedPath;
    private long _stamp;
    private MountedFile? _mounted;
    private long _position;
    private int _flags;

    public static ClassObject Type { get; } = new("open_file", "_files", Classes.Object, static () => new OpenFile());

    public static MemberTable Table { get; } =
        new()
        {
            { "read", "self, size, /", (ref call) => Read(ref call, stopsAtLineEnd: false) },
            { "readline", "self, size, /", (ref call) => Read(ref call, stopsAtLineEnd: true) },
            { "write", "self, data, /", Write },
            { "seek", "self, offset, whence, /", Seek },
            { "truncate", "self, size, /", Truncate },
            { "touch", "self, now, /", Touch },
            { "status", "self, /", Status },
        };

    public override long Bytes => 80;

    private OpenFlags Flags => (OpenFlags)_flags;

    private ReadOnlySpan<byte> Content => _written is null ? _mounted!.Content : _written.Content;

    /// <summary>The function <c>open(path, flags, permissions, now)</c>.</summary>
    public static Value Open(ref NativeCall call)
    {
        string path = call.String(0);
        var flags = (OpenFlags)call.Integer(1);
        int permissions = (int)call.Integer(2);
        double now = call.Float(3);
        FileError error = FilePlace.Resolve(call.Machine, call.Meter, path, out FilePlace place);
        if (error == FileError.None)
            error = Check(place, flags, path);
        if (error != FileError.None)
            return FileErrors.Complete(ref call, error, path);
        if (!place.Exists)
            place.Link(call.Machine, FileNode.NewFile(call.Meter, permissions, now));
        var file = new OpenFile { _written = place.Written, _flags = (int)flags };
        if (place.Written is not { } written)
        {
            file._mountedPath = place.Path(call.Meter);
            file._stamp = place.Mounted!.Stamp;
        }
        else if (flags.HasFlag(OpenFlags.Truncate))
        {
            written.TryResize(call.Meter, 0);
            written.Modified = now;
        }
        return file;
    }

    private static FileError Check(FilePlace place, OpenFlags flags, string path)
    {
        if (!place.Exists && !flags.HasFlag(OpenFlags.Create))
            return FileError.NotFound;
        if (place.Exists && flags.HasFlag(OpenFlags.Create | OpenFlags.Exclusive))
            return FileError.Exists;
        if (place.IsDirectory || path[^1] == '/')
            return FileError.IsDirectory;
        bool changes = (flags & (OpenFlags.WriteOnly | OpenFlags.ReadWrite | OpenFlags.Truncate)) != 0;
        bool isReadOnly = place.Mounted is { } mounted && mounted != MountedFile.Null;
        return changes && isReadOnly ? FileError.ReadOnly : FileError.None;
    }

    /// <summary>Finds a mounted file again, which a restored or upgraded program must do once.</summary>
    [Bounded("A path has at most FilePlace.MaxPathLength characters, and it is walked once after each restore.")]
    private FileError Attach(ValueMachine machine)
    {
        if (_written is not null || _mounted is not null)
            return FileError.None;
        MountedFile? found = Mounts.RootOf(machine);
        foreach (string name in (_mountedPath ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries))
            found = found?.Find(name);
        if (found is not { IsDirectory: false } || found.Stamp != _stamp)
            return FileError.Stale;
        _mounted = found;
        return FileError.None;
    }

    private FileError CheckWritable(ValueMachine machine) =>
        (Flags & (OpenFlags.WriteOnly | OpenFlags.ReadWrite)) == 0 ? FileError.BadDescriptor : Attach(machine);

    /// <summary>Reads at most so many bytes, or all if the size is negative.</summary>
    private static Value Read(ref NativeCall call, bool stopsAtLineEnd)
    {
        var file = call.Object<OpenFile>(0);
        long size = call.Integer(1);
        FileError error = file.Flags.HasFlag(OpenFlags.WriteOnly) ? FileError.BadDescriptor : file.Attach(call.Machine);
        if (error != FileError.None)
            return FileErrors.Complete(ref call, error);
        ReadOnlySpan<byte> part = file.Content[(int)Math.Min(file._position, file.Content.Length)..];
        if (size >= 0 && size < part.Length)
            part = part[..(int)size];
        if (stopsAtLineEnd)
            part = FirstLineOf(call.Meter, part);
        var bytes = new BytesObject(call.Meter.Copy(part));
        file._position += part.Length;
        return bytes;
    }

    private static ReadOnlySpan<byte> FirstLineOf(Meter meter, ReadOnlySpan<byte> bytes)
    {
        int end = bytes.IndexOf((byte)'\n');
        ReadOnlySpan<byte> line = end < 0 ? bytes : bytes[..(end + 1)];
        meter.Scan<byte>(line.Length);
        return line;
    }

    private static Value Write(ref NativeCall call)
    {
        var file = call.Object<OpenFile>(0);
        ReadOnlySpan<byte> bytes = BytesLike.Read(call[1]);
        if (file.CheckWritable(call.Machine) is not FileError.None and var error)
            return FileErrors.Complete(ref call, error);
        if (file._written is not { } written)
            return (long)bytes.Length;
        long position = file.Flags.HasFlag(OpenFlags.Append) ? written.Content.Length : file._position;
        if (!written.TryWrite(call.Meter, position, bytes))
            return FileErrors.Complete(ref call, FileError.NoSpace);
        file._position = position + bytes.Length;
        return (long)bytes.Length;
    }

    private static Value Seek(ref NativeCall call)
    {
        var file = call.Object<OpenFile>(0);
        long offset = call.Integer(1);
        long whence = call.Integer(2);
        if (file.Attach(call.Machine) is not FileError.None and var error)
            return FileErrors.Complete(ref call, error);
        // A sum that overflows is negative too.
        long position = whence switch
        {
            0 => offset,
            1 => unchecked(file._position + offset),
            2 => unchecked(file.Content.Length + offset),
            _ => -1,
        };
        if (position < 0)
            return FileErrors.Complete(ref call, FileError.Invalid);
        file._position = position;
        return position;
    }

    private static Value Truncate(ref NativeCall call)
    {
        var file = call.Object<OpenFile>(0);
        long size = call.Integer(1);
        FileError error = size < 0 ? FileError.Invalid : file.CheckWritable(call.Machine);
        if (error == FileError.None && file._written?.TryResize(call.Meter, size) == false)
            error = FileError.NoSpace;
        return FileErrors.Complete(ref call, error);
    }

    private static Value Touch(ref NativeCall call)
    {
        double now = call.Float(1);
        call.Object<OpenFile>(0)._written?.Modified = now;
        return Value.None;
    }

    private static Value Status(ref NativeCall call)
    {
        var file = call.Object<OpenFile>(0);
        return file.Attach(call.Machine) is not FileError.None and var error
            ? FileErrors.Complete(ref call, error)
            : FilesModule.StatusOf(call.Heap, file._written, file._mounted, file._mountedPath);
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _written);
        fields.Visit(ref _mountedPath);
        fields.Visit(ref _stamp);
        fields.Visit(ref _position);
        fields.Visit(ref _flags);
    }
}
