using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Node.Shell;

/// <summary>Reads the files that a session loads programs from.</summary>
public interface ISourceFiles
{
    /// <summary>Reads and compiles a source file, or reads an image.</summary>
    /// <param name="path">The path as typed. A relative path starts at the node's working directory.</param>
    /// <param name="maxBytes">The size limit. A larger file is rejected without being read to its end.</param>
    /// <exception cref="UnreadableFileException">It is missing, too large or not accessible.</exception>
    SourceFile Read(string path, int maxBytes);
}

/// <param name="message">Why the file cannot be read, for the user.</param>
public sealed class UnreadableFileException(string message) : Exception(message);

/// <param name="Name">The file name that messages show.</param>
/// <param name="Bytes">The file's content.</param>
public sealed record SourceFile(string Name, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The content as text; <see langword="null"/> if its encoding is invalid.</summary>
    public string? Text => SourceEncoding.TryDecode(Bytes.Span, Name, out string? text, out _) ? text : null;

    /// <summary>The program; <see langword="null"/> if the source has errors.</summary>
    public byte[]? Image =>
        this switch
        {
            { Python: { } script } => script.Image,
            { Assembled: { } result } => result.Succeeded ? result.Image : null,
            _ => Bytes.ToArray(),
        };

    /// <summary>The files that the assembly includes, which were read together with it.</summary>
    internal ImmutableArray<PromptInclude> Includes { get; private init; } = [];

    /// <summary>The assembler's result; <see langword="null"/> if the file is not assembly.</summary>
    public AssemblyResult? Assembled { get; private init; }

    /// <summary>The compiler's result; <see langword="null"/> if the file is not Python.</summary>
    public PythonScript? Python { get; private init; }

    /// <summary>Returns a copy with the source compiled or assembled.</summary>
    /// <param name="read">Reads the includes of an assembly file.</param>
    /// <param name="compile">Compiles Python, given its text and name, with what it imports.</param>
    internal SourceFile Translate(SourceResolver? read = null, Func<string, string, PythonScript>? compile = null)
    {
        if (Bytes.Span.StartsWith(ImageFormat.Magic))
            return this;
        if (IsPython(Name, Bytes.Span) && Text is { } text)
            return this with { Python = compile?.Invoke(text, Name) ?? PythonScript.Compile(text, Name) };
        List<PromptInclude> includes = [];
        AssemblerOptions options = AssemblerOptions.Default with { Include = read is null ? null : Read };
        AssemblyResult assembled = Assembler.Assemble(Bytes.Span, Name, options);
        return this with
        {
            Includes = [.. includes.DistinctBy(one => (one.Path, one.IncludedBy))],
            Assembled = assembled,
        };

        IncludedSource? Read(string path, string includedBy)
        {
            IncludedSource? source = read!(path, includedBy);
            if (source is not null)
                includes.Add(new PromptInclude(path, includedBy, source));
            return source;
        }
    }

    /// <summary>
    /// Decides by extension, or else by the absence of the <c>.code</c> section that all assembly has.
    /// </summary>
    private static bool IsPython(string path, ReadOnlySpan<byte> text) =>
        Path.GetExtension(path).ToLowerInvariant() switch
        {
            ".py" => true,
            ".iasm" => false,
            _ => text.IndexOf(".code"u8) < 0,
        };
}
