using Iridium.Palladium.Exchange;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Debugging;

/// <summary>
/// Finds the first part in which two serialized values differ, and formats it as <c>result['lines'][3]: 10 -> 12</c>.
/// </summary>
/// <param name="machine">Any Python machine. The data does not become part of it.</param>
internal sealed class DataDifference(ValueMachine machine)
{
    /// <summary>The characters that are shown of a long string, and how many of them precede the difference.</summary>
    private const int Excerpt = 50,
        Lead = 20;

    /// <param name="name">The start of the path.</param>
    public string Of(string name, ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after) =>
        Describe(name, CallPreview.Read(before), CallPreview.Read(after));

    /// <inheritdoc cref="Of(string, ReadOnlyMemory{byte}, ReadOnlyMemory{byte})"/>
    public string Of(string name, string before, string after) => Describe(name, before, after);

    /// <summary>
    /// Compares the arguments of a call, which are a tuple of values, or a pair of positional and named ones.
    /// </summary>
    public string OfArguments(ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after) =>
        (CallPreview.Read(before), CallPreview.Read(after)) switch
        {
            (
                { Ref: TupleObject { Items: [{ Ref: TupleObject }, { Ref: DictObject }] } was },
                { Ref: TupleObject { Count: 2 } now }
            ) => Find("args", was[0], now[0]) ?? Describe("kwargs", was[1], now[1]),
            var (was, now) => Describe("args", was, now),
        };

    private string Describe(string name, Value was, Value now) =>
        !was.IsBound || !now.IsBound
            ? $"{name} differs, and is too large to show"
            // The host reads an object without its class.
            : Find(name, was, now) ?? $"{name} has the same values, in objects of another class";

    /// <returns>Null if the values are equal.</returns>
    private string? Find(string path, Value was, Value now) =>
        (was.Ref, now.Ref) switch
        {
            (string left, string right) => InText(path, left, right),
            (ListObject left, ListObject right) => InItems(path, left.Items, right.Items),
            (TupleObject left, TupleObject right) => InItems(path, left.Items, right.Items),
            (HashTable left, HashTable right) when left.Class == right.Class => InEntries(path, left, right),
            _ => KeyOf(was) == KeyOf(now) ? null : Change(path, was, now),
        };

    private string? InText(string path, string was, string now)
    {
        if (was == now)
            return null;
        if (Math.Max(was.Length, now.Length) <= Excerpt)
            return Change(path, was, now);
        int start = Math.Max(0, was.AsSpan().CommonPrefixLength(now) - Lead);
        if (start > 0 && char.IsLowSurrogate(was[start]))
            start--;
        int index = was[..start].EnumerateRunes().Count();
        return $"{path}[{index}:]: {Cut(was)} -> {Cut(now)}";

        string Cut(string text) =>
            text.Length <= start + Excerpt ? Preview(text[start..]) : $"{Preview(text.Substring(start, Excerpt))}...";
    }

    private string? InItems(string path, ReadOnlySpan<Value> was, ReadOnlySpan<Value> now)
    {
        for (int index = 0; index < Math.Max(was.Length, now.Length); index++)
        {
            if (
                Find("", index < was.Length ? was[index] : default, index < now.Length ? now[index] : default) is
                { } found
            )
                return $"{path}[{index}]{found}";
        }
        return null;
    }

    /// <remarks>A table that was just read has no deleted entries.</remarks>
    private string? InEntries(string path, HashTable was, HashTable now)
    {
        Dictionary<string, int> unmatched = [];
        for (int index = 0; index < now.End; index++)
            unmatched[KeyOf(now.KeyAt(index))] = index;
        int moved = -1;
        for (int index = 0; index < was.End; index++)
        {
            int other = unmatched.Remove(KeyOf(was.KeyAt(index)), out int place) ? place : -1;
            if (Find("", ItemOf(was, index), other < 0 ? default : ItemOf(now, other)) is { } found)
                return path + StepOf(was, index) + found;
            if (other != index && moved < 0)
                moved = index;
        }
        if (unmatched.Count > 0 && unmatched.Values.Min() is var added)
            return Change(path + StepOf(now, added), default, ItemOf(now, added));
        return moved < 0 || moved >= now.End
            ? null
            : Change($"{path} has another order, at position {moved}", was.KeyAt(moved), now.KeyAt(moved));

        static Value ItemOf(HashTable table, int index) =>
            table is DictObject dict ? dict.ItemAt(index) : table.KeyAt(index);
    }

    private string StepOf(HashTable table, int index) => table is DictObject ? $"[{Preview(table.KeyAt(index))}]" : "";

    private static string KeyOf(Value value) => Convert.ToBase64String(DataWriter.TryToBytes(value) ?? []);

    private string Change(string path, Value was, Value now) => $"{path}: {Preview(was)} -> {Preview(now)}";

    private string Preview(Value value) => value.IsBound ? ValuePreview.Of(machine, value) : "(missing)";
}
