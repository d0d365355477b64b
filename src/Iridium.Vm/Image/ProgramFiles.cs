using System.Collections.Immutable;

namespace Iridium.Vm.Image;

/// <summary>
/// The source and data files that an image carries, as one read-only tree. Every program that runs the image shares
/// them, and they are not part of its state.
/// </summary>
public sealed class ProgramFiles
{
    /// <summary>The maximum size of all bundles of an image together: 256 MiB.</summary>
    public const int MaxBytes = 256 << 20;

    internal const int MaxBundles = 10_000;

    private readonly Dictionary<string, ReadOnlyMemory<byte>> _contents = [];

    /// <summary>Merges bundles into a tree.</summary>
    /// <param name="bundles">If several have a file with the same path, the first one wins.</param>
    /// <exception cref="ArgumentException">The bundles have more than <see cref="MaxBytes"/> together.</exception>
    public ProgramFiles(IEnumerable<FileBundle> bundles)
    {
        ArgumentNullException.ThrowIfNull(bundles);
        Bundles = [.. bundles];
        if (Bundles.Sum(bundle => (long)bundle.Bytes.Length) > MaxBytes)
            throw new ArgumentException($"The files have more than {MaxBytes} bytes together.", nameof(bundles));
        foreach ((string path, ReadOnlyMemory<byte> content) in Bundles.SelectMany(bundle => bundle.Files))
            _contents.TryAdd(path, content);
        Paths = [.. _contents.Keys.Order(StringComparer.Ordinal)];
    }

    /// <summary>A tree without files.</summary>
    public static ProgramFiles Empty { get; } = new([]);

    /// <summary>The bundles, in order of precedence.</summary>
    public ImmutableArray<FileBundle> Bundles { get; }

    /// <summary>The paths of all files, in ordinal order.</summary>
    public ImmutableArray<string> Paths { get; }

    /// <summary>Looks up a file.</summary>
    /// <param name="path">A relative path, such as <c>shop/data/rates.csv</c>.</param>
    /// <param name="content">The file's bytes.</param>
    /// <returns>Whether the file exists.</returns>
    public bool TryRead(string path, out ReadOnlyMemory<byte> content) => _contents.TryGetValue(path, out content);

    /// <summary>Whether any file is in a folder or below it.</summary>
    /// <param name="path">A relative path without a trailing slash.</param>
    public bool HasFolder(string path)
    {
        string prefix = path + "/";
        int next = ~Paths.BinarySearch(prefix, StringComparer.Ordinal);
        return next < Paths.Length && Paths[next].StartsWith(prefix, StringComparison.Ordinal);
    }
}
