using System.Runtime.CompilerServices;
using Iridium.Palladium.Linkage;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>The former names in the contracts that a version was compiled against.</summary>
/// <remarks>They come from the image and not from today's host, so every replay finds the same.</remarks>
internal sealed class HostRenames
{
    private static readonly ConditionalWeakTable<ProgramCode, HostRenames> Known = [];

    private readonly Dictionary<string, (string Name, FunctionContract Contract)> _functions = [];

    /// <summary>For each name of a renamed field: its names, and its record's names and number of fields.</summary>
    private readonly ILookup<string, (string[] OfField, HashSet<string> OfRecord, int Count)> _fields;

    private HostRenames(ProgramCode program)
    {
        foreach ((string name, string signature) in HostSignatures.Of(program))
            if (
                signature.Contains("\"formerNames\"", StringComparison.Ordinal)
                && FunctionContract.Parse(signature) is { } contract
            )
                // The version's own functions come first, so they win over old code's stub of a former name.
                foreach (string one in (contract.FormerNames ?? []).Append(name).OfType<string>())
                    _functions.TryAdd(one, (name, contract));
        _fields = (
            from contract in _functions.Values.Select(one => one.Contract).Distinct()
            where contract.HasRenamedFields
            from record in contract.Records?.Values.OfType<Dictionary<string, ContractMember>>() ?? []
            let all = record.SelectMany(NamesOf).ToHashSet()
            from names in record.Select(NamesOf)
            where names.Length > 1
            from name in names
            select (name, Names: (names, all, record.Count))
        ).ToLookup(one => one.name, one => one.Names);
    }

    public static HostRenames Of(ProgramCode program) => Known.GetValue(program.Base, static one => new(one));

    /// <summary>
    /// Returns the key under which a record has a renamed field, or null. A record does not know its type, so it must
    /// have only fields of the type with that field, or all of them beside those of a later release.
    /// Any other record with a <c>title</c> would gain a <c>subject</c>.
    /// </summary>
    public string? FindField(Meter meter, DictObject record, string name)
    {
        foreach ((string[] ofField, HashSet<string> ofRecord, int count) in _fields[name])
        {
            meter.Work(10 * ofRecord.Count);
            string[] keys = [.. ofRecord.Where(key => record.Find(key) >= 0)];
            bool isOfType = keys.Length == record.Count || keys.Length == count;
            if (isOfType && !keys.Contains(name) && Array.Find(keys, ofField.Contains) is { } found)
                return found;
        }
        return null;
    }

    public string FunctionOf(string name) => _functions.GetValueOrDefault(name).Name ?? name;

    /// <summary>Returns an awaited call's arguments in a form that is equal for all names of their keywords.</summary>
    /// <returns>Null if they can be compared as they are.</returns>
    public byte[]? Normalize(string function, Value arguments)
    {
        if (
            _functions.GetValueOrDefault(function).Contract?.Parameters is not { } parameters
            || arguments.Ref is not TupleObject { Count: 2 } given
            || given[1].Ref is not DictObject { Count: > 0 } named
        )
            return null;
        List<Value> all = [given[0]];
        foreach (int index in named.Indexes)
        {
            string key = named.KeyAt(index).String ?? "";
            all.Add(parameters.FirstOrDefault(one => NamesOf(one).Contains(key)).Key ?? key);
            all.Add(named.ItemAt(index));
        }
        return DataWriter.TryToBytes(new TupleObject(all.ToArray()));
    }

    public static string[] NamesOf(KeyValuePair<string, ContractMember> member) =>
        [member.Key, .. member.Value.FormerNames?.OfType<string>() ?? []];
}
