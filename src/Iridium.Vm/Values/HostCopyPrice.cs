namespace Iridium.Vm.Values;

/// <summary>Charges for the copy that the host makes of the arguments of a host function. Shared parts are copied each time they occur.</summary>
internal static class HostCopyPrice
{
    private const int CallFuel = 100;
    private const int ValueFuel = 4;

    /// <summary>Deeper than any host copies. The host rejects such a value, so its copy ends where this walk does.</summary>
    private const int MaxDepth = 80;

    public static void Charge(Meter meter, Value request)
    {
        meter.Work(CallFuel);
        TryCharge(meter, request, 0);
    }

    private static bool TryCharge(Meter meter, Value value, int depth)
    {
        if (depth++ == MaxDepth) return false;
        long bytes = value.Ref is string text ? 2L * text.Length : (value.Ref as HeapObject)?.Size ?? 0;
        meter.Work(ValueFuel + bytes / (value.Ref is BigIntegerObject ? 1 : value.Ref is LibraryObject ? 2 : 8));
        switch (value.Ref)
        {
            case ListObject list: return TryChargeAll(meter, list.Items, depth);
            case TupleObject tuple: return TryChargeAll(meter, tuple.Items, depth);
            case InstanceObject instance:
                return TryCharge(meter, instance.Payload, depth) && TryChargeAll(meter, instance.Slots, depth - (instance.Shape.IsOpen ? 1 : 0));
            case LibraryObject item: return TryChargeAll(meter, item.CopiedItems(meter), depth);
            case HashTable table:
                for (int index = table.Start; index < table.End; index++)
                {
                    if (!table.IsAt(index)) continue;
                    if (!TryCharge(meter, table.KeyAt(index), depth)) return false;
                    if (table is DictObject dict && !TryCharge(meter, dict.ItemAt(index), depth)) return false;
                }
                return true;
            default: return true;
        }
    }

    private static bool TryChargeAll(Meter meter, ReadOnlySpan<Value> items, int depth)
    {
        foreach (Value item in items)
            if (!TryCharge(meter, item, depth)) return false;
        return true;
    }
}
