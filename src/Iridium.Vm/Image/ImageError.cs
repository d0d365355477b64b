namespace Iridium.Vm.Image;

/// <summary>The reason that an image is invalid.</summary>
internal enum ImageErrorKind
{
    /// <summary>The image is shorter than a header.</summary>
    TooShort,

    /// <summary>The first four bytes are not the magic number.</summary>
    Magic,

    /// <summary>The image has an unknown version.</summary>
    Version,

    /// <summary>Reserved bytes of the header are not zero.</summary>
    Reserved,

    /// <summary>The image exceeds the size limit.</summary>
    TooLong,

    /// <summary>The read-only section does not fit in the image.</summary>
    ReadOnlyLength,

    /// <summary>The code is not a whole number of instructions.</summary>
    CodeLength,

    /// <summary>An opcode that the image's version does not have.</summary>
    UnknownInstruction,

    /// <summary>A register number over 31.</summary>
    Register,

    /// <summary>A jump or call to an address that is not an instruction.</summary>
    Target,

    /// <summary>A string that does not start and end within the read-only section.</summary>
    String,

    /// <summary>The extension words of the last instruction are missing.</summary>
    TruncatedInstruction,

    /// <summary>The read-only section of a version 2 image is malformed.</summary>
    Data,
}

/// <summary>A defect in an image.</summary>
/// <param name="Kind">The kind of defect.</param>
/// <param name="Address">The byte offset of the defect in the image.</param>
/// <param name="Message">A description for display.</param>
internal sealed record ImageError(ImageErrorKind Kind, int Address, string Message)
{
    /// <inheritdoc/>
    public override string ToString() => Message;
}
