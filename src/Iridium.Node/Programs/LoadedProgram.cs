using System.Collections.Immutable;
using Iridium.Node.Shell;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;
using Limits = Iridium.Vm.Isa.Limits;

namespace Iridium.Node.Programs;

/// <summary>A program as a file holds it: Python, assembly text, or an image.</summary>
/// <param name="Image">Verified.</param>
/// <param name="Symbols">Of assembly only.</param>
/// <param name="Lines">Where each instruction of assembly was written.</param>
internal sealed record LoadedProgram(VerifiedImage Image, SymbolTable Symbols, IReadOnlyList<SourceLine> Lines)
{
    /// <returns>Null when it cannot be run; <paramref name="errors"/> then has been told why.</returns>
    public static LoadedProgram? Load(string path, TextWriter errors, Limits? limits = null)
    {
        SourceFile file = SourceFiles.ReadProgram(path);
        if (file is not SourceFile.Found found)
            return Refuse(((SourceFile.Unreadable)file).Reason, errors);
        ReadOnlyMemory<byte> bytes = found.Bytes;
        SymbolTable symbols = SymbolTable.Empty;
        IReadOnlyList<SourceLine> lines = [];
        if (found.Python is { } script)
        {
            if (script.Image is null)
                return Refuse($"{string.Join('\n', script.Errors)}\n{Summary(path, script.Errors)}", errors);
            bytes = script.Image;
        }
        else if (found.Assembled is { } assembled)
        {
            if (!assembled.Succeeded) return Refuse(assembled.ErrorText(), errors);
            (bytes, symbols, lines) = (assembled.Image, assembled.Symbols, assembled.Lines);
        }
        VerificationResult verified = Verifier.Verify(bytes, limits, StandardLibrary.Instance);
        return verified.Accepted
            ? new LoadedProgram(verified.Image, symbols, lines)
            : Refuse($"{path} was not run. {verified.Error.Message}", errors);
    }

    /// <summary>The last line says it once more, in short: there people look first.</summary>
    private static string Summary(string path, ImmutableArray<SourceError> errors) =>
        $"{Path.GetFileName(path)} was refused: {errors[0].Kind}: {errors[0].Message}" +
        (errors.Length == 1 ? "" : $" (and {errors.Length - 1} more)");

    private static LoadedProgram? Refuse(string reason, TextWriter errors)
    {
        foreach (ScreenLine line in ScreenLine.Lines(reason)) errors.WriteLine(line.Text);
        return null;
    }
}
