using System.Collections.Immutable;

namespace Iridium.Node.Options;

/// <summary>Resolves substitutions from other keys of the same file, or else from environment variables.</summary>
internal sealed class HoconResolver(HoconValue.Object root, Func<string, string?> variable)
{
    /// <summary>Nested substitutions can expand exponentially.</summary>
    private const int MaxValues = 100_000;

    /// <summary>Resolution is recursive, so a long chain of substitutions could overflow the stack.</summary>
    private const int MaxDepth = 100;

    private readonly HashSet<string> _active = [];
    private int _values;
    private int _depth;

    /// <exception cref="UserErrorException">A substitution is undefined or cyclic.</exception>
    public HoconValue.Object Resolve() => (HoconValue.Object)Resolve(root)!;

    /// <returns><see langword="null"/> for an undefined optional substitution.</returns>
    private HoconValue? Resolve(HoconValue value)
    {
        _values++;
        _depth++;
        if (_values > MaxValues || _depth > MaxDepth)
            throw Error("the substitutions in this file expand to too many values", value);
        HoconValue? resolved = value switch
        {
            HoconValue.Object fields => fields with
            {
                Fields = fields
                    .Fields.Select(field => KeyValuePair.Create(field.Key, Resolve(field.Value)))
                    .Where(field => field.Value is not null)
                    .ToImmutableSortedDictionary(field => field.Key, field => field.Value!, StringComparer.Ordinal),
            },
            HoconValue.List list => list with { Items = ResolveAll(list.Items) },
            HoconValue.Appended one => new HoconValue.List(ResolveAll([one.Item]), one.Position),
            HoconValue.Joined joined => Join(joined),
            HoconValue.Reference reference => Follow(reference),
            _ => value,
        };
        _depth--;
        return resolved;
    }

    private ImmutableArray<HoconValue> ResolveAll(ImmutableArray<HoconValue> values) =>
        [.. values.Select(Resolve).OfType<HoconValue>()];

    private HoconValue? Follow(HoconValue.Reference reference)
    {
        if (root.Find(reference.Path) is { } value)
        {
            if (!_active.Add(reference.Path))
                throw Error($"`{reference.Path}` refers to itself", reference);
            HoconValue? found = Resolve(value);
            _active.Remove(reference.Path);
            if (found is not null)
                return found with { Position = reference.Position };
        }
        if (variable(reference.Path) is { } text)
            return new HoconValue.Text(text, reference.Position);
        if (reference.Before is not null)
            return Resolve(reference.Before);
        return reference.IsOptional
            ? null
            : throw Error(
                $"`${{{reference.Path}}}` is neither an environment variable nor a key in this file",
                reference,
                $"set the variable, or write ${{?{reference.Path}}} to make it optional"
            );
    }

    private HoconValue? Join(HoconValue.Joined joined)
    {
        ImmutableArray<HoconValue> parts = ResolveAll(joined.Parts);
        if (parts.All(part => part is HoconValue.Text))
        {
            string text = string.Concat(parts.Cast<HoconValue.Text>().Select(part => part.Characters));
            return parts.IsEmpty ? null : new HoconValue.Text(text, joined.Position);
        }
        // White space between concatenated lists or objects is ignored.
        parts = parts.RemoveAll(part => part is HoconValue.Text text && string.IsNullOrWhiteSpace(text.Characters));
        if (parts.All(part => part is HoconValue.Object))
            return parts.Aggregate((before, part) => part.After(before));
        if (!parts.All(part => part is HoconValue.List))
            throw Error("strings, lists and objects cannot be concatenated", joined, "start a new line for each key");
        return new HoconValue.List([.. parts.Cast<HoconValue.List>().SelectMany(list => list.Items)], joined.Position);
    }

    private static UserErrorException Error(string what, HoconValue value, string next = "remove the substitution") =>
        new(what, $"{value.Position}", next);
}
