namespace Iridium.Vm.Values;

/// <summary>
/// Rarely used attributes of built-in objects. They are implemented in a Python module that is included only if the
/// program mentions them, unlike the prelude, which is in every image.
/// </summary>
internal static class OptionalAttributes
{
    public const string Module = "_attributes";

    /// <summary>
    /// Included for programs that call <c>dir()</c>, because everything that it lists must be readable.
    /// </summary>
    public static readonly string[] OfAllObjects = ["__getstate__", "__reduce__", "__reduce_ex__", "__sizeof__"];

    /// <summary>Returns the name of the function that implements an attribute, or null.</summary>
    public static string? GetterOf(string attribute) =>
        attribute switch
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
