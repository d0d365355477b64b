using System.Buffers.Binary;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Image;

/// <summary>
/// The layout of an image:
/// <code>
///   0 –  3   magic 45 50 49 45, "EPIE"
///   4        version: 0, 1 or 2
///   5 – 59   zero, reserved
///  60 – 63   in version 2, the length of the file section, u32 little-endian; otherwise zero
///  64 – 67   length of the read-only section, u32 little-endian
///  68 –      read-only section, code, and the file section: each bundle's length, then its bytes
/// </code>
/// </summary>
internal static class ImageFormat
{
    internal const int VersionOffset = 4;
    internal const int FilesLengthOffset = 60;
    internal const int ReadOnlyLengthOffset = 64;
    internal const int HeaderBytes = 68;

    /// <summary>The four bytes that every image starts with.</summary>
    public static ReadOnlySpan<byte> Magic => "EPIE"u8;

    /// <summary>Returns how many bytes of an image are files, without validating the rest.</summary>
    /// <param name="image">Any bytes.</param>
    /// <returns>At most the length of the image. It is 0 for bytes that are not a version 2 image.</returns>
    public static int FilesLengthOf(ReadOnlySpan<byte> image) =>
        image.Length >= HeaderBytes && image[VersionOffset] == InstructionSet.ValueVersion
            ? (int)Math.Min(BinaryPrimitives.ReadUInt32LittleEndian(image[FilesLengthOffset..]), (uint)image.Length)
            : 0;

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
        if (files.Bundles.IsEmpty)
            return image;
        var to = new ByteWriter();
        to.Raw(image);
        foreach (FileBundle bundle in files.Bundles)
            to.Bytes(bundle.Bytes.Span);
        byte[] whole = to.ToBytes();
        BinaryPrimitives.WriteInt32LittleEndian(whole.AsSpan(FilesLengthOffset), whole.Length - image.Length);
        return whole;
    }

    /// <summary>The inverse of <see cref="Attach"/>. Bytes without a file section are returned unchanged.</summary>
    /// <exception cref="ImageException">The file section is invalid.</exception>
    internal static (ReadOnlyMemory<byte> Image, ProgramFiles Files) Detach(ReadOnlyMemory<byte> whole)
    {
        ReadOnlySpan<byte> bytes = whole.Span;
        bool isPython =
            bytes.Length >= HeaderBytes
            && bytes.StartsWith(Magic)
            && bytes[VersionOffset] == InstructionSet.ValueVersion;
        uint length = isPython ? BinaryPrimitives.ReadUInt32LittleEndian(bytes[FilesLengthOffset..]) : 0;
        if (length == 0)
            return (whole, ProgramFiles.Empty);
        if (length > bytes.Length - HeaderBytes)
            throw new ImageException(ImageErrorKind.TooShort, 0, "The image is shorter than its file section.");
        var from = new ByteReader(whole[^(int)length..]);
        var bundles = new List<FileBundle>();
        for (long total = 0; !from.IsAtEnd; )
        {
            ReadOnlySpan<byte> bundle = from.Bytes();
            total += bundle.Length;
            if (total > ProgramFiles.MaxBytes || bundles.Count == ProgramFiles.MaxBundles)
                throw from.Invalid("too many or too large files");
            bundles.Add(new FileBundle(bundle.ToArray()));
        }
        byte[] image = bytes[..^(int)length].ToArray();
        image.AsSpan(FilesLengthOffset, sizeof(uint)).Clear();
        return (image, new ProgramFiles(bundles));
    }
}
