using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>What a host sees of an instance, whether it copies the program's object or reads its serialized form: the public attributes.</summary>
internal static class PublicForm
{
    /// <summary>More digits take quadratic time to write and to read again.</summary>
    public const int MaxNumberBytes = 2000;

    public static bool IsPublic(string attribute) => !attribute.StartsWith('_');

    /// <summary>Returns a <c>Fraction</c> as <c>str</c> does, because neither JSON nor .NET has an exact number for it.</summary>
    /// <returns>Null for any other object, and for too many digits.</returns>
    public static string? FractionText(string className, Func<string, Value> attribute) =>
        className == "Fraction" && DigitsOf(attribute("_numerator")) is { } numerator && DigitsOf(attribute("_denominator")) is { } denominator
            ? denominator == "1" ? numerator : $"{numerator}/{denominator}" : null;

    /// <summary>The error for an object whose state is all private. An empty object in its place would lose the data silently.</summary>
    public static InvalidCastException Opaque(string className) =>
        new($"A {WaitingTasks.Shorten(className)} has only private attributes, so it cannot be copied out of the program: convert it first, such as with list() or str().");

    private static string? DigitsOf(Value number) => number.IsInteger ? number.Bits.ToString(CultureInfo.InvariantCulture)
        : number.Ref is BigIntegerObject { Size: <= MaxNumberBytes } big ? big.Number.ToString(CultureInfo.InvariantCulture) : null;
}
