using System.Collections.Immutable;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Code;

/// <summary>
/// Native code cannot run, so an extension module is carried as an empty file. It only explains why its import fails.
/// </summary>
internal static class NativeFiles
{
    public const string Explanation = "it is native code, which cannot run in Iridium; use a pure-Python build";

    public const string Note = "; " + Explanation;

    public static bool IsExtension(string path) => Path.GetExtension(path) is ".so" or ".pyd";

    /// <summary>Whether a file is a shared library or compiled Python, of which nothing is carried.</summary>
    public static bool IsUseless(string path) =>
        Path.GetExtension(path) is ".dll" or ".dylib" or ".pyc" or ".pyo"
        || Path.GetFileName(path).Contains(".so.", StringComparison.Ordinal);

    /// <summary>Whether a program's files have an extension module of that name.</summary>
    public static bool HasExtension(ProgramFiles files, string module)
    {
        // The name is followed by a platform tag, as in _speedups.cpython-313-x86_64-linux-gnu.so.
        const int MaxVariants = 8;
        string prefix = module.Replace('.', '/') + ".";
        int first = files.Paths.BinarySearch(prefix, StringComparer.Ordinal);
        return files
            .Paths.Skip(first < 0 ? ~first : first)
            .Take(MaxVariants)
            .Any(path => path.StartsWith(prefix, StringComparison.Ordinal) && IsExtension(path));
    }
}
