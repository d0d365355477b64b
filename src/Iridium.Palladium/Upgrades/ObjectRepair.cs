using Iridium.Palladium.Errors;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Fits the objects of a merged heap to their new classes: it fills new dataclass fields, and rehashes dicts and sets.
/// </summary>
internal sealed class ObjectRepair(PythonMachine machine, UpgradeRunner runner)
{
    /// <summary>What is wrong with the keys of each table, as of its latest rehashing.</summary>
    public Dictionary<HeapObject, string> InvalidTables { get; } = [];

    private ValueMachine Values => machine.Values;

    /// <summary>Lists the fields of a dataclass, without class and init-only variables.</summary>
    public static IEnumerable<(string Name, InstanceObject Field)> FieldsOf(ClassObject type, UpgradeRunner runner) =>
        from entry in runner.Named(type.FindUserMember("__dataclass_fields__").Ref as DictObject)
        where entry.Value.Ref is InstanceObject field && field.GetAttribute("_field_type").String == "_FIELD"
        select (entry.Name, (InstanceObject)entry.Value.Ref!);

    public static Value GetAttribute(HeapObject item, string name) =>
        item is InstanceObject instance ? instance.GetAttribute(name) : item.Attributes?.Get(name) ?? default;

    /// <param name="newFields">The names of the new fields of each class that has any.</param>
    public void FillNewFields(IEnumerable<HeapObject> objects, Dictionary<ClassObject, string[]> newFields)
    {
        if (newFields.Count == 0)
            return;
        var fields = newFields.ToDictionary(
            entry => entry.Key,
            entry => FieldsOf(entry.Key, runner).IntersectBy(entry.Value, one => one.Name).ToArray()
        );
        Heap heap = runner.Heap;
        foreach (HeapObject item in objects)
        {
            foreach ((string name, InstanceObject field) in fields.GetValueOrDefault(item.Class) ?? [])
            {
                runner.Charge(2 + name.Length / 16);
                if (GetAttribute(item, name).IsBound)
                    continue;
                Value value = field.GetAttribute("default");
                Value factory = field.GetAttribute("default_factory");
                if (!IsMissing(factory))
                    value = Call($"The default factory of {item.Class.Name}.{name}", factory);
                if (IsMissing(value))
                    continue;
                if (item is InstanceObject instance)
                    instance.SetAttribute(heap, name, value);
                else
                    (item.Attributes ??= new DictObject(heap)).Set(heap, name, value);
            }
        }

        static bool IsMissing(Value value) =>
            !value.IsBound || value.Ref is InstanceObject { Class.Name: "_MISSING_TYPE" };
    }

    /// <param name="runsUserCode">Whether a table's keys that have their own <c>__hash__</c> are rehashed too.</param>
    public void Rehash(IEnumerable<HeapObject> objects, Predicate<HashTable> runsUserCode)
    {
        HashTable[] tables = [.. objects.OfType<HashTable>().Where(HasObjectKeys)];
        foreach (SetObject set in tables.OfType<SetObject>())
            set.CacheHash(set.Seed, 0);
        foreach (HashTable table in tables)
        {
            bool mayRun = runsUserCode(table);
            InvalidTables.Remove(table);
            try
            {
                table.Rehash(index => HashOf(table.KeyAt(index), mayRun));
                if (mayRun && FindEqualKeys(table) is var (first, second))
                    InvalidTables[table] = $"has keys that have become equal: {Describe(first)} and {Describe(second)}";
            }
            catch (Exception failure) when (failure is UpgradeRejectedException or ProgramError)
            {
                // A migration might still repair or remove the key.
                table.Rehash(_ => null);
                string reason = failure is ProgramError error ? error.Raised.ToString() : failure.Message.TrimEnd('.');
                InvalidTables[table] = $"has a key that can no longer be hashed ({Excerpt.Of(reason)})";
                runner.Charge(1000 + reason.Length + ((failure as UpgradeRejectedException)?.Traceback.Length ?? 0));
            }
        }
    }

    private static bool HasObjectKeys(HashTable table)
    {
        for (int index = 0; index < table.End; index++)
            if (table.KeyAt(index).Ref is HeapObject)
                return true;
        return false;
    }

    private string Describe(Value key) => Structure.DescribeKey(Values, key);

    private long? HashOf(Value key, bool mayRun)
    {
        bool isPlain = PlainData.TryHash(Values.Heap, key, Values.Heap.Seed, out long hash);
        runner.Charge(1 + Values.Meter.TakeDebt());
        if (isPlain)
            return hash;
        Value function = Values.Library.BuiltIns["hash"];
        return mayRun ? Call($"Hashing a {Classes.Of(key).Name}", function, key).Bits : null;
    }

    private (Value, Value)? FindEqualKeys(HashTable table)
    {
        ILookup<int, Value> byHash = table.Indexes.ToLookup(table.StoredHashAt, table.KeyAt);
        foreach (IGrouping<int, Value> group in byHash.Where(group => group.Count() > 1))
        {
            Value[] keys = [.. group];
            for (int second = 1; second < keys.Length; second++)
            for (int first = 0; first < second; first++)
                if (AreEqual(keys[first], keys[second]))
                    return (keys[first], keys[second]);
        }
        return null;
    }

    private bool AreEqual(Value left, Value right)
    {
        bool isPlain = PlainData.TryEquals(Values.Heap, left, right, out bool equal);
        runner.Charge(1 + Values.Meter.TakeDebt());
        return isPlain
            ? equal
            : Call($"Comparing a {Classes.Of(left).Name}", Values.Prelude.Get("are_same_key"), left, right).Bits != 0;
    }

    private Value Call(string what, Value callee, params ReadOnlySpan<Value> arguments) =>
        runner.Call(machine, UpgradeStep.TopLevel, what, callee, arguments);
}
