using System.Collections.Immutable;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Runtime.Backtests;

/// <summary>Today's names and defaults of a host function, in which all requests are compared.</summary>
/// <param name="Names">Its qualified names, the current one first.</param>
/// <param name="Parameters">The names of each in the same order, and its default as in a stub or else empty.</param>
internal sealed record ServedFunction(
    ImmutableArray<string> Names,
    ImmutableArray<(ImmutableArray<string> Names, string Default)> Parameters
)
{
    /// <summary>Lists the functions that have a former name or a default. Others need no translation.</summary>
    public static ImmutableArray<ServedFunction> ListOf(HostFunctions host) =>
        [
            .. from function in host.Contracts
            let parameters = function.Contract.Parameters
            where
                function.Contract.FormerNames is not null
                || parameters.Values.Any(one => one.FormerNames is not null || one.Default is not null)
            select new ServedFunction(
                [function.Name, .. function.Contract.FormerNames ?? []],
                [.. parameters.Select(one => (HostRenames.NamesOf(one).ToImmutableArray(), one.Value.Default ?? ""))]
            ),
        ];

    public string CurrentNameOf(string parameter) =>
        Parameters.Where(one => one.Names.Contains(parameter)).Select(one => one.Names[0]).FirstOrDefault(parameter);
}
