using System.Collections.Concurrent;
using System.Text.Json;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>A kind or a state is stored as the name of its enum's member, in snake case.</summary>
internal static class StoredName
{
    private static readonly ConcurrentDictionary<Enum, string> Known = [];

    public static string Of(Enum value) =>
        Known.GetOrAdd(value, static member => JsonNamingPolicy.SnakeCaseLower.ConvertName(member.ToString()));

    public static T Parse<T>(string name)
        where T : struct, Enum => Enum.Parse<T>(name.Replace("_", ""), ignoreCase: true);

    /// <summary>Returns the operand of <c>IN</c> as literals. No row matches an empty list.</summary>
    public static SqlText List<T>(params IEnumerable<T> values)
        where T : struct, Enum =>
        SqlText.Raw($"({string.Join(", ", values.Select(value => $"'{Of(value)}'").DefaultIfEmpty("NULL"))})");
}
