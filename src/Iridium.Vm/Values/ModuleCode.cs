using System.Collections.Immutable;

namespace Iridium.Vm.Values;

/// <summary>A module of the image.</summary>
/// <param name="Name">As it is imported: <c>shop.orders</c>.</param>
/// <param name="File">For tracebacks.</param>
/// <param name="Main">The function with its statements.</param>
/// <param name="Source">Its text, if the image carries it, so that a traceback can show the lines.</param>
public sealed record ModuleCode(string Name, string File, int Main, string? Source)
{
    /// <summary>Whether <c>import</c> of something within it may work.</summary>
    public bool IsPackage { get; init; }

    /// <summary>
    /// Whether it came with the library: its calls do not count for the recursion limit, and tracebacks leave them out.
    /// </summary>
    public bool IsLibrary { get; init; }

    private string[]? _lines;

    /// <summary>A line of its text, counted from 1; empty if it is not known.</summary>
    public string LineOf(int number)
    {
        _lines ??= Source?.Split(["\r\n", "\n", "\r"], StringSplitOptions.None) ?? [];
        return number > 0 && number <= _lines.Length ? _lines[number - 1] : "";
    }

    /// <summary>Its variables and the slots they lie in; whoever reads the image fills this in.</summary>
    internal ImmutableArray<(string Name, int Slot)> Globals { get; init; } = [];
}
