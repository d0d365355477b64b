using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>Something in an image of version 2 is not as it must be.</summary>
internal sealed class ImageException(ImageErrorKind reason, int offset, string text) : Exception(text)
{
    public ImageErrorKind Reason { get; } = reason;

    public bool IsInCode => Reason != ImageErrorKind.Data;

    /// <summary>Byte of the read-only section, or of the code.</summary>
    public int Offset { get; } = offset;
}
