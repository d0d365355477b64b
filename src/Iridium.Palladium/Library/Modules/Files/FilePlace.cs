using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>
/// A resolved path: its name in its parent directory, and what the written and the mounted tree have there. A written
/// node hides a mounted one, except that two directories are merged.
/// </summary>
internal sealed class FilePlace
{
    /// <summary>The limits of Linux, which also bound the time of every operation on a path.</summary>
    public const int MaxPathLength = 4095;
    private const int MaxNameLength = 255;

    /// <summary>Makes the price grow with the depth of a path and the size of a listed directory.</summary>
    private const int FuelPerName = 8;

    private FilePlace(FilePlace? parent, string name, FileNode? written, MountedFile? mounted)
    {
        Parent = parent;
        Name = name;
        Written = written;
        bool isHidden = written is not null && (written.Entries is null || mounted is { IsDirectory: false });
        Mounted = isHidden ? null : mounted;
        PathLength = parent is null ? 0 : parent.PathLength + 1 + name.Length;
    }

    /// <summary>The directory that contains this place; null for the root.</summary>
    public FilePlace? Parent { get; }

    [Bounded("A name has at most MaxNameLength characters.")]
    public string Name { get; }

    public FileNode? Written { get; private set; }

    public MountedFile? Mounted { get; }

    public bool Exists => Written is not null || Mounted is not null;

    public bool IsDirectory => Written?.Entries is not null || Mounted is { IsDirectory: true };

    public ReadOnlySpan<byte> Content => Written is null ? Mounted!.Content : Written.Content;

    private int PathLength { get; }

    /// <summary>Resolves a path. Its last name need not exist.</summary>
    /// <exception cref="ProgramError">ValueError: the path has a null character.</exception>
    public static FileError Resolve(ValueMachine machine, Meter meter, string path, out FilePlace place)
    {
        FileSystem? files = FileSystem.Of(machine);
        place = new FilePlace(null, "", files?.Root, Mounts.RootOf(machine));
        if (path.Length > MaxPathLength)
            return FileError.NameTooLong;
        meter.Loop(path.Length);
        if (path.Contains('\0'))
            throw ProgramErrors.Value("embedded null byte");
        if (path.Length == 0)
            return FileError.NotFound;
        FileError error = FileError.None;
        if (path[0] != '/')
            error = Walk(meter, files?.WorkingDirectory ?? Mounts.Home, ref place);
        if (error == FileError.None)
            error = Walk(meter, path, ref place);
        bool needsDirectory = error == FileError.None && path[^1] == '/' && place.Exists;
        return needsDirectory && !place.IsDirectory ? FileError.NotDirectory : error;
    }

    /// <summary>Like <see cref="Resolve"/>, for a path that must exist.</summary>
    public static FileError Find(ValueMachine machine, Meter meter, string path, out FilePlace place)
    {
        FileError error = Resolve(machine, meter, path, out place);
        return error == FileError.None && !place.Exists ? FileError.NotFound : error;
    }

    [Bounded("It charges for each name, and a path has at most MaxPathLength characters.")]
    private static FileError Walk(Meter meter, string path, ref FilePlace place)
    {
        meter.Loop(path.Length);
        foreach (Range range in path.AsSpan().Split('/'))
        {
            ReadOnlySpan<char> name = path.AsSpan(range);
            if (name.IsEmpty)
                continue;
            meter.Work(FuelPerName);
            if (!place.IsDirectory)
                return place.Exists ? FileError.NotDirectory : FileError.NotFound;
            if (name.Length > MaxNameLength || place.PathLength + name.Length >= MaxPathLength)
                return FileError.NameTooLong;
            if (name is "..")
                place = place.Parent ?? place;
            else if (name is not ".")
                place = place.Child(name.ToString());
        }
        return FileError.None;
    }

    public FilePlace Child(string name) => new(this, name, Written?.Find(name), Mounted?.Find(name));

    /// <summary>Returns the absolute path, without dots or repeated slashes.</summary>
    [Bounded("A path has at most MaxPathLength characters.")]
    public string Path(Meter meter) =>
        Parent is null ? CodePoints.Of('/') : meter.NewString(PathLength, this, static (text, last) =>
            {
                for (FilePlace place = last; place.Parent is { } parent; place = parent)
                {
                    text[parent.PathLength] = '/';
                    place.Name.CopyTo(text[(parent.PathLength + 1)..]);
                }
            });

    /// <summary>Returns the names in a directory: the mounted ones in order, and then the others by age.</summary>
    public ListObject List(Heap heap)
    {
        var names = new ListObject(heap.Meter);
        List<string> mounted = Mounted?.ListNames(heap.Meter) ?? [];
        DictObject? written = Written?.Entries;
        heap.Meter.Work(FuelPerName * ((long)mounted.Count + (written?.End ?? 0)));
        foreach (string name in mounted)
            names.Add(heap, heap.Meter.CopyString(name));
        for (int index = 0; index < written?.End; index++)
        {
            if (written.IsAt(index) && Mounted?.Find(written.KeyAt(index).String!) is null)
                names.Add(heap, written.KeyAt(index));
        }
        return names;
    }

    /// <summary>Whether this place is a written directory or lies inside it.</summary>
    public bool IsWithin(FileNode directory)
    {
        for (FilePlace? place = this; place is not null; place = place.Parent)
            if (place.Written == directory)
                return true;
        return false;
    }

    /// <summary>Puts a node here, in place of any written one.</summary>
    public void Link(ValueMachine machine, FileNode node)
    {
        Parent!.Materialize(machine).Entries!.Set(machine.Heap, machine.Meter.CopyString(Name), node);
        Written = node;
    }

    /// <summary>Removes the written node. Files that are open keep their content.</summary>
    public void Unlink(Meter meter)
    {
        DictObject entries = Parent!.Written!.Entries!;
        entries.RemoveAt(meter, entries.Find(Name));
        Written = null;
    }

    /// <summary>
    /// Gives a directory that is only mounted, and those above it, a node that can hold written files.
    /// </summary>
    [Bounded("Resolving the path has charged for each name.")]
    public FileNode Materialize(ValueMachine machine)
    {
        var missing = new Stack<FilePlace>();
        for (FilePlace? place = this; place is { Written: null }; place = place.Parent)
            missing.Push(place);
        foreach (FilePlace place in missing)
        {
            if (place.Parent is null)
                place.Written = FileSystem.Create(machine).Root;
            else
                place.Link(
                    machine,
                    FileNode.NewDirectory(machine.Heap, FileNode.DefaultDirectoryMode, MountedFile.Modified)
                );
        }
        return Written!;
    }
}
