using System.Collections.Immutable;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>The Python source of a program. A node compiles it in a worker of its tenant.</summary>
public sealed record ProgramSource
{
    /// <summary>Creates the source of a program from its main module.</summary>
    public ProgramSource(string text, string file) => (Text, File) = (text, file);

    /// <summary>The main module.</summary>
    public string Text { get; init; }

    /// <summary>The file name that errors and tracebacks show for it.</summary>
    public string File { get; init; }

    /// <summary>The other modules, by the names under which they are imported, such as <c>shop.orders</c>.</summary>
    public IReadOnlyDictionary<string, PythonModule> Modules { get; init; } =
        ImmutableDictionary<string, PythonModule>.Empty;

    /// <summary>
    /// The packages and data files that the program carries, by their relative paths, such as <c>data/rates.csv</c>.
    /// </summary>
    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Files { get; init; } =
        ImmutableDictionary<string, ReadOnlyMemory<byte>>.Empty;

    internal static void Validate(ProgramSource source)
    {
        ArgumentNullException.ThrowIfNull(source);
        bool isComplete =
            source is { Text: not null, File: not null, Files: not null, Modules: not null }
            && source.Modules.Values.All(module => module is { Text: not null, File: not null });
        if (!isComplete)
            throw new ArgumentException(
                "The source's texts, file names and collections must not be null.",
                nameof(source)
            );
    }
}
