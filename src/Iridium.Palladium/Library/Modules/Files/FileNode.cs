using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>A file or directory that the program has created. It is part of the program's state.</summary>
internal sealed class FileNode() : LibraryObject(Type)
{
    /// <summary><c>rw-r--r--</c>, which a new file gets on POSIX with the usual umask of 022.</summary>
    public const int DefaultFileMode = 0b110_100_100;

    /// <summary><c>rwxr-xr-x</c>, which a new directory gets on POSIX with the usual umask of 022.</summary>
    public const int DefaultDirectoryMode = 0b111_101_101;

    /// <summary>A large file leaves an eighth of the memory limit free for handling the error.</summary>
    private const int HeadroomShare = 8;

    private DictObject? _entries;
    private byte[] _bytes = [];
    private int _length;
    private int _permissions;
    private double _modified;

    public static ClassObject Type { get; } = new("file", "_files", Classes.Object, static () => new FileNode());

    /// <summary>The nodes in a directory, by name; null for a file.</summary>
    public DictObject? Entries => _entries;

    public ReadOnlySpan<byte> Content => _bytes.AsSpan(0, _length);

    /// <summary>The permission bits. They are reported and copied, but not enforced, as for the user root.</summary>
    public int Permissions
    {
        get => _permissions;
        set => _permissions = value & 0xFFF;
    }

    /// <summary>The time of the last change, in seconds since 1970.</summary>
    public double Modified
    {
        get => _modified;
        set => _modified = value;
    }

    public override long Bytes => 96L + _bytes.Length;

    public static FileNode NewFile(Meter meter, int permissions, double now) =>
        meter.TakeObject(new FileNode { Permissions = permissions, Modified = now });

    public static FileNode NewDirectory(Heap heap, int permissions, double now)
    {
        FileNode directory = NewFile(heap.Meter, permissions, now);
        directory._entries = new DictObject(heap);
        return directory;
    }

    public FileNode? Find(string name) => _entries?.Get(name).Ref as FileNode;

    /// <summary>Writes at a position, after filling any gap before it with zeros.</summary>
    /// <returns>False, with no change, if the program's memory has no room.</returns>
    public bool TryWrite(Meter meter, long position, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return true;
        if (position > Array.MaxLength || !TryExtend(meter, position + bytes.Length))
            return false;
        meter.Scan<byte>(bytes.Length);
        bytes.CopyTo(_bytes.AsSpan((int)position));
        return true;
    }

    /// <returns>False, with no change, if the program's memory has no room.</returns>
    [Bounded("It charges for the bytes that it clears or copies, and the smaller array replaces a larger one.")]
    public bool TryResize(Meter meter, long length)
    {
        if (length >= _length)
            return TryExtend(meter, length);
        meter.Scan<byte>(_length - length);
        _bytes.AsSpan((int)length, _length - (int)length).Clear();
        _length = (int)length;
        if (_length < _bytes.Length / 2)
        {
            meter.Scan<byte>(_length);
            Array.Resize(ref _bytes, _length);
        }
        return true;
    }

    /// <remarks>
    /// The bytes beyond the length are always zero. The capacity grows by only a quarter, because it counts as memory
    /// and one file should be able to use most of the limit.
    /// </remarks>
    private bool TryExtend(Meter meter, long length)
    {
        if (length > _bytes.Length)
        {
            long capacity = Math.Max(length, _bytes.Length + _bytes.Length / 4L);
            // A large file must leave the program room to handle the error. The next recount returns this surplus.
            long headroom = capacity > meter.Limit / HeadroomShare ? meter.Limit / HeadroomShare : 0;
            if (capacity > Array.MaxLength || !meter.TryTake(capacity - _bytes.Length + headroom))
                return false;
            meter.Scan<byte>(_length);
            Array.Resize(ref _bytes, (int)capacity);
        }
        _length = Math.Max(_length, (int)length);
        return true;
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _entries);
        if (fields.CountsOnly)
            return;
        fields.Visit(ref _permissions);
        fields.Visit(ref _modified);
        fields.Visit(ref _length);
        // Later charges depend on the capacity, so the spare bytes are stored too. That saves copying the content.
        fields.Visit(ref _bytes!);
        if (fields.IsReading && (uint)_length > (uint)_bytes.Length)
            throw new InvalidCastException("A file is longer than its content.");
    }
}
