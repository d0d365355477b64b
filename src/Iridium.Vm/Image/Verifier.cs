using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Image;

/// <summary>The result of verifying an image.</summary>
public sealed record VerificationResult
{
    internal VerificationResult(VerifiedImage? image, ImageException? error) => (Image, Error) = (image, error);

    /// <summary>The verified image, or null if it was rejected.</summary>
    public VerifiedImage? Image { get; init; }

    /// <summary>The reason for the rejection.</summary>
    internal ImageException? Error { get; init; }

    /// <summary>Whether the image is valid, so that <see cref="Image"/> is available.</summary>
    [MemberNotNullWhen(true, nameof(Image))]
    [MemberNotNullWhen(false, nameof(Error))]
    public bool Accepted => Image is not null;

    /// <summary>Returns why the image was rejected; empty if it was not.</summary>
    public string ErrorText() => Error?.Message ?? "";
}

/// <summary>
/// Validates untrusted images in one pass, with time and memory linear in the image size. For a version 1 image, it
/// proves that every instruction is known, registers exist, direct targets are instructions, and strings end within the
/// read-only section. In a version 0 image the same defects are accepted, and they fault when executed. An
/// accepted image can fail only with a named fault.
/// </summary>
public static class Verifier
{
    /// <summary>Verifies an image.</summary>
    /// <param name="image">The untrusted image bytes.</param>
    /// <param name="limits">Supplies the maximum image size.</param>
    public static VerificationResult Verify(ReadOnlyMemory<byte> image, Limits? limits = null) =>
        Verify(image, limits, null);

    /// <param name="library">The library for version 2 programs.</param>
    internal static VerificationResult Verify(ReadOnlyMemory<byte> image, Limits? limits, IImageLoader? library)
    {
        try
        {
            (ReadOnlyMemory<byte> code, ProgramFiles files) = ImageFormat.Detach(image);
            return new VerificationResult(Load(code, files, limits ?? Limits.Default, library), null);
        }
        catch (ImageException invalid)
        {
            return new VerificationResult(null, invalid);
        }
    }

    /// <summary>Verifies an image without a file section, and gives it files that are already in memory.</summary>
    /// <exception cref="ImageException">The image is invalid.</exception>
    internal static VerifiedImage Load(
        ReadOnlyMemory<byte> bytes,
        ProgramFiles files,
        Limits limits,
        IImageLoader? library
    )
    {
        ReadOnlySpan<byte> image = bytes.Span;
        if (FindHeaderDefect(image, limits) is { } defect)
            throw new ImageException(defect);
        int version = image[ImageFormat.VersionOffset];
        int codeStart =
            ImageFormat.HeaderBytes + BinaryPrimitives.ReadInt32LittleEndian(image[ImageFormat.ReadOnlyLengthOffset..]);
        ReadOnlySpan<byte> data = image[ImageFormat.HeaderBytes..codeStart];
        ReadOnlySpan<byte> code = image[codeStart..];
        if (version == InstructionSet.ValueVersion)
            return library?.Load(bytes[ImageFormat.HeaderBytes..codeStart], code, files)
                ?? throw new ImageException(
                    "The image has version 2, which requires a library. Pass one to the verifier."
                );
        if (version > 0)
            CheckCode(version, data, code, codeStart);
        return new VerifiedImage(version, [data.ToArray()], [code.ToArray()], codeStart);
    }

    private static string? FindHeaderDefect(ReadOnlySpan<byte> image, Limits limits)
    {
        if (!image.StartsWith(ImageFormat.Magic[..Math.Min(image.Length, ImageFormat.Magic.Length)]) || image.IsEmpty)
            return "This is not an Iridium image: it does not start with the bytes 'EPIE'.";
        if (image.Length < ImageFormat.HeaderBytes)
            return $"The image is truncated: it has {image.Length} bytes, but its header alone takes "
                + $"{ImageFormat.HeaderBytes}.";
        if (image.Length > limits.ImageBytes)
            return $"The image has {image.Length} bytes; the limit is {limits.ImageBytes}.";
        int version = image[ImageFormat.VersionOffset];
        if (version > InstructionSet.ValueVersion)
            return $"The image has version {version}; this machine runs versions 0 to {InstructionSet.ValueVersion}.";
        const int Reserved = ImageFormat.VersionOffset + 1;
        int reservedEnd =
            version == InstructionSet.ValueVersion ? ImageFormat.BaseLengthOffset : ImageFormat.ReadOnlyLengthOffset;
        int dirty = image[Reserved..reservedEnd].IndexOfAnyExcept((byte)0);
        if (dirty >= 0)
            return $"Byte {Reserved + dirty} of the header is reserved and must be zero.";
        uint dataLength = BinaryPrimitives.ReadUInt32LittleEndian(image[ImageFormat.ReadOnlyLengthOffset..]);
        int rest = image.Length - ImageFormat.HeaderBytes;
        if (dataLength > rest)
            return $"The read-only section should have {dataLength} bytes, but only {rest} follow the header.";
        return (rest - (int)dataLength) % InstructionSet.WordBytes == 0
            ? null
            : $"The code has {rest - (int)dataLength} bytes, which is not a whole number of 4-byte instructions.";
    }

    private static void CheckCode(int version, ReadOnlySpan<byte> data, ReadOnlySpan<byte> code, int codeStart)
    {
        bool[] starts = new bool[code.Length / InstructionSet.WordBytes + 1];
        for (int at = 0; at < code.Length; at += LengthOf(code[at], version))
            starts[at / InstructionSet.WordBytes] = true;
        starts[^1] = true;
        int lastNul = data.LastIndexOf((byte)0);
        for (int at = 0; at < code.Length; at += LengthOf(code[at], version))
        {
            if (FindDefect(version, code[at..], codeStart + at, starts, codeStart, lastNul) is { } defect)
                throw new ImageException(defect);
        }
    }

    private static int LengthOf(byte opcode, int version) =>
        (InstructionSet.Find(opcode, version)?.Form.Words ?? 1) * InstructionSet.WordBytes;

    private static string? FindDefect(
        int version,
        ReadOnlySpan<byte> bytes,
        int address,
        bool[] starts,
        int codeStart,
        int lastNul
    )
    {
        if (InstructionSet.Find(bytes[0], version) is not { } row)
            return $"The instruction at {address} has opcode {bytes[0]}, which version {version} does not have.";
        if (LengthOf(bytes[0], version) is var length && length > bytes.Length)
            return $"The instruction at {address} takes {length} bytes, but only {bytes.Length} remain.";
        foreach (Operand operand in row.Form.Operands)
        {
            long value = operand.Read(bytes);
            switch (operand.Kind)
            {
                case OperandKind.Register or OperandKind.FloatRegister when value > operand.Maximum:
                    return $"{row.Name} at {address} names register {value}; there are $0 to ${operand.Maximum}.";
                case OperandKind.CodeAddress when !IsInstruction(value - codeStart, starts):
                    return $"{row.Name} at {address} goes to {value}, where no instruction starts.";
                case OperandKind.DataOffset when value > lastNul:
                    return $"{row.Name} at {address} prints the string at {value}, which is not terminated within "
                        + $"the data.";
            }
        }
        return null;
    }

    private static bool IsInstruction(long offset, bool[] starts) =>
        offset >= 0
        && offset % InstructionSet.WordBytes == 0
        && offset / InstructionSet.WordBytes < starts.Length
        && starts[offset / InstructionSet.WordBytes];
}
