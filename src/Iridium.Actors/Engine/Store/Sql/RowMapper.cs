using System.Reflection;
using System.Text.Json;

namespace Iridium.Actors.Engine.Store.Sql;

/// <summary>Creates a record from the columns that have the names of its parameters in snake case.</summary>
/// <remarks>
/// A parameter without a column is an error. Properties are not set, because renaming one would silently leave it at
/// its default. This uses reflection, so the queries of commits, activations and events map their rows by hand.
/// </remarks>
internal static class RowMapper<T>
{
    private static readonly ConstructorInfo Constructor = typeof(T).GetConstructors().Single();

    private static readonly (string Column, Type Type)[] Parameters =
    [
        .. Constructor.GetParameters().Select(parameter => (ColumnOf(parameter.Name!), parameter.ParameterType)),
    ];

    public static T Read(SqlRow row) =>
        (T)Constructor.Invoke(Array.ConvertAll(Parameters, one => row.Value(one.Column, one.Type)));

    private static string ColumnOf(string member) => JsonNamingPolicy.SnakeCaseLower.ConvertName(member);
}
