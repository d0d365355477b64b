using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Json;

/// <summary>The options of <c>json.dumps</c>.</summary>
internal sealed record JsonStyle
{
    public bool AsciiOnly { get; init; } = true;

    /// <summary>Whether to write infinity and NaN, which are not standard JSON.</summary>
    public bool AllowsNotFinite { get; init; } = true;

    /// <summary>Whether to skip keys that JSON cannot represent.</summary>
    public bool SkipsKeys { get; init; }

    public bool ChecksCycles { get; init; } = true;

    public bool SortsKeys { get; init; }

    /// <summary>The indentation per level, or null for single-line output.</summary>
    public string? Indent { get; init; }

    public string ItemSeparator { get; init; } = ", ";

    public string KeySeparator { get; init; } = ": ";

    /// <summary>Returns the options in their snapshot representation.</summary>
    public Value[] ToValues() =>
        [
            AsciiOnly,
            AllowsNotFinite,
            SkipsKeys,
            ChecksCycles,
            SortsKeys,
            Indent is null ? Value.None : Indent,
            ItemSeparator,
            KeySeparator,
        ];

    public static JsonStyle Of(Value[] values) =>
        new()
        {
            AsciiOnly = values[0].Bits != 0,
            AllowsNotFinite = values[1].Bits != 0,
            SkipsKeys = values[2].Bits != 0,
            ChecksCycles = values[3].Bits != 0,
            SortsKeys = values[4].Bits != 0,
            Indent = values[5].String,
            ItemSeparator = values[6].String!,
            KeySeparator = values[7].String!,
        };
}
