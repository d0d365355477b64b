namespace Iridium.Palladium.Code;

/// <summary>What a host's stub says about a value. Null stands for a value of which nothing is known.</summary>
/// <param name="name">How a message refers to the value.</param>
internal sealed class DeclaredType(string name)
{
    public static readonly DeclaredType Decimal = new("Decimal"),
        Float = new("float"),
        Integer = new("int");

    public string Name => name;

    /// <summary>The fields of a record.</summary>
    public Dictionary<string, DeclaredType?>? Fields { get; init; }

    /// <summary>The items of a list, or the values of a dict.</summary>
    public DeclaredType? Item { get; init; }

    /// <summary>Whether a loop gets its keys, instead of its <see cref="Item"/>.</summary>
    public bool IsDict { get; init; }

    /// <summary>The strings that it can be, such as the members of an enum.</summary>
    public HashSet<string>? Choices { get; init; }

    /// <summary>Whether it can have more fields or choices than are declared.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Whether it is an event or a part of one, in which a wrong field is an error.</summary>
    public bool IsOfEvent { get; init; }

    /// <summary>Returns a type that allows whatever one of several allows.</summary>
    /// <param name="depth">How many levels of fields are merged. A record can contain itself.</param>
    public static DeclaredType? Union(IEnumerable<DeclaredType?> types, Errors.SourceText source, int depth = 3)
    {
        DeclaredType?[] distinct = [.. types.Distinct()];
        if (distinct is [var only])
            return only;
        DeclaredType[] known = [.. distinct.OfType<DeclaredType>()];
        if (known.Length == 0 || known.Length < distinct.Length || depth == 0)
            return null;
        source.Spend(known.Sum(type => type.Fields?.Count ?? type.Choices?.Count ?? 0) / 4);
        string name = Errors.Excerpt.Of(string.Join(" or ", known.Select(type => type.Name).Distinct()), 100);
        bool isOpen = known.Any(type => type.IsOpen);
        if (known.All(type => type.Choices is not null))
            return new(name) { Choices = [.. known.SelectMany(type => type.Choices!)], IsOpen = isOpen };
        if (known.Any(type => type.Fields is null))
            return null;
        Dictionary<string, DeclaredType?> fields = known
            .SelectMany(type => type.Fields!)
            .GroupBy(one => one.Key, one => one.Value)
            .ToDictionary(same => same.Key, same => Union(same, source, depth - 1));
        return new(name)
        {
            Fields = fields,
            IsOpen = isOpen,
            IsOfEvent = known.All(type => type.IsOfEvent),
        };
    }
}
