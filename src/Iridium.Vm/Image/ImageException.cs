namespace Iridium.Vm.Image;

/// <summary>A version 2 image is invalid.</summary>
internal sealed class ImageException(ImageErrorKind reason, int offset, string text) : Exception(text)
{
    public ImageErrorKind Reason { get; } = reason;

    public bool IsInCode => Reason != ImageErrorKind.Data;

    /// <summary>The byte offset in the read-only section or the code.</summary>
    public int Offset { get; } = offset;
}
