using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Image;

/// <summary>The result of verifying an image.</summary>
public sealed record VerificationResult
{
    internal VerificationResult(VerifiedImage? image, ImageError? error) => (Image, Error) = (image, error);

    /// <summary>The verified image, or null if it was rejected.</summary>
    public VerifiedImage? Image { get; init; }

    /// <summary>The reason for the rejection.</summary>
    internal ImageError? Error { get; init; }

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
/// read-only section. In a version 0 image the same defects are only warnings, and they fault when executed. An
/// accepted image can fail only with a named fault.
/// </summary>
public static class Verifier
{
    /// <summary>A few warnings are enough to show what is wrong. Thousands would only waste memory.</summary>
    private const int MaxWarnings = 16;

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
            return Verify(code, files, limits, library);
        }
        catch (ImageException wrong)
        {
            return new VerificationResult(
                null,
                new ImageError(wrong.Reason, ImageFormat.FilesLengthOffset, wrong.Message)
            );
        }
    }

    /// <summary>Verifies an image without a file section, and gives it files that are already in memory.</summary>
    internal static VerificationResult Verify(
        ReadOnlyMemory<byte> image,
        ProgramFiles files,
        Limits? limits,
        IImageLoader? library
    )
    {
        ReadOnlySpan<byte> bytes = image.Span;
        if (CheckHeader(bytes, limits ?? Limits.Default) is { } reject)
            return new VerificationResult(null, reject);
        int version = bytes[ImageFormat.VersionOffset];
        int dataLength = (int)BinaryPrimitives.ReadUInt32LittleEndian(bytes[ImageFormat.ReadOnlyLengthOffset..]);
        ReadOnlySpan<byte> data = bytes.Slice(ImageFormat.HeaderBytes, dataLength);
        ReadOnlySpan<byte> code = bytes[(ImageFormat.HeaderBytes + dataLength)..];
        if (version == InstructionSet.ValueVersion)
            return VerifyValues(files, data, code, library);
        ImmutableArray<ImageError> findings = CheckCode(version, data, code, ImageFormat.HeaderBytes + dataLength);
        return version > 0 && findings.Length > 0
            ? new VerificationResult(null, findings[0])
            : new VerificationResult(VerifiedImage.Create(version, data, code, findings), null);
    }

    private static VerificationResult VerifyValues(
        ProgramFiles files,
        ReadOnlySpan<byte> data,
        ReadOnlySpan<byte> code,
        IImageLoader? library
    )
    {
        if (library is null)
            return new VerificationResult(
                null,
                new ImageError(
                    ImageErrorKind.Version,
                    ImageFormat.VersionOffset,
                    "The image has version 2, which requires a library. Pass one to the verifier."
                )
            );
        try
        {
            return new VerificationResult(library.Load(data, code, files), null);
        }
        catch (ImageException wrong)
        {
            int start = ImageFormat.HeaderBytes + (wrong.IsInCode ? data.Length : 0);
            return new VerificationResult(null, new ImageError(wrong.Reason, start + wrong.Offset, wrong.Message));
        }
    }

    private static ImageError? CheckHeader(ReadOnlySpan<byte> image, Limits limits)
    {
        if (!image.StartsWith(ImageFormat.Magic[..Math.Min(image.Length, ImageFormat.Magic.Length)]) || image.IsEmpty)
            return new(
                ImageErrorKind.Magic,
                0,
                "This is not an Iridium image: it does not start with the bytes 'EPIE'."
            );
        if (image.Length < ImageFormat.HeaderBytes)
            return new(
                ImageErrorKind.TooShort,
                image.Length,
                $"The image is truncated: it has {image.Length} bytes, but its header alone takes "
                    + $"{ImageFormat.HeaderBytes}."
            );
        if (image.Length > limits.ImageBytes)
            return new(
                ImageErrorKind.TooLong,
                limits.ImageBytes,
                $"The image has {image.Length} bytes; the limit is {limits.ImageBytes}."
            );
        int version = image[ImageFormat.VersionOffset];
        if (version > InstructionSet.ValueVersion)
            return new(
                ImageErrorKind.Version,
                ImageFormat.VersionOffset,
                $"The image has version {version}; this machine runs versions 0 to {InstructionSet.ValueVersion}."
            );
        const int Reserved = ImageFormat.VersionOffset + 1;
        int dirty = image[Reserved..ImageFormat.ReadOnlyLengthOffset].IndexOfAnyExcept((byte)0);
        if (dirty >= 0)
            return new(
                ImageErrorKind.Reserved,
                Reserved + dirty,
                $"Byte {Reserved + dirty} of the header is reserved and must be zero."
            );
        uint dataLength = BinaryPrimitives.ReadUInt32LittleEndian(image[ImageFormat.ReadOnlyLengthOffset..]);
        int rest = image.Length - ImageFormat.HeaderBytes;
        if (dataLength > rest)
            return new(
                ImageErrorKind.ReadOnlyLength,
                ImageFormat.ReadOnlyLengthOffset,
                $"The read-only section should have {dataLength} bytes, but only {rest} follow the header."
            );
        return (rest - (int)dataLength) % InstructionSet.WordBytes == 0
            ? null
            : new(
                ImageErrorKind.CodeLength,
                image.Length,
                $"The code has {rest - (int)dataLength} bytes, which is not a whole number of 4-byte instructions."
            );
    }

    private static ImmutableArray<ImageError> CheckCode(
        int version,
        ReadOnlySpan<byte> data,
        ReadOnlySpan<byte> code,
        int codeStart
    )
    {
        var findings = ImmutableArray.CreateBuilder<ImageError>();
        bool[] starts = new bool[code.Length / InstructionSet.WordBytes + 1];
        int at = 0;
        for (; at < code.Length; at += Words(code, at, version) * InstructionSet.WordBytes)
            starts[at / InstructionSet.WordBytes] = true;
        starts[^1] = true;
        int lastNul = data.LastIndexOf((byte)0);
        for (at = 0; at < code.Length && findings.Count < MaxWarnings; )
        {
            int words = Words(code, at, version);
            int length = words * InstructionSet.WordBytes;
            if (at + length > code.Length)
            {
                findings.Add(
                    new(
                        ImageErrorKind.TruncatedInstruction,
                        codeStart + at,
                        $"The instruction at {codeStart + at} takes {length} bytes, but only {code.Length - at} remain."
                    )
                );
                break;
            }
            ReadOnlySpan<byte> one = code.Slice(at, length);
            if (CheckInstruction(version, one, codeStart + at, starts, codeStart, lastNul) is { } wrong)
                findings.Add(wrong);
            at += length;
        }
        return findings.ToImmutable();
    }

    private static int Words(ReadOnlySpan<byte> code, int at, int version) =>
        InstructionSet.Find(code[at], version)?.Form.Words ?? 1;

    private static ImageError? CheckInstruction(
        int version,
        ReadOnlySpan<byte> bytes,
        int address,
        bool[] starts,
        int codeStart,
        int lastNul
    )
    {
        if (InstructionSet.Find(bytes[0], version) is not { } row)
            return new(
                ImageErrorKind.UnknownInstruction,
                address,
                $"The instruction at {address} has opcode {bytes[0]}, which version {version} does not have."
            );
        foreach (Operand operand in row.Form.Operands)
        {
            long value = operand.Read(bytes);
            switch (operand.Kind)
            {
                case OperandKind.Register or OperandKind.FloatRegister when value > operand.Maximum:
                    return new(
                        ImageErrorKind.Register,
                        address,
                        $"{row.Name} at {address} names register {value}; there are $0 to ${operand.Maximum}."
                    );
                case OperandKind.CodeAddress when !IsInstruction(value - codeStart, starts):
                    return new(
                        ImageErrorKind.Target,
                        address,
                        $"{row.Name} at {address} goes to {value}, where no instruction starts."
                    );
                case OperandKind.DataOffset when value > lastNul:
                    return new(
                        ImageErrorKind.String,
                        address,
                        $"{row.Name} at {address} prints the string at {value}, which is not terminated within "
                            + $"the data."
                    );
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
