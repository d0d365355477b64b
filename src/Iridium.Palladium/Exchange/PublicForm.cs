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
        className == "Fraction" && (attribute("_numerator"), attribute("_denominator")) is var (numerator, denominator) && IsShort(numerator) && IsShort(denominator)
            ? denominator is { IsInteger: true, Bits: 1 } ? DigitsOf(numerator) : $"{DigitsOf(numerator)}/{DigitsOf(denominator)}" : null;

    /// <summary>The error for an object whose state is all private. An empty object in its place would lose the data silently.</summary>
    public static InvalidCastException Opaque(string className) =>
        new($"A {WaitingTasks.Shorten(className)} has only private attributes, so it cannot be copied out of the program: convert it first, such as with list() or str().");

    private static bool IsShort(Value number) => number.IsInteger || number.Ref is BigIntegerObject { Size: <= MaxNumberBytes };

    private static string DigitsOf(Value number) => ((number.Ref as BigIntegerObject)?.Number ?? number.Bits).ToString(CultureInfo.InvariantCulture);
}
