using System.Text.Json;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Linkage;
using Functions = System.Collections.Generic.Dictionary<string, Iridium.Palladium.Exchange.FunctionContract?>;

namespace Iridium.Actors.Features.Contracts;

/// <summary>The file in which an application states what it offers its programs.</summary>
/// <remarks>A reader ignores the sections that it does not know, so adding one needs no new format.</remarks>
internal sealed class HostContract
{
    /// <summary>Readers reject any other format, so change this only for an incompatible change.</summary>
    private const int CurrentFormat = 1;

    private static readonly JsonSerializerOptions Indented = new(FunctionContract.Json)
    {
        WriteIndented = true,
        NewLine = "\n",
    };

    public required int Format { get; init; }

    public required Functions Functions { get; init; }

    /// <summary>The declared events, by their types.</summary>
    public Functions? Events { get; init; }

    /// <summary>What is supplied for some tenants. The file says nothing about that of the others.</summary>
    public Dictionary<string, Functions?>? Tenants { get; init; }

    /// <param name="tenants">All functions of some tenants, including those that every tenant has.</param>
    public static HostContract Of(HostFunctions host, params List<(string Name, HostFunctions Host)> tenants)
    {
        var supplied =
            from tenant in tenants
            let own = tenant.Host.Contracts.Where(function => host.Function(function.Name) is null)
            select (tenant.Name, FunctionContract.InOrder(own));
        return new HostContract
        {
            Format = CurrentFormat,
            Functions = FunctionContract.InOrder(host.Contracts)!,
            Events = host.EventSignatures is []
                ? null
                : FunctionContract.InOrder(
                    host.EventSignatures.Select(one => (one.Type, host.ContractOfEvent(one.Type)))
                ),
            Tenants = tenants.Count == 0 ? null : FunctionContract.InOrder(supplied)!,
        };
    }

    /// <exception cref="ArgumentException">The text is not a contract that this release can read.</exception>
    public static HostContract Parse(string contract)
    {
        string problem = "has a format that this release of Iridium does not know";
        try
        {
            if (JsonSerializer.Deserialize<HostContract>(contract, Indented) is { Format: CurrentFormat } known)
                return known;
        }
        catch (JsonException invalid)
        {
            problem = $"is invalid at {Palladium.Errors.Excerpt.Of(invalid.Path ?? "$")}";
        }
        throw new ArgumentException(
            $"The contract {problem}. Use the file that the application writes with WriteHostContractAsync().",
            nameof(contract)
        );
    }

    /// <param name="function">A current or former name, or that of an event.</param>
    public FunctionContract? Find(string tenant, string function) =>
        HostSignatures.IsEvent(function)
            ? Events?.GetValueOrDefault(function[HostSignatures.EventPrefix.Length..])
            : Find(Functions, function) ?? Find(Tenants?.GetValueOrDefault(tenant) ?? [], function);

    public string ToJson() => $"{JsonSerializer.Serialize(this, Indented)}\n";

    private static FunctionContract? Find(Functions functions, string name) =>
        functions.GetValueOrDefault(name)
        ?? functions.Values.FirstOrDefault(one => one?.FormerNames?.Contains(name) == true);
}
