using System.Reflection;
using System.Text.Json;

namespace Iridium.Actors.Store.Sql;

/// <summary>Fills a record from the columns that have its members' names in snake case.</summary>
/// <remarks>
/// Each parameter of its constructor needs a column, whereas a property without one keeps its default. So does a member
/// whose type no column can hold, which the caller then sets. This uses reflection, so the queries of commits and
/// events map their rows by hand.
/// </remarks>
internal static class RowMapper<T>
{
    private static readonly ConstructorInfo Constructor = typeof(T).GetConstructors().Single();

    private static readonly (string Column, Type Type)[] Parameters =
    [
        .. Constructor.GetParameters().Select(parameter => (ColumnOf(parameter.Name!), parameter.ParameterType)),
    ];

    private static readonly Dictionary<string, PropertyInfo> Properties = typeof(T)
        .GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        .Where(property => property.CanWrite && !Parameters.Any(one => one.Column == ColumnOf(property.Name)))
        .ToDictionary(property => ColumnOf(property.Name));

    public static T Read(SqlRow row)
    {
        object record = Constructor.Invoke(Array.ConvertAll(Parameters, one => row.Value(one.Column, one.Type)));
        foreach ((string column, PropertyInfo property) in Properties)
        {
            if (row.Has(column) && row.Value(column, property.PropertyType) is { } value)
                property.SetValue(record, value);
        }
        return (T)record;
    }

    private static string ColumnOf(string member) => JsonNamingPolicy.SnakeCaseLower.ConvertName(member);
}
