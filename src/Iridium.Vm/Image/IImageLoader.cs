namespace Iridium.Vm.Image;

/// <summary>
/// Verifies the images of version 2, whose instructions work on the values of a language that is built on this VM. The
/// library of that language is such a loader.
/// </summary>
internal interface IImageLoader
{
    /// <summary>Verifies and decodes the sections of an untrusted image.</summary>
    /// <exception cref="ImageException">A section is invalid.</exception>
    internal VerifiedImage Load(ReadOnlyMemory<byte> data, ReadOnlySpan<byte> code, ProgramFiles files);
}
