using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Iridium.Palladium.Exchange;

/// <summary>What the serializer does not know of a record's fields: former names, and how to set them all.</summary>
internal static class RecordFields
{
    /// <summary>The attributes of a positional record's field are on its constructor's parameter.</summary>
    public static ParameterInfo? ParameterOf(JsonPropertyInfo field)
    {
        if (field.AssociatedParameter?.AttributeProvider is ParameterInfo used)
            return used;
        // The serializer ignores the constructor of a struct, which still says what a record struct requires.
        string? name = (field.AttributeProvider as MemberInfo)?.Name;
        return field.DeclaringType.IsValueType && field.DeclaringType.GetConstructors() is [var only]
            ? Array.Find(only.GetParameters(), one => string.Equals(one.Name, name, StringComparison.OrdinalIgnoreCase))
            : null;
    }

    public static IEnumerable<string> FormerNamesOf(JsonPropertyInfo field) =>
        FormerNameAttribute
            .Of(field.AttributeProvider)
            .Concat(FormerNameAttribute.Of(ParameterOf(field)))
            .Select(name => field.Options.PropertyNamingPolicy?.ConvertName(name) ?? name)
            .Except([field.Name]);

    /// <summary>
    /// Returns how to set a field that is stored, even without a public setter. A record that a program passes back
    /// would otherwise lose it.
    /// </summary>
    /// <returns>Null if the field is computed or ignored.</returns>
    public static Action<object, object?>? SetterOf(JsonPropertyInfo field)
    {
        if (field is not { Set: null, Get: not null, AttributeProvider: MemberInfo member })
            return field.Set;
        if (member is PropertyInfo { CanWrite: true } property)
            return property.SetValue;
        const BindingFlags hidden = BindingFlags.Instance | BindingFlags.NonPublic;
        FieldInfo? storage =
            member as FieldInfo ?? member.DeclaringType!.GetField($"<{member.Name}>k__BackingField", hidden);
        return storage is null ? null : storage.SetValue;
    }

    /// <summary>Returns whether a type, or any type inside it, has a field with a former name.</summary>
    public static bool HasFormerNames(Type type, JsonSerializerOptions options, HashSet<Type> seen)
    {
        JsonTypeInfo info = options.GetTypeInfo(type);
        JsonPropertyInfo[] fields = [.. info.Properties.Where(field => field.Set is not null || field.Get is not null)];
        IEnumerable<Type> inner = fields
            .Select(field => field.PropertyType)
            .Concat(info.ElementType is { } element ? [element] : type.GenericTypeArguments);
        return fields.SelectMany(FormerNamesOf).Any()
            || inner.Any(one => seen.Add(one) && HasFormerNames(one, options, seen));
    }

    /// <summary>Gives the fields in a value their current names.</summary>
    public static void Rename(JsonNode? value, JsonTypeInfo info)
    {
        if (value is JsonArray items)
        {
            foreach ((int index, JsonNode? item) in items.Index())
                Visit(item, info.ElementType ?? info.Type.GenericTypeArguments.ElementAtOrDefault(index));
        }
        if (value is not JsonObject entries)
            return;
        foreach (KeyValuePair<string, JsonNode?> entry in entries)
            Visit(entry.Value, info.ElementType);
        foreach (JsonPropertyInfo field in info.Properties)
        {
            foreach (string former in FormerNamesOf(field))
                if (entries.TryGetPropertyValue(former, out JsonNode? given) && entries.Remove(former))
                    entries[field.Name] = given;
            Visit(entries[field.Name], field.PropertyType);
        }

        void Visit(JsonNode? inner, Type? type)
        {
            if (inner is JsonArray or JsonObject && type is not null)
                Rename(inner, info.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type));
        }
    }
}
