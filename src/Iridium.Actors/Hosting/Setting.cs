using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;

namespace Iridium.Actors.Hosting;

/// <summary>
/// One property of <see cref="IridiumOptions"/> or its sections. The property's attribute says which values are valid.
/// </summary>
/// <param name="Path">The path in C#, such as <c>Vm.MaxHeapBytes</c>.</param>
/// <param name="Owner">The section that has the property.</param>
internal sealed record Setting(string Path, object Owner, PropertyInfo Property)
{
    /// <summary>The key in HOCON, such as <c>iridium.vm.max-heap-bytes</c>.</summary>
    public string Key =>
        $"iridium.{string.Join('.', Path.Split('.').Select(JsonNamingPolicy.KebabCaseLower.ConvertName))}";

    public object? Value => Property.GetValue(Owner);

    /// <summary>Whether HOCON may give the value with a unit, such as <c>64MiB</c>.</summary>
    public bool IsSize => Property.Name.Contains("Bytes", StringComparison.Ordinal);

    /// <summary>Describes the valid values, to follow "must be".</summary>
    public string Requirement =>
        Rule switch
        {
            RangeAttribute { Maximum: int.MaxValue or > (double)int.MaxValue } range when !IsSize =>
                $"a whole number of at least {range.Minimum}",
            RangeAttribute { Maximum: double } range => $"a number of bytes of at least {range.Minimum}",
            RangeAttribute range =>
                $"a {(IsSize ? "number of bytes" : "whole number")} from {range.Minimum} to {range.Maximum}",
            { ErrorMessage: { } message } => message,
            _ => Property.PropertyType.IsEnum
                ? string.Join(" or ", Enum.GetNames(Property.PropertyType)).ToLowerInvariant()
            : Property.PropertyType == typeof(bool) ? "on or off"
            : Property.PropertyType == typeof(string) ? "a string"
            : "set",
        };

    /// <summary>Returns what an error message may show of an invalid value.</summary>
    public object Show(object? value) => Rule is SecretKeysAttribute or ProxyAttribute ? "not valid" : value ?? "null";

    private ValidationAttribute? Rule => Property.GetCustomAttribute<ValidationAttribute>();

    /// <summary>Lists all settings. A section that is null is listed as one setting.</summary>
    public static IEnumerable<Setting> All(object section, string prefix = "") =>
        section
            .GetType()
            .GetProperties()
            .Where(property => property.CanWrite)
            .SelectMany(property =>
                property.PropertyType.IsClass && property.GetValue(section) is { } inner and not string
                    ? All(inner, $"{prefix}{property.Name}.")
                    : [new Setting(prefix + property.Name, section, property)]
            );

    public bool IsValid(object? value) =>
        value is null
            ? new NullabilityInfoContext().Create(Property).WriteState == NullabilityState.Nullable
            : Rule?.IsValid(value) ?? true;
}
