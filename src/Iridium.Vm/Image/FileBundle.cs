using System.Collections.Immutable;

namespace Iridium.Vm.Image;

/// <summary>
/// An immutable group of files, such as one Python package. Bundles with the same files have the same
/// <see cref="Bytes"/> and the same <see cref="Hash"/>.
/// </summary>
internal sealed class FileBundle
{
    /// <summary>The maximum number of characters in a path.</summary>
    public const int MaxPathLength = 1000;

    private byte[]? _hash;

    /// <exception cref="ImageException">The bytes are not those of a bundle.</exception>
    internal FileBundle(ReadOnlyMemory<byte> bytes)
    {
        Bytes = bytes;
        var from = new ByteReader(bytes);
        var files = ImmutableArray.CreateBuilder<KeyValuePair<string, ReadOnlyMemory<byte>>>();
        while (!from.IsAtEnd)
        {
            string path = from.Text();
            bool isInOrder = files.Count == 0 || string.CompareOrdinal(files[^1].Key, path) < 0;
            if (!IsValidPath(path) || !isInOrder)
                throw from.Invalid("a file whose path is invalid or out of order");
            int length = from.Bytes().Length;
            files.Add(new(path, bytes.Slice(bytes.Length - from.Left - length, length)));
        }
        Files = files.ToImmutable();
    }

    /// <summary>The content of each file by its path, in ordinal order of the paths.</summary>
    public ImmutableArray<KeyValuePair<string, ReadOnlyMemory<byte>>> Files { get; }

    /// <summary>The serialized form, which <see cref="FromBytes"/> reads.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The SHA-256 hash of <see cref="Bytes"/>.</summary>
    public ReadOnlyMemory<byte> Hash => _hash ??= Hashes.Instance.Sha256(Bytes.Span);

    /// <summary>Creates a bundle from a copy of some files.</summary>
    /// <param name="files">The content of each file by its relative path, such as <c>shop/data/rates.csv</c>.</param>
    /// <exception cref="ArgumentException">A path occurs twice, or is not relative and normalized.</exception>
    public static FileBundle Create(IEnumerable<KeyValuePair<string, ReadOnlyMemory<byte>>> files)
    {
        ArgumentNullException.ThrowIfNull(files);
        var to = new ByteWriter();
        string? previous = null;
        foreach ((string path, ReadOnlyMemory<byte> content) in files.OrderBy(file => file.Key, StringComparer.Ordinal))
        {
            if (!IsValidPath(path) || path == previous)
                throw new ArgumentException(
                    $"'{path}' cannot be the path of a file. Paths must be distinct and relative, like 'data/a.csv'.",
                    nameof(files)
                );
            to.Text(path);
            to.Bytes(content.Span);
            previous = path;
        }
        return new FileBundle(to.ToBytes());
    }

    /// <summary>Reads a bundle without copying it. The bytes must not change afterwards.</summary>
    /// <param name="bytes">The <see cref="Bytes"/> of a bundle.</param>
    /// <exception cref="InvalidDataException">The bytes are not those of a bundle.</exception>
    public static FileBundle FromBytes(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return new FileBundle(bytes);
        }
        catch (ImageException wrong)
        {
            throw new InvalidDataException(wrong.Message, wrong);
        }
    }

    private static bool IsValidPath(string path) =>
        path.Length <= MaxPathLength
        && !path.Contains('\0')
        && Array.TrueForAll(path.Split('/'), part => part is not ("" or "." or ".."));
}
