using System.Collections.Immutable;

namespace Iridium.Vm.Values;

/// <summary>A module in an image.</summary>
/// <param name="Name">The import name, such as <c>shop.orders</c>.</param>
/// <param name="File">The file name shown in tracebacks.</param>
/// <param name="Main">The index of the function that holds the top-level code.</param>
/// <param name="Source">The source text for tracebacks, if the image includes it.</param>
internal sealed record ModuleCode(string Name, string File, int Main, string? Source)
{
    /// <summary>The source text for tracebacks, if it is available.</summary>
    [Bounded("It is decoded once for each module, whose compilation has been charged for.")]
    public string? Source
    {
        get =>
            field ??= SourceBytes is { } bytes
                ? System.Text.Encoding.UTF8.GetString(bytes.Span).TrimStart('\uFEFF')
                : null;
        init;
    } = Source;

    /// <summary>
    /// The file of a module that was compiled at run time. Most are never shown, and so never decoded.
    /// </summary>
    public ReadOnlyMemory<byte>? SourceBytes { get; init; }

    /// <summary>Whether the module can have submodules.</summary>
    public bool IsPackage { get; init; }

    /// <summary>
    /// Whether the module is part of the standard library. Its calls do not count toward the recursion limit and are
    /// omitted from tracebacks.
    /// </summary>
    public bool IsLibrary { get; init; }

    /// <summary>The number of the first line of <see cref="Source"/>.</summary>
    public int FirstLine { get; init; } = 1;

    private string[]? _lines;

    /// <summary>Returns a source line by its 1-based number, or an empty string if it is not available.</summary>
    public string LineOf(int number)
    {
        _lines ??= SplitSource();
        return (uint)(number - FirstLine) < (uint)_lines.Length ? _lines[number - FirstLine] : "";
    }

    /// <summary>The module's variables and their slots. Set by the image reader.</summary>
    internal ImmutableArray<(string Name, int Slot)> Globals { get; init; } = [];

    [Bounded("It runs once for each module of an image, whose size the compiler limits.")]
    private string[] SplitSource() => Source?.Split(["\r\n", "\n", "\r"], StringSplitOptions.None) ?? [];
}
