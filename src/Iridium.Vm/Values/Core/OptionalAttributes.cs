namespace Iridium.Vm.Values;

/// <summary>
/// Attributes of built-in objects that few programs want. They are functions of a module in Python, which an image holds only
/// if its program names them; the prelude would be in every image.
/// </summary>
internal static class OptionalAttributes
{
    public const string Module = "_attributes";

    /// <summary>Who calls <c>dir()</c> gets these: it lists them, and what it lists can be read.</summary>
    public static readonly string[] OfAllObjects = ["__getstate__", "__reduce__", "__reduce_ex__", "__sizeof__"];

    /// <summary>The function of that module that gets the object, or null.</summary>
    public static string? GetterOf(string attribute) => attribute switch
    {
        "__reduce__" => "reduce",
        "__reduce_ex__" => "reduce_ex",
        "__getstate__" => "getstate",
        "__sizeof__" => "sizeof",
        "__dict__" => "module_variables",
        "tb_frame" or "gi_frame" or "cr_frame" or "ag_frame" => attribute,
        _ => null,
    };
}
