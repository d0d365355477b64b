using System.Collections.Immutable;
using Iridium.Node.Shell;
using Iridium.Node.Text;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;
using Limits = Iridium.Vm.Isa.Limits;

namespace Iridium.Node.Programs;

/// <summary>A program loaded from a Python, assembly or image file.</summary>
/// <param name="Image">The verified image.</param>
/// <param name="Symbols">The symbol table; empty except for assembly.</param>
/// <param name="Lines">The source line of each assembly instruction.</param>
internal sealed record LoadedProgram(VerifiedImage Image, SymbolTable Symbols, IReadOnlyList<SourceLine> Lines)
{
    /// <returns>
    /// <see langword="null"/> if the program cannot run. The reason is written to <paramref name="errors"/>.
    /// </returns>
    public static LoadedProgram? Load(
        string path,
        TextWriter errors,
        Limits? limits = null,
        PythonDependencies? dependencies = null
    )
    {
        SourceFile file;
        try
        {
            file = SourceFiles.ReadProgram(path, dependencies);
        }
        catch (UnreadableFileException unreadable)
        {
            return Reject(unreadable.Message, errors);
        }
        if (file.Python is { Image: null } script)
            return Reject($"{string.Join('\n', script.Errors)}\n{Summary(path, script.Errors)}", errors);
        if (file.Assembled is { Succeeded: false } assembled)
            return Reject(assembled.ErrorText(), errors);

        VerificationResult verified = Verifier.Verify(file.Image, limits, StandardLibrary.Instance);
        return verified.Accepted
            ? new LoadedProgram(
                verified.Image,
                file.Assembled?.Symbols ?? SymbolTable.Empty,
                file.Assembled?.Lines ?? []
            )
            : Reject($"{path} was not run. {verified.Error.Message}", errors);
    }

    /// <summary>Repeats the first error on the last line, which is where users look first.</summary>
    private static string Summary(string path, ImmutableArray<SourceError> errors) =>
        $"{Path.GetFileName(path)} was rejected: {errors[0].Kind}: {errors[0].Message}"
        + (errors.Length == 1 ? "" : $" (and {errors.Length - 1} more)");

    private static LoadedProgram? Reject(string reason, TextWriter errors)
    {
        errors.WriteSanitized(reason);
        return null;
    }
}
