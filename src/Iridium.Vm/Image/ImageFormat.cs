using System.Buffers.Binary;

namespace Iridium.Vm.Image;

/// <summary>
/// The layout of an image:
/// <code>
///   0 –  3   magic 45 50 49 45, "EPIE"
///   4        version: 0, 1 or 2
///   5 – 63   zero, reserved
///  64 – 67   length of the read-only section, u32 little-endian
///  68 –      read-only section, then code
/// </code>
/// </summary>
public static class ImageFormat
{
    internal const int VersionOffset = 4;
    internal const int ReadOnlyLengthOffset = 64;
    internal const int HeaderBytes = 68;

    /// <summary>The four bytes that every image starts with.</summary>
    public static ReadOnlySpan<byte> Magic => "EPIE"u8;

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
}
