using System.Globalization;
using System.Numerics;
using Iridium.Palladium.Errors;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// What a host sees of an instance, whether it copies the program's object or reads its serialized form: the public
/// attributes.
/// </summary>
internal static class PublicForm
{
    /// <summary>More digits take quadratic time to write and to read again.</summary>
    public const int MaxNumberBytes = 2000;

    public static bool IsPublic(string attribute) => !attribute.StartsWith('_');

    /// <summary>
    /// Returns the name under which an instance leaves. A subclass of a library value that is written in Python leaves
    /// as that value.
    /// </summary>
    public static string NameOf(ClassObject type) =>
        (
            Array.Find(type.Mro, static one =>
                one is { Name: "UUID", Module: "uuid" } or { Name: "Fraction", Module: "fractions" }
            ) ?? type
        ).Name;

    /// <summary>
    /// Returns the string that stands for a <c>UUID</c> or a <c>Fraction</c>; null for any other instance.
    /// </summary>
    public static string? TextOf(InstanceObject instance) =>
        NameOf(instance.Class) is var name && name == "UUID"
            ? UuidText(instance.GetAttribute("int"))
            : FractionText(name, instance.GetAttribute);

    /// <summary>
    /// A receiver without the class <c>uuid.UUID</c>, such as C# or JSON, gets the usual string form.
    /// </summary>
    public static string? UuidText(Value number)
    {
        BigInteger bits = number.IsInteger ? number.Bits : (number.Ref as BigIntegerObject)?.Number ?? -1;
        return bits.Sign >= 0 && bits <= UInt128.MaxValue ? Guid.Parse($"{(UInt128)bits:x32}").ToString() : null;
    }

    /// <summary>
    /// Returns a <c>Fraction</c> as <c>str</c> does, because neither JSON nor .NET has an exact number for it.
    /// </summary>
    /// <returns>Null for any other object, and for too many digits.</returns>
    public static string? FractionText(string className, Func<string, Value> attribute) =>
        className == "Fraction"
        && (attribute("_numerator"), attribute("_denominator")) is var (numerator, denominator)
        && IsShort(numerator)
        && IsShort(denominator)
            ? denominator is { IsInteger: true, Bits: 1 }
                ? DigitsOf(numerator)
                : $"{DigitsOf(numerator)}/{DigitsOf(denominator)}"
            : null;

    /// <summary>
    /// The error for an object whose state is all private. An empty object in its place would lose the data silently.
    /// </summary>
    public static InvalidCastException Opaque(string className) =>
        new(
            $"A {Excerpt.Of(className)} has only private attributes, so it cannot be copied out of "
                + $"the program: convert it first, such as with list() or str()."
        );

    /// <summary>The error for a dict that would lose an item, or be ambiguous as JSON.</summary>
    public static InvalidCastException EqualKeys() =>
        new("Two keys of a dict, such as 1 and '1', would be the same outside the program: use keys of one type.");

    private static bool IsShort(Value number) =>
        number.IsInteger || number.Ref is BigIntegerObject { Size: <= MaxNumberBytes };

    private static string DigitsOf(Value number) =>
        ((number.Ref as BigIntegerObject)?.Number ?? number.Bits).ToString(CultureInfo.InvariantCulture);
}
