using System.Collections.Immutable;
using System.Collections.ObjectModel;

namespace Iridium.Vm.Image;

/// <summary>
/// The source and data files that an image carries, by their relative paths. Every program that runs the image shares
/// them, and they are not part of its state.
/// </summary>
public sealed class ProgramFiles : ReadOnlyDictionary<string, ReadOnlyMemory<byte>>
{
    /// <summary>The maximum size of all bundles of an image together: 256 MiB.</summary>
    public const int MaxBytes = 256 << 20;

    /// <summary>Bounds the cost of loading many tiny bundles, which <c>MaxBytes</c> would admit.</summary>
    internal const int MaxBundles = 10_000;

    /// <summary>Merges bundles into a tree.</summary>
    /// <param name="bundles">If several have a file with the same path, the first one wins.</param>
    /// <exception cref="ArgumentException">The bundles have more than <see cref="MaxBytes"/> together.</exception>
    internal ProgramFiles(IEnumerable<FileBundle> bundles)
        : base(new Dictionary<string, ReadOnlyMemory<byte>>())
    {
        ArgumentNullException.ThrowIfNull(bundles);
        Bundles = [.. bundles];
        if (Bundles.Sum(bundle => (long)bundle.Bytes.Length) > MaxBytes)
            throw new ArgumentException($"The files have more than {MaxBytes} bytes together.", nameof(bundles));
        foreach ((string path, ReadOnlyMemory<byte> content) in Bundles.SelectMany(bundle => bundle.Files))
            Dictionary.TryAdd(path, content);
        Paths = [.. Keys.Order(StringComparer.Ordinal)];
    }

    /// <summary>A tree without files.</summary>
    public static new ProgramFiles Empty { get; } = new([]);

    /// <summary>The bundles, in order of precedence.</summary>
    internal ImmutableArray<FileBundle> Bundles { get; }

    /// <summary>
    /// The stored form of the version's initial state; empty if it has none. It is here because an image that is linked
    /// for an upgrade keeps it, as it keeps the files, and so outlives the version. No hash of the code includes it.
    /// </summary>
    internal ReadOnlyMemory<byte> Base { get; init; }

    /// <summary>The paths of all files, in ordinal order.</summary>
    public ImmutableArray<string> Paths { get; }

    /// <summary>Returns a tree with a copy of some files, or the same object if it is a tree already.</summary>
    /// <param name="files">The content of each file by its relative path, such as <c>shop/data/rates.csv</c>.</param>
    /// <exception cref="ArgumentException">A path is invalid, or the files are too large.</exception>
    public static ProgramFiles From(IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files) =>
        files as ProgramFiles ?? (files is { Count: 0 } ? Empty : new([FileBundle.Create(files)]));

    /// <summary>Whether any file is in a folder or below it.</summary>
    /// <param name="path">A relative path without a trailing slash.</param>
    public bool HasFolder(string path)
    {
        string prefix = path + "/";
        int next = ~Paths.BinarySearch(prefix, StringComparer.Ordinal);
        return next < Paths.Length && Paths[next].StartsWith(prefix, StringComparison.Ordinal);
    }
}
