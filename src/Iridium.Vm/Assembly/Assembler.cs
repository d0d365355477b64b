using Iridium.Vm.Isa;

namespace Iridium.Vm.Assembly;

/// <summary>A source file included by another.</summary>
/// <param name="Name">The file name shown in errors.</param>
/// <param name="Error">The decoding error from <see cref="SourceEncoding"/>, if the file is not valid text.</param>
internal sealed record IncludedSource(string Name, string Text, Diagnostic? Error = null)
{
    /// <summary>Decodes a file's raw bytes.</summary>
    public static IncludedSource Decode(string name, ReadOnlySpan<byte> bytes) =>
        SourceEncoding.TryDecode(bytes, name, out string? text, out Diagnostic? error)
            ? new IncludedSource(name, text)
            : new IncludedSource(name, "", error);
}

/// <summary>
/// Resolves <c>.include 'path'</c>, or returns null if the source does not exist. The assembler never reads files
/// itself.
/// </summary>
internal delegate IncludedSource? SourceResolver(string path, string includedBy);

/// <summary>Options for the assembler.</summary>
internal sealed record AssemblerOptions
{
    /// <summary>The default options, which do not allow includes.</summary>
    public static AssemblerOptions Default { get; } = new();

    /// <summary>Resolves included sources. If null, <c>.include</c> is an error.</summary>
    public SourceResolver? Include { get; init; }

    /// <summary>Supplies the maximum image size.</summary>
    public Limits Limits { get; init; } = Limits.Default;
}

/// <summary>
/// Assembles source text into an image in two passes: the first assigns labels, and the second emits bytes. It reports
/// every error that it can find and produces an image only if there are none.
/// </summary>
public static class Assembler
{
    /// <summary>
    /// Assembles source text. Invalid source is reported in the result and does not cause an exception.
    /// </summary>
    public static AssemblyResult Assemble(string source, string fileName = "source") =>
        Assemble(source, fileName, null);

    internal static AssemblyResult Assemble(string source, string fileName, AssemblerOptions? options) =>
        Continue(source, fileName, options ?? AssemblerOptions.Default, start: null).Finish();

    /// <summary>Assembles a file's raw bytes, which must be UTF-8.</summary>
    internal static AssemblyResult Assemble(
        ReadOnlySpan<byte> source,
        string fileName = "source",
        AssemblerOptions? options = null
    ) =>
        SourceEncoding.TryDecode(source, fileName, out string? text, out Diagnostic? error)
            ? Assemble(text, fileName, options)
            : new AssemblyResult(null, SymbolTable.Empty, [error], []);

    /// <summary>Assembles code to append to an existing program.</summary>
    internal static AssemblyRun Continue(string source, string fileName, AssemblerOptions options, AssemblyStart? start)
    {
        var diagnostics = new DiagnosticList();
        var file = new AssemblySource(fileName, source);
        var preprocessor = new Preprocessor(options.Include, diagnostics);
        List<Token> tokens = preprocessor.Expand(file);
        List<Statement> statements = Parser.Parse(tokens, preprocessor.MacroNames, diagnostics);
        return new AssemblyRun(statements, tokens[^1].Span, diagnostics, options, start);
    }
}
