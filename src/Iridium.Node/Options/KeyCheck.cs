using System.Collections.Immutable;
using Akka.Configuration.Hocon;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Options;

/// <summary>
/// Validates a configuration file against the reference configurations of Iridium and Akka.NET. An unknown key is
/// reported as a typo unless the file refers to it elsewhere, as it does for a custom dispatcher.
/// </summary>
internal sealed class KeyCheck(HoconObject reference)
{
    /// <summary>The Akka.NET sections whose keys are user-defined.</summary>
    private static readonly ImmutableHashSet<string> Open =
    [
        "akka.actor.deployment",
        "akka.actor.serializers",
        "akka.actor.serialization-bindings",
        "akka.actor.serialization-identifiers",
        "akka.actor.serialization-settings",
        "akka.actor.router.type-mapping",
        "akka.cluster.role",
        "akka.coordinated-shutdown.phases",
        "akka.coordinated-shutdown.reason-overrides",
        "akka.remote.adapters",
    ];

    /// <param name="file">The file as it was parsed.</param>
    /// <param name="resolved">The file with its substitutions resolved.</param>
    /// <returns>The errors, ordered by position.</returns>
    public ImmutableArray<UserError> Check(HoconValue.Object file, HoconValue.Object resolved)
    {
        HashSet<string> named = [.. NamesIn(file)];
        return
        [
            .. Check(resolved, [reference], "", named)
                .OrderBy(error => error.Position.Line)
                .ThenBy(error => error.Position.Column)
                .Select(error => error.Error),
        ];
    }

    private static IEnumerable<string> NamesIn(HoconValue value) =>
        value switch
        {
            HoconValue.Text text => [text.Characters],
            HoconValue.Reference found => found.Before is { } before ? [found.Path, .. NamesIn(before)] : [found.Path],
            HoconValue.Object fields => fields.Fields.Values.SelectMany(NamesIn),
            HoconValue.List list => list.Items.SelectMany(NamesIn),
            HoconValue.Joined joined => joined.Parts.SelectMany(NamesIn),
            HoconValue.Appended appended => NamesIn(appended.Item),
            _ => [],
        };

    /// <summary>
    /// Returns the section that Akka.NET falls back on for the keys that another section lacks. The reference lists
    /// only the differences, so the keys of both are valid.
    /// </summary>
    private HoconObject[] FallbackOf(string path)
    {
        string? fallback =
            path == "akka.cluster.sharding.distributed-data" ? "akka.cluster.distributed-data"
            : path.EndsWith("dispatcher", StringComparison.Ordinal) ? "akka.actor.default-dispatcher"
            : null;
        return fallback is null
            ? []
            : [fallback.Split('.').Aggregate(reference, (section, key) => section.Items[key].GetObject())];
    }

    /// <param name="known">The section of the reference, and those that it falls back on.</param>
    private IEnumerable<(UserError Error, FilePosition Position)> Check(
        HoconValue.Object fields,
        HoconObject[] known,
        string parent,
        HashSet<string> named
    )
    {
        foreach ((string key, HoconValue value) in fields.Fields)
        {
            string path = parent.Length == 0 ? key : $"{parent}.{key}";
            Akka.Configuration.Hocon.HoconValue[] standards =
            [
                .. known.Where(section => section.Items.ContainsKey(key)).Select(section => section.Items[key]),
            ];
            if (standards is [var standard, ..])
            {
                if (value is HoconValue.Object inner && standard.IsObject())
                {
                    if (Open.Contains(path) || standard.GetObject().Items.Count == 0)
                        continue;
                    HoconObject[] sections =
                    [
                        .. standards.Where(one => one.IsObject()).Select(one => one.GetObject()),
                        .. FallbackOf(path),
                    ];
                    foreach ((UserError, FilePosition) error in Check(inner, sections, path, named))
                        yield return error;
                }
                else if (
                    ValueKind.Of(standard, isOurs: path.StartsWith("iridium", StringComparison.Ordinal)) is { } kind
                    && !kind.Accepts(value)
                )
                {
                    yield return (InvalidKind(path, kind, value), value.Position);
                }
            }
            else if (!named.Any(name => name == path || name.StartsWith(path + '.', StringComparison.Ordinal)))
            {
                yield return (Misspelled(path, key, known, value.Position), value.Position);
            }
        }
    }

    private UserError Misspelled(string path, string key, HoconObject[] known, FilePosition position)
    {
        string parent = path[..^key.Length];
        string? near =
            key.Length <= 100 ? Spelling.Nearest(key, known.SelectMany(section => section.Items.Keys)) : null;
        string? suggestion = near is not null ? parent + near : Elsewhere(key, reference, "").FirstOrDefault();
        string all = path.StartsWith("akka.", StringComparison.Ordinal)
            ? "Akka.NET's documentation lists the akka keys"
            : "hocon/iridium.conf has every key";
        return new(
            $"`{path}` is not a key",
            $"{position}",
            suggestion is null ? all : $"did you mean {suggestion}? {all}"
        );
    }

    /// <summary>Returns the reference's paths that end in this key, in case it was put in the wrong section.</summary>
    private static IEnumerable<string> Elsewhere(string key, HoconObject known, string parent) =>
        known
            .Items.OrderByDescending(item => item.Key, StringComparer.Ordinal)
            .SelectMany(item =>
                item.Value.IsObject() ? Elsewhere(key, item.Value.GetObject(), $"{parent}{item.Key}.")
                : item.Key == key ? [parent + key]
                : []
            );

    private static UserError InvalidKind(string path, ValueKind kind, HoconValue value) =>
        new(
            $"`{path}` is {ValueKind.Shown(value)}, but must be {kind.Name}",
            $"{value.Position}",
            $"the default is {kind.Standard}"
        );
}
