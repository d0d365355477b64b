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

    /// <summary>Returns the members of an enum that have former names; nothing for any other type.</summary>
    public static IEnumerable<(string Name, string[] FormerNames, FieldInfo Source)> RenamedMembersOf(
        Type type,
        JsonSerializerOptions options
    ) =>
        from member in type.IsEnum ? type.GetFields(BindingFlags.Public | BindingFlags.Static) : []
        let former = FormerNameAttribute.Of(member).Except([member.Name]).ToArray()
        where former.Length > 0
        select (JsonSerializer.SerializeToElement(member.GetValue(null), type, options).ToString(), former, member);

    /// <summary>A reference type allows it unless it is annotated otherwise. JSON has a null of its own.</summary>
    public static bool AllowsNone(Type type, NullabilityInfo? nullability) =>
        type.IsValueType
            ? type == typeof(JsonElement) || Nullable.GetUnderlyingType(type) is not null
            : nullability?.WriteState != NullabilityState.NotNull;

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

    /// <summary>Returns whether a type, or any type inside it, has a member with a former name.</summary>
    public static bool HasFormerNames(Type type, JsonSerializerOptions options, HashSet<Type> seen)
    {
        JsonTypeInfo info = options.GetTypeInfo(type);
        JsonPropertyInfo[] fields = [.. info.Properties.Where(field => field.Set is not null || field.Get is not null)];
        IEnumerable<Type> inner = fields
            .Select(field => field.PropertyType)
            .Concat(info.ElementType is { } element ? [element, info.KeyType ?? element] : type.GenericTypeArguments);
        return fields.SelectMany(FormerNamesOf).Any()
            || RenamedMembersOf(type, options).Any()
            || inner.Any(one => seen.Add(one) && HasFormerNames(one, options, seen));
    }

    /// <summary>Gives the fields and the members of enums in a value their current names.</summary>
    /// <returns>The same value, unless it is such a member.</returns>
    public static JsonNode? Rename(JsonNode? value, Type type, JsonSerializerOptions options)
    {
        JsonTypeInfo info = options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        if (value is JsonValue && info.Type.IsEnum)
            return RenamedMembersOf(info.Type, options).FirstOrDefault(one => one.FormerNames.Contains($"{value}")).Name
                ?? value;
        if (value is JsonArray items)
        {
            for (int index = 0; index < items.Count; index++)
                if (
                    Replacement(
                        items[index],
                        info.ElementType ?? info.Type.GenericTypeArguments.ElementAtOrDefault(index)
                    ) is
                    { } item
                )
                    items[index] = item;
        }
        if (value is not JsonObject entries)
            return value;
        foreach ((string name, string[] formerNames, _) in RenamedMembersOf(info.KeyType ?? typeof(string), options))
            Move(formerNames, name);
        foreach (string key in entries.Select(entry => entry.Key).ToArray())
            Visit(key, info.ElementType);
        foreach (JsonPropertyInfo field in info.Properties)
        {
            Move(FormerNamesOf(field), field.Name);
            Visit(field.Name, field.PropertyType);
        }
        return value;

        void Move(IEnumerable<string> formerNames, string name)
        {
            foreach (string former in formerNames)
                if (entries.TryGetPropertyValue(former, out JsonNode? given) && entries.Remove(former))
                    entries[name] = given;
        }

        void Visit(string key, Type? ofItem)
        {
            if (Replacement(entries[key], ofItem) is { } item)
                entries[key] = item;
        }

        JsonNode? Replacement(JsonNode? inner, Type? ofItem) =>
            inner is not null && ofItem is not null && Rename(inner, ofItem, options) is var renamed && renamed != inner
                ? renamed
                : null;
    }
}
