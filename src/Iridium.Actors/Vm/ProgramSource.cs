using Iridium.Vm.Image;

namespace Iridium.Actors;

/// <summary>Tells whether two programs are the same: by what their authors wrote. A module that a program starts
/// counts by itself, since its image also holds whoever started it.</summary>
internal static class ProgramSource
{
    /// <param name="module">As <see cref="ProgramFile.Module"/>.</param>
    public static string Of(VerifiedImage image, string module) =>
        Convert.ToHexString(image.SourceHash(module).Span)
            + (module.Length > 0 ? "" : Convert.ToHexString(image.SourceHash().Span));

    public static bool IsSame(string one, string other) =>
        one.StartsWith(other, StringComparison.Ordinal) || other.StartsWith(one, StringComparison.Ordinal);
}
