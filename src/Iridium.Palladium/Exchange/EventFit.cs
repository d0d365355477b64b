using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Linkage;
using Iridium.Vm.Values;
using Members = System.Collections.Generic.Dictionary<string, Iridium.Palladium.Exchange.ContractMember>;

namespace Iridium.Palladium.Exchange;

/// <summary>Gives an event's data the names that a version was compiled against, or finds how it differs.</summary>
/// <remarks>
/// The event can be older or newer than the version, so either can know a former name. Today's host has no part in it,
/// and so a replay decides the same. It accepts what <see cref="ContractComparison"/> accepts.
/// </remarks>
/// <param name="published">What <see cref="NamesOf"/> has kept of the publisher's contract.</param>
internal sealed partial class EventFit(
    ProgramCode program,
    FunctionContract expected,
    FunctionContract? published,
    Heap heap
)
{
    private static readonly ConditionalWeakTable<
        ProgramCode,
        ConcurrentDictionary<string, FunctionContract?>
    > Contracts = [];
    private static readonly ConditionalWeakTable<ProgramCode, HashSet<string>> Words = [];
    private static readonly ConditionalWeakTable<FunctionContract, string> Names = [];

    /// <summary>The first difference; null if the data fits.</summary>
    public Mismatch? Mismatch { get; private set; }

    /// <returns>Null if the event was not declared when the version was compiled.</returns>
    public static FunctionContract? ContractOf(ProgramCode program, string type) =>
        HostSignatures.Of(program).GetValueOrDefault(HostSignatures.EventPrefix + type) is { } signature
            ? Contracts.GetOrCreateValue(program.Base).GetOrAdd(type, _ => FunctionContract.Parse(signature))
            : null;

    /// <summary>
    /// Returns the signature that is stored with each event. It has only what the data does not show, which is former
    /// names and the other members of enums. It is empty if there are none.
    /// </summary>
    public static string NamesOf(FunctionContract declared) => Names.GetValue(declared, KeepNames);

    /// <param name="kind"><c>list</c>, <c>set</c> or <c>tuple</c>. Items that no set can hold make a list.</param>
    public static Value Collect(Heap heap, string kind, Value[] items)
    {
        if (kind == "tuple")
            return new TupleObject(items);
        if (kind == "set" && new SetObject(heap) is var set && Array.TrueForAll(items, item => set.TryAdd(heap, item)))
            return set;
        var list = new ListObject(heap.Meter, items.Length);
        foreach (Value item in items)
            list.Add(heap, item);
        return list;
    }

    /// <returns>The data for the handler, unless there is a <see cref="Mismatch"/>.</returns>
    public Value Apply(Value data)
    {
        if (data.IsNone && expected.Records?.GetValueOrDefault(expected.Result ?? "")?.Keys.Any(IsNamed) == true)
            return Reject("", $"must be {expected.Result}, not None");
        return Fit(data, expected.Result, published?.Result, "");
    }

    private static string KeepNames(FunctionContract declared)
    {
        if (!declared.HasRenamedFields && !declared.Text.Contains("Literal[", StringComparison.Ordinal))
            return "";
        var kept = new FunctionContract
        {
            Parameters = [],
            Result = declared.Result,
            Enums = declared.Enums,
            Records = declared.Records?.ToDictionary(one => one.Key, one => one.Value?.Where(IsKept).ToDictionary()),
        };
        return HostSignatures.EventStart + kept.Text;

        bool IsKept(KeyValuePair<string, ContractMember> field) =>
            field.Value.FormerNames is not null
            || declared.Records!.Keys.Append("Literal[").Any(field.Value.Type!.Contains);
    }

    /// <summary>The attributes of the event itself, such as <c>event.id</c>, are no fields of its data.</summary>
    [GeneratedRegex("""(?<=[.'"{])(?<!\bevent\.)\w+""")]
    private static partial Regex AttributeOrKey();

    private static HashSet<string> ReadWords(ProgramCode code) =>
        [
            .. from module in code.Modules
            where !module.IsLibrary
            from word in AttributeOrKey().Matches(module.Source ?? "")
            select word.Value,
        ];

    /// <summary>Returns whether the source has a field's name as an attribute or in a string.</summary>
    private bool IsNamed(string field) => Words.GetValue(program.Base, ReadWords).Contains(field);

    /// <param name="sent">The type that the publisher has in this place; null if it is unknown.</param>
    private Value Fit(Value value, string? type, string? sent, string path)
    {
        // `if not event.data.is_paid` would take None for False.
        if (value.IsNone && type is not null && ContractTypes.ExcludesNone(type))
            return Reject(path, $"must be {Excerpt.Of(type)}, not None");
        type = ContractTypes.WithoutNone(type ?? "Any");
        sent = ContractTypes.WithoutNone(sent ?? "");
        if (value.IsNone || type == "Any" || Mismatch is not null)
            return value;
        if (
            expected.Records?.GetValueOrDefault(type) is { } fields
            && ValueWriter.PlainOf(value).Ref is DictObject record
        )
        {
            DictObject fitted = FitRecord(record, fields, published?.Records?.GetValueOrDefault(sent) ?? [], path);
            return value.Ref is HostObject withMethods ? withMethods.With(fitted) : (Value)fitted;
        }
        (string kind, List<string> types) = ContractTypes.Parse(type);
        List<string> sentTypes = ContractTypes.Parse(sent).Arguments;
        string actual = value.Ref is DictObject ? "dict" : Classes.Of(value).Name;
        if (kind == "Literal" && value.String is { } member)
            return FitMember(member, type, sent, path);
        if (actual == "int" && (kind == "float" || (kind == "Literal" && !type.Contains('\''))))
            return value;
        if (kind != actual)
            return Reject(path, $"must be {Excerpt.Of(type)}, not {Excerpt.Of(actual)}");
        if (value.Ref is DictObject entries)
        {
            var dict = new DictObject(heap, Classes.Record);
            foreach (int index in entries.Indexes)
                dict.TrySet(
                    heap,
                    Inner(entries.KeyAt(index), 0, ".keys()"),
                    Inner(entries.ItemAt(index), 1, ".values()")
                );
            return dict;
        }
        if (!ValueWriter.TryGetItems(value, out ReadOnlySpan<Value> items))
            return value;
        if (kind == "tuple" && items.Length != types.Count)
            return Reject(path, $"must have {types.Count} items, not {items.Length}");
        return Collect(
            heap,
            kind,
            [.. items.ToArray().Select((item, index) => Inner(item, kind == "tuple" ? index : 0, $"[{index}]"))]
        );

        Value Inner(Value item, int argument, string step) =>
            Fit(item, types.ElementAtOrDefault(argument), sentTypes.ElementAtOrDefault(argument), path + step);
    }

    private DictObject FitRecord(DictObject record, Members fields, Members sent, string path)
    {
        var fitted = new DictObject(heap, Classes.Record);
        string? unknown = null;
        foreach (int index in record.Indexes)
        {
            string key = record.KeyAt(index).String ?? "";
            ContractMember source = sent.GetValueOrDefault(key);
            if ((fields.ContainsKey(key) ? key : FindRenamed([key, .. source.FormerNames ?? []])) is { } name)
            {
                fitted.Set(heap, name, Fit(record.ItemAt(index), fields[name].Type, source.Type, $"{path}.{name}"));
                continue;
            }
            unknown ??= key;
            fitted.TrySet(heap, record.KeyAt(index), record.ItemAt(index));
        }
        foreach ((string name, ContractMember field) in fields.Where(one => fitted.Find(one.Key) < 0))
        {
            // If all were needed, a new field would fail the older events of every script that is deployed again.
            bool isNeeded = HostRenames.NamesOf(new(name, field)).Any(IsNamed);
            // An unknown field can be this one under another name, and a default would then replace the real value.
            if (unknown is not null && (isNeeded || field.Default is null))
                Reject(path, $"lacks the field '{name}', and has the unknown field '{Excerpt.Of(unknown)}'");
            else if (unknown is null && field.Default is not (null or "..."))
                fitted.Set(
                    heap,
                    name,
                    new EventJson(expected, heap).Read(JsonElement.Parse(field.Default), field.Type)
                );
            else if (isNeeded)
                Reject(path, $"lacks the field '{name}'");
        }
        return fitted;

        string? FindRenamed(string[] names) =>
            fields.FirstOrDefault(one => record.Find(one.Key) < 0 && HostRenames.NamesOf(one).Any(names.Contains)).Key;
    }

    private Value FitMember(string member, string type, string sent, string path)
    {
        List<string> known = ContractTypes.MembersOf(type);
        if ((known.Contains(member) ? member : Translate(member)) is { } name)
            return name;
        // An added member is delivered. If another is gone, this can be its new name.
        List<string> others = ContractTypes.MembersOf(sent);
        bool isAdded = others.Contains(member) && !known.Except(others).Except(others.Select(Translate)).Any();
        return isAdded ? member : Reject(path, $"must be {Excerpt.Of(type)}, not '{Excerpt.Of(member)}'");

        string? Translate(string given)
        {
            string[] names = published?.NamesOfMember(sent, given) ?? [given];
            return known.Find(one => expected.NamesOfMember(type, one).Any(names.Contains));
        }
    }

    private Value Reject(string path, string problem)
    {
        Mismatch ??= new Mismatch(path, problem);
        return Value.None;
    }
}
