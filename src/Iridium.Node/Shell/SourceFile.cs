using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Node.Shell;

/// <summary>Reads the files that a session loads programs from.</summary>
public interface ISourceFiles
{
    /// <summary>
    /// Reads and compiles a source file, or reads an image. Errors are returned as <see cref="SourceFile.Unreadable"/>,
    /// never thrown.
    /// </summary>
    /// <param name="path">The path as typed. A relative path starts at the node's working directory.</param>
    /// <param name="maxBytes">The size limit. A larger file is rejected without being read to its end.</param>
    Task<SourceFile> Read(string path, int maxBytes);
}

/// <summary>The result of reading a file.</summary>
public abstract record SourceFile
{
    private SourceFile() { }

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

    /// <param name="Name">The file name that messages show.</param>
    /// <param name="Bytes">The file's content.</param>
    public sealed record Found(string Name, ReadOnlyMemory<byte> Bytes) : SourceFile
    {
        /// <summary>The files that the assembly includes, which were read together with it.</summary>
        internal ImmutableArray<PromptInclude> Includes { get; private init; } = [];

        /// <summary>The assembler's result; <see langword="null"/> if the file is not assembly.</summary>
        public AssemblyResult? Assembled { get; private init; }

        /// <summary>The compiler's result; <see langword="null"/> if the file is not Python.</summary>
        public PythonScript? Python { get; private init; }

        /// <summary>Returns a copy with the source compiled or assembled.</summary>
        /// <param name="read">Reads the includes of an assembly file.</param>
        /// <param name="compile">Compiles Python, given its text and name, with what it imports.</param>
        internal Found Translate(SourceResolver? read = null, Func<string, string, PythonScript>? compile = null)
        {
            if (Bytes.Span.StartsWith(ImageFormat.Magic))
                return this;
            if (IsPython(Name, Bytes.Span) && SourceEncoding.TryDecode(Bytes.Span, Name, out string? text, out _))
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
    }

    /// <param name="Reason">A message for the user.</param>
    public sealed record Unreadable(string Reason) : SourceFile;
}
