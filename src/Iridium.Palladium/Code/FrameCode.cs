using System.Collections.Immutable;

namespace Iridium.Palladium.Code;

/// <summary>The metadata of a function that is known before its code is generated.</summary>
internal sealed record FrameCode
{
    /// <summary>The parameter names in register order.</summary>
    public ImmutableArray<string> Parameters { get; init; } = [];

    public int PositionalOnly { get; init; }

    public int Positional { get; init; }

    public bool TakesRest { get; init; }

    public bool TakesKeywords { get; init; }

    /// <summary>The registers of the enclosing frame that hold the captured cells.</summary>
    public ImmutableArray<byte> Captures { get; init; } = [];

    /// <summary>The index of the docstring constant, or -1.</summary>
    public int Docstring { get; init; } = -1;

    /// <summary>The index of the constant with a prelude function's defaults, or -1.</summary>
    public int Defaults { get; init; } = -1;
}
