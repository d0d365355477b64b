using System.Text.Json;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Gives an event's JSON the dates and decimals of a contract, where no .NET type can read it: another release has
/// written it, or it is older than its declaration. What does not fit stays plain, for <see cref="EventFit"/> to judge.
/// </summary>
internal sealed class EventJson(FunctionContract contract, Heap heap)
{
    private readonly ValueReader _reader = ValueReader.For(Naming.Default);

    /// <summary>The first declared name that was written in another convention, as <c>dueDate</c> is.</summary>
    public (string Given, string Meant)? Misnamed { get; private set; }

    public Value Read(JsonElement json, string? type)
    {
        type = ContractTypes.WithoutNone(type ?? "");
        if (json.ValueKind == JsonValueKind.Object && contract.Records?.GetValueOrDefault(type) is { } fields)
            return ReadRecord(json, fields);
        switch (json.ValueKind, ContractTypes.Parse(type))
        {
            case (JsonValueKind.Object, ("dict", [var key, var item])):
                var dict = new DictObject(heap, Classes.Record);
                foreach (JsonProperty entry in json.EnumerateObject())
                    dict.TrySet(heap, ReadKey(entry.Name, key), Read(entry.Value, item));
                return dict;
            case (JsonValueKind.Array, (("list" or "set" or "tuple") and var kind, [_, ..] types)):
                return EventFit.Collect(
                    heap,
                    kind,
                    [
                        .. json.EnumerateArray()
                            .Select((one, index) => Read(one, types[Math.Min(index, types.Count - 1)])),
                    ]
                );
            default:
                return _reader.Read(heap, ReadScalar(json, type) ?? json);
        }
    }

    private static object? ReadScalar(JsonElement json, string type)
    {
        return type switch
        {
            "Decimal" => As<decimal>(),
            "float" => As<double>(),
            "bytes" => As<byte[]>(),
            "date" => As<DateOnly>(),
            "time" => As<TimeOnly>(),
            "timedelta" => As<TimeSpan>(),
            "datetime" => As<DateTimeOffset>() ?? As<DateTime>(),
            _ => null,
        };

        object? As<T>() => JsonDataConverter.Default.Convert(json, typeof(T), out _);
    }

    private Value ReadKey(string key, string type)
    {
        bool isNumber = decimal.TryParse(key, System.Globalization.CultureInfo.InvariantCulture, out decimal number);
        object typed = isNumber && type is "int" or "float" or "Decimal" ? number : key;
        return Read(JsonSerializer.SerializeToElement(typed), type);
    }

    private DictObject ReadRecord(JsonElement json, Dictionary<string, ContractMember> fields)
    {
        var record = new DictObject(heap, Classes.Record);
        foreach (JsonProperty given in json.EnumerateObject())
        {
            string? name = Find(given.Name);
            if (
                name is null
                && Find(JsonNamingPolicy.SnakeCaseLower.ConvertName(given.Name.Replace('-', '_'))) is { } meant
            )
                Misnamed ??= (given.Name, meant);
            // A second spelling must not replace the field.
            if (name is null || (name != given.Name && json.TryGetProperty(name, out _)))
                record.Set(heap, given.Name, Read(given.Value, type: null));
            else
                record.Set(heap, name, Read(given.Value, fields[name].Type));
        }
        return record;

        string? Find(string name) =>
            fields.FirstOrDefault(one => HostRenames.NamesOf(one).Contains(name, StringComparer.OrdinalIgnoreCase)).Key;
    }
}
