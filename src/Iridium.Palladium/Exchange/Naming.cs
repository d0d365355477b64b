using System.Reflection;
using System.Text.Json;

namespace Iridium.Palladium.Exchange;

/// <summary>The default rules for naming .NET members in Python.</summary>
internal static class Naming
{
    public static JsonSerializerOptions Default => PythonJson.Default;

    /// <summary>Returns a method's name in Python: <c>ChargeCardAsync</c> is <c>charge_card</c>.</summary>
    public static string OfFunction(string method) => JsonNamingPolicy.SnakeCaseLower.ConvertName(WithoutAsync(method));

    /// <summary>
    /// Returns the names that a method may have had in Python. Each way of registering it derives a name differently,
    /// and <see cref="FormerNameAttribute"/> takes the one in C# too.
    /// </summary>
    public static string[] FormerNamesOf(MethodInfo method, string name, JsonNamingPolicy? naming) =>
        [
            .. FormerNameAttribute
                .Of(method)
                .SelectMany(one => (string[])[one, WithoutAsync(one), OfFunction(one), naming?.ConvertName(one) ?? one])
                .Except([name]),
        ];

    private static string WithoutAsync(string method) =>
        method is [_, .., 'A', 's', 'y', 'n', 'c'] ? method[..^5] : method;
}
