using Iridium.Vm.Isa;

namespace Iridium.Vm.Image;

/// <summary>
/// An image that passed verification and is safe to run. Only this assembly can create one. It is immutable, decoded
/// once, and shared by every machine that runs it.
/// </summary>
public class VerifiedImage
{
    // The sections in consecutive parts. Images with the same prelude share the parts that hold it.
    private readonly byte[][] _data;
    private readonly byte[][] _code;

    private byte[]? _hash;

    /// <summary>The decoded form that an engine keeps here, so that all machines of the image share it.</summary>
    internal object? Decoded;

    internal VerifiedImage(int version, byte[][] data, byte[][] code, int codeStart)
    {
        Version = version;
        _data = data;
        _code = code;
        CodeStart = codeStart;
        CodeEnd = codeStart + LengthOf(code);
    }

    /// <summary>The image version, from byte 4 of the header.</summary>
    public int Version { get; }

    /// <summary>The read-only section.</summary>
    public ReadOnlyMemory<byte> ReadOnlyData => ReadOnlyBytes;

    /// <summary>The code section.</summary>
    public ReadOnlyMemory<byte> Code => CodeBytes;

    /// <summary>The address of the first instruction.</summary>
    public int CodeStart { get; }

    /// <summary>The address after the last instruction. A program that reaches it has run off its end.</summary>
    public int CodeEnd { get; }

    /// <summary>The SHA-256 hash of the version, data, code start, code and files.</summary>
    public ReadOnlyMemory<byte> Hash => _hash ??= ComputeHash(bundle => bundle.Hash);

    /// <summary>The source and data files that the image carries.</summary>
    public virtual ProgramFiles Files => ProgramFiles.Empty;

    internal byte[] ReadOnlyBytes => field ??= Join(_data);

    internal byte[] CodeBytes => field ??= Join(_code);

    /// <summary>
    /// Returns the SHA-256 hash of the user's source code, which is independent of the compiler, library and stubs.
    /// Returns <see cref="Hash"/> if the image does not include the source.
    /// </summary>
    /// <param name="only">The name of one module, an empty string for the main module, or null for all modules.</param>
    public virtual ReadOnlyMemory<byte> SourceHash(string? only = null) => Hash;

    /// <summary>Returns the whole image, including the header.</summary>
    public byte[] ToBytes() => ImageFormat.Attach(ImageFormat.Compose(Version, Join(_data), Join(_code)), Files);

    /// <summary>
    /// Creates an image from raw instructions that start at address 0, as in a shell. Nothing is rejected: an invalid
    /// instruction faults when it is executed.
    /// </summary>
    /// <param name="code">The code, a whole number of words.</param>
    /// <param name="readOnlyData">The read-only section, if any.</param>
    /// <param name="version">The instruction set version.</param>
    public static VerifiedImage FromCode(
        ReadOnlySpan<byte> code,
        ReadOnlySpan<byte> readOnlyData = default,
        int version = 0
    )
    {
        if (code.Length % InstructionSet.WordBytes != 0)
            throw new ArgumentException(
                $"The code has {code.Length} bytes, which is not a multiple of 4.",
                nameof(code)
            );
        return new VerifiedImage(version, [readOnlyData.ToArray()], [code.ToArray()], codeStart: 0);
    }

    private protected static int LengthOf(byte[][] parts) => parts.Sum(part => part.Length);

    private static byte[] Join(byte[][] parts) => parts is [var only] ? only : [.. parts.SelectMany(part => part)];

    private protected byte[] ComputeHash(Func<FileBundle, ReadOnlyMemory<byte>> hashOf)
    {
        byte[] head = [(byte)Version, .. BitConverter.GetBytes(CodeStart), .. BitConverter.GetBytes(LengthOf(_data))];
        return Hashes.Instance.Sha256([head, .. _data, .. _code, .. Files.Bundles.Select(hashOf)]);
    }
}
