using System.Buffers.Binary;
using System.Security.Cryptography;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>
/// A read-only file or directory that is no part of any program's state: one of a deployment, or of the system.
/// Programs on all threads share it.
/// </summary>
[Bounded("A tree is built once for each deployment, whose size is limited, and each content is loaded once.")]
internal sealed class MountedFile
{
    /// <summary>The time of every mounted file: 2 January 1980, which a zip file can represent in any zone.</summary>
    public const double Modified = 315_619_200;

    private readonly Lazy<Dictionary<string, MountedFile>>? _entries;
    private readonly Lazy<ReadOnlyMemory<byte>>? _content;
    private long _stamp;

    private MountedFile(Lazy<Dictionary<string, MountedFile>> entries) => _entries = entries;

    private MountedFile(Func<ReadOnlyMemory<byte>> load) => _content = new(load);

    /// <summary>The file <c>/dev/null</c>, which accepts and discards all that is written to it.</summary>
    public static MountedFile Null { get; } = NewFile(static () => default);

    public bool IsDirectory => _entries is not null;

    public ReadOnlySpan<byte> Content => _content is null ? default : _content.Value.Span;

    /// <summary>The names in a directory, in ordinal order.</summary>
    public string[] Names => field ??= _entries is null ? [] : [.. _entries.Value.Keys.Order(StringComparer.Ordinal)];

    /// <summary>A hash of the content, by which an open file notices that an upgrade has replaced it.</summary>
    public long Stamp =>
        _stamp != 0 ? _stamp : _stamp = BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Content)) | 1;

    public static MountedFile NewFile(Func<ReadOnlyMemory<byte>> load) => new(load);

    /// <summary>
    /// Creates a directory that is filled when it is first used. Of two entries that need the same name, the first is
    /// kept.
    /// </summary>
    /// <param name="entries">Returns files or finished directories, by relative paths with slashes.</param>
    public static MountedFile NewDirectory(Func<IEnumerable<(string Path, MountedFile File)>> entries) =>
        new(new Lazy<Dictionary<string, MountedFile>>(() => Arrange(entries())));

    public MountedFile? Find(string name) => _entries?.Value.GetValueOrDefault(name);

    private static Dictionary<string, MountedFile> Arrange(IEnumerable<(string Path, MountedFile File)> entries)
    {
        var arranged = new Dictionary<string, MountedFile>(StringComparer.Ordinal);
        foreach (IGrouping<string, (string Path, MountedFile File)> group in entries.GroupBy(FirstNameOf))
        {
            (string path, MountedFile file) = group.First();
            int start = group.Key.Length + 1;
            arranged[group.Key] =
                path.Length < start
                    ? file
                    : NewDirectory(() =>
                        group
                            .Where(entry => entry.Path.Length > start)
                            .Select(entry => (entry.Path[start..], entry.File))
                    );
        }
        return arranged;
    }

    private static string FirstNameOf((string Path, MountedFile File) entry) => entry.Path.Split('/', 2)[0];
}
