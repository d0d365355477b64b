using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>
/// A read-only file or directory that is no part of any program's state: one of a deployment, or of the system.
/// Programs on all threads share it.
/// </summary>
[Bounded("The paths of a deployment are sorted once, a name is found by bisection, and each content is loaded once.")]
internal sealed class MountedFile
{
    /// <summary>
    /// The time of every mounted directory: 2 January 1980, which a zip file can represent in any zone.
    /// </summary>
    public const double Modified = 315_619_200;

    /// <summary>
    /// The paths below a directory sort from its name with a slash up to its name with this character.
    /// </summary>
    private const char AfterSlash = (char)('/' + 1);

    /// <summary>Leaves 28 bits, which in steps of two seconds are times before 1998.</summary>
    private const int StampShift = 36;

    /// <summary>All that is below a directory, in ordinal order. A subdirectory has a part of the same array.</summary>
    private readonly Lazy<ArraySegment<(string Path, MountedFile File)>>? _entries;
    private readonly int _prefixLength;
    private readonly Lazy<ReadOnlyMemory<byte>>? _content;
    private long _stamp;

    private MountedFile(Lazy<ArraySegment<(string Path, MountedFile File)>> entries, int prefixLength)
    {
        _entries = entries;
        _prefixLength = prefixLength;
    }

    private MountedFile(Func<ReadOnlyMemory<byte>> load) => _content = new(load);

    /// <summary>The file <c>/dev/null</c>, which accepts and discards all that is written to it.</summary>
    public static MountedFile Null { get; } = NewFile(static () => default);

    public bool IsDirectory => _entries is not null;

    public ReadOnlySpan<byte> Content => _content is null ? default : _content.Value.Span;

    /// <summary>A checksum of the content, by which an open file notices that an upgrade has replaced it.</summary>
    public long Stamp =>
        _stamp != 0 ? _stamp : _stamp = (long)Snapshot.Checksum(Content) << 32 | (long)Content.Length << 1 | 1;

    /// <summary>A time that changes with the content, so that a program's caches notice an upgrade.</summary>
    public double ModifiedAt => IsDirectory ? Modified : Modified + 2 * ((ulong)Stamp >> StampShift);

    public static MountedFile NewFile(Func<ReadOnlyMemory<byte>> load) => new(load);

    /// <summary>
    /// Creates a directory that is filled when it is first used. A file hides a directory of its name.
    /// </summary>
    /// <param name="entries">Returns files or finished directories, by distinct relative paths with slashes.</param>
    public static MountedFile NewDirectory(Func<IEnumerable<(string Path, MountedFile File)>> entries) =>
        new(
            new Lazy<ArraySegment<(string Path, MountedFile File)>>(() =>
                entries().OrderBy(entry => entry.Path, StringComparer.Ordinal).ToArray()
            ),
            prefixLength: 0
        );

    public MountedFile? Find(string name)
    {
        if (_entries is null)
            return null;
        ArraySegment<(string Path, MountedFile File)> entries = _entries.Value;
        int exact = FirstFrom(name);
        if (exact < entries.Count && RestOf(exact).SequenceEqual(name))
            return entries[exact].File;
        int start = FirstFrom(name + '/');
        int end = FirstFrom(name + AfterSlash);
        return start == end
            ? null
            : new MountedFile(new(entries.Slice(start, end - start)), _prefixLength + name.Length + 1);
    }

    /// <summary>Returns the names in a directory, in ordinal order.</summary>
    public List<string> ListNames(Meter meter)
    {
        // Each name can take a search, to skip the contents of a subdirectory.
        const int FuelPerSearch = 8;
        List<string> names = [];
        for (int index = 0; index < _entries?.Value.Count; )
        {
            ReadOnlySpan<char> rest = RestOf(index);
            int slash = rest.IndexOf('/');
            meter.Work(FuelPerSearch + rest.Length / 16);
            names.Add((slash < 0 ? rest : rest[..slash]).ToString());
            index = slash < 0 ? index + 1 : FirstFrom(names[^1] + AfterSlash);
        }
        return [.. names.Distinct().Order(StringComparer.Ordinal)];
    }

    private ReadOnlySpan<char> RestOf(int index) => _entries!.Value[index].Path.AsSpan(_prefixLength);

    /// <summary>Returns the index of the first path that does not sort before a text.</summary>
    private int FirstFrom(string text) =>
        Bisection.CountLeading(_entries!.Value.Count, text, (text, index) => RestOf(index).SequenceCompareTo(text) < 0);
}
