using System.Collections.Immutable;
using System.Text.Json.Nodes;

namespace Iridium.Node.Options;

/// <summary>A position in a configuration file.</summary>
internal readonly record struct FilePosition(string File, int Line, int Column)
{
    public override string ToString() => $"{File}, line {Line}, column {Column}";
}

/// <summary>A parsed HOCON value. The value of a field has the position of its key.</summary>
internal abstract record HoconValue(FilePosition Position)
{
    public sealed record Text(string Characters, FilePosition Position) : HoconValue(Position);

    public sealed record List(ImmutableArray<HoconValue> Items, FilePosition Position) : HoconValue(Position);

    /// <summary>A substitution: <c>${path}</c>, or the optional <c>${?path}</c>.</summary>
    /// <param name="Before">The key's previous value, which applies if an optional substitution is undefined.</param>
    public sealed record Reference(string Path, bool IsOptional, HoconValue? Before, FilePosition Position)
        : HoconValue(Position);

    /// <summary>A concatenation of strings, lists or objects.</summary>
    public sealed record Joined(ImmutableArray<HoconValue> Parts, FilePosition Position) : HoconValue(Position);

    /// <summary><c>key += item</c>.</summary>
    public sealed record Appended(HoconValue Item, FilePosition Position) : HoconValue(Position);

    public sealed record Object(ImmutableSortedDictionary<string, HoconValue> Fields, FilePosition Position)
        : HoconValue(Position)
    {
        public static Object Empty(FilePosition position) =>
            new(ImmutableSortedDictionary.Create<string, HoconValue>(StringComparer.Ordinal), position);

        /// <summary>Returns this object with one more assignment applied.</summary>
        public Object With(ReadOnlySpan<string> path, HoconValue value)
        {
            HoconValue? before = Fields.GetValueOrDefault(path[0]);
            HoconValue after =
                path.Length == 1 ? value.After(before)
                : before is Object inner ? inner.With(path[1..], value)
                : Empty(value.Position).With(path[1..], value).After(before);
            return this with { Fields = Fields.SetItem(path[0], after) };
        }

        /// <summary>Returns the value at a dotted path.</summary>
        public HoconValue? Find(string path)
        {
            if (Fields.TryGetValue(path, out HoconValue? value))
                return value;
            int dot = path.IndexOf('.');
            return dot > 0 && Fields.GetValueOrDefault(path[..dot]) is Object inner
                ? inner.Find(path[(dot + 1)..])
                : null;
        }
    }

    /// <summary>Merges this value with the key's previous value.</summary>
    public HoconValue After(HoconValue? before) =>
        (this, before) switch
        {
            (Appended more, null) => new List([more.Item], Position),
            (Appended more, _) => new Joined([before, new List([more.Item], Position)], Position),
            (Object later, Object earlier) => later.Fields.Aggregate(earlier, (merged, field) =>
                merged.With([field.Key], field.Value)
            ),
            (Object, Reference or Joined) => new Joined([before, this], Position),
            (Reference { IsOptional: true } maybe, not null) => maybe with { Before = before },
            _ => this,
        };

    /// <summary>Converts a resolved value to JSON, which is also valid HOCON.</summary>
    public JsonNode ToJson() =>
        this switch
        {
            Text text => JsonValue.Create(text.Characters),
            List list => new JsonArray([.. list.Items.Select(item => item.ToJson())]),
            Object fields => new JsonObject(
                fields.Fields.Select(field => KeyValuePair.Create<string, JsonNode?>(field.Key, field.Value.ToJson()))
            ),
            _ => throw new InvalidOperationException($"BUG: {this} was not resolved"),
        };
}
