using System.Buffers.Binary;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Image;

/// <summary>
/// The layout of an image:
/// <code>
///   0 –  3   magic 45 50 49 45, "EPIE"
///   4        version: 0, 1 or 2
///   5 – 55   zero, reserved
///  56 – 59   in version 2, the length of the base, u32 little-endian; otherwise zero
///  60 – 63   in version 2, the length of the file section, u32 little-endian; otherwise zero
///  64 – 67   length of the read-only section, u32 little-endian
///  68 –      read-only section; code; the file section: each bundle's length, then its bytes; the base
/// </code>
/// </summary>
internal static class ImageFormat
{
    internal const int VersionOffset = 4;
    internal const int BaseLengthOffset = 56;
    internal const int FilesLengthOffset = 60;
    internal const int ReadOnlyLengthOffset = 64;
    internal const int HeaderBytes = 68;

    /// <summary>Each node and worker that runs a version holds its <see cref="ProgramFiles.Base"/>.</summary>
    internal const int MaxBaseBytes = 16 << 20;

    internal const int MaxBytes = Limits.MaxImageBytes + ProgramFiles.MaxBytes + MaxBaseBytes;

    /// <summary>The four bytes that every image starts with.</summary>
    public static ReadOnlySpan<byte> Magic => "EPIE"u8;

    /// <summary>Returns how many bytes of an image are files, without validating the rest.</summary>
    /// <param name="image">Any bytes.</param>
    /// <returns>At most the length of the image. It is 0 for bytes that are not a version 2 image.</returns>
    public static int FilesLengthOf(ReadOnlySpan<byte> image) =>
        (int)Math.Min(LengthAt(image, FilesLengthOffset), (uint)image.Length);

    /// <summary>Adds, replaces or removes the base of a version 2 image, without decoding either.</summary>
    /// <returns>Invalid bytes stay invalid.</returns>
    internal static ReadOnlyMemory<byte> WithBase(ReadOnlyMemory<byte> image, ReadOnlySpan<byte> @base)
    {
        uint old = LengthAt(image.Span, BaseLengthOffset);
        if ((old == 0 && @base.IsEmpty) || old > image.Length - HeaderBytes)
            return image;
        byte[] whole = [.. image.Span[..^(int)old], .. @base];
        BinaryPrimitives.WriteInt32LittleEndian(whole.AsSpan(BaseLengthOffset), @base.Length);
        return whole;
    }

    /// <summary>Builds an image from its parts without validating them. Use the verifier for that.</summary>
    internal static byte[] Compose(int version, ReadOnlySpan<byte> readOnlyData, ReadOnlySpan<byte> code)
    {
        byte[] image = new byte[HeaderBytes + readOnlyData.Length + code.Length];
        Magic.CopyTo(image);
        image[VersionOffset] = (byte)version;
        BinaryPrimitives.WriteUInt32LittleEndian(image.AsSpan(ReadOnlyLengthOffset), (uint)readOnlyData.Length);
        readOnlyData.CopyTo(image.AsSpan(HeaderBytes));
        code.CopyTo(image.AsSpan(HeaderBytes + readOnlyData.Length));
        return image;
    }

    /// <summary>Appends files to a version 2 image that has none.</summary>
    internal static byte[] Attach(byte[] image, ProgramFiles files)
    {
        if (files.Bundles.IsEmpty && files.Base.IsEmpty)
            return image;
        var to = new ByteWriter();
        to.Raw(image);
        foreach (FileBundle bundle in files.Bundles)
            to.Bytes(bundle.Bytes.Span);
        int filesLength = to.Length - image.Length;
        to.Raw(files.Base.Span);
        byte[] whole = to.ToBytes();
        BinaryPrimitives.WriteInt32LittleEndian(whole.AsSpan(BaseLengthOffset), files.Base.Length);
        BinaryPrimitives.WriteInt32LittleEndian(whole.AsSpan(FilesLengthOffset), filesLength);
        return whole;
    }

    /// <summary>The inverse of <see cref="Attach"/>, except that the header keeps the sections' lengths.</summary>
    /// <exception cref="ImageException">The file section is invalid.</exception>
    internal static (ReadOnlyMemory<byte> Image, ProgramFiles Files) Detach(ReadOnlyMemory<byte> whole)
    {
        ReadOnlySpan<byte> bytes = whole.Span;
        long baseLength = LengthAt(bytes, BaseLengthOffset);
        long length = LengthAt(bytes, FilesLengthOffset) + baseLength;
        if (length == 0)
            return (whole, ProgramFiles.Empty);
        if (length > bytes.Length - HeaderBytes)
            throw new ImageException("The image is shorter than its file section.");
        if (baseLength > MaxBaseBytes)
            throw new ImageException("The initial state in the image is too large.");
        var from = new ByteReader(whole[^(int)length..^(int)baseLength]);
        var bundles = new List<FileBundle>();
        for (long total = 0; !from.IsAtEnd; )
        {
            ReadOnlySpan<byte> bundle = from.Bytes();
            total += bundle.Length;
            if (total > ProgramFiles.MaxBytes || bundles.Count == ProgramFiles.MaxBundles)
                throw from.Invalid("too many or too large files");
            bundles.Add(new FileBundle(bundle.ToArray()));
        }
        return (whole[..^(int)length], new ProgramFiles(bundles) { Base = bytes[^(int)baseLength..].ToArray() });
    }

    /// <summary>Reads the length of a section that only a version 2 image has.</summary>
    private static uint LengthAt(ReadOnlySpan<byte> image, int offset) =>
        image.Length >= HeaderBytes && image.StartsWith(Magic) && image[VersionOffset] == InstructionSet.ValueVersion
            ? BinaryPrimitives.ReadUInt32LittleEndian(image[offset..])
            : 0;
}
