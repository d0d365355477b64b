namespace Iridium.Vm.Values;

/// <summary>
/// Instructions that create lists, tuples, sets, dicts and functions from registers. Python calls the expressions for
/// the first four displays.
/// </summary>
internal static unsafe class Displays
{
    public static bool MakeList(ValueMachine machine, Op* op)
    {
        machine.Register(op->A) =
            op->E == 0
                ? new ListObject(machine.Meter, machine.Registers(op->B, op->D))
                : new ListObject(machine.Meter, ListObject.CapacityFor(machine.Register(op[op->E].B)));
        return true;
    }

    public static bool MakeTuple(ValueMachine machine, Op* op)
    {
        machine.Meter.Take(TupleObject.BytesFor(op->D));
        machine.Register(op->A) = op->D == 0 ? TupleObject.Empty : new TupleObject(machine.Registers(op->B, op->D));
        return true;
    }

    [Bounded("The items are registers, at most 255, and the set charges for adding them.")]
    public static bool MakeSet(ValueMachine machine, Op* op)
    {
        var set = new SetObject(machine.Heap);
        set.Reserve(machine.Meter, op->D);
        foreach (Value item in machine.Registers(op->B, op->D))
        {
            if (!set.TryAdd(machine.Heap, item))
                return machine.CallPrelude(ReturnKind.Store, "make_set", machine.Registers(op->B, op->D).ToArray());
        }
        machine.Register(op->A) = set;
        return true;
    }

    [Bounded("The pairs are registers, at most 255, and the dict charges for adding them.")]
    public static bool MakeDict(ValueMachine machine, Op* op)
    {
        var dict = new DictObject(machine.Heap);
        ReadOnlySpan<Value> pairs = machine.Registers(op->B, 2 * op->D);
        if (pairs.IsEmpty || FastPaths.CacheOf(machine, op->E).Layout?.TryFill(machine.Meter, dict, pairs) == true)
            return Results.Finish(machine, ReturnKind.Store, dict);
        dict.Reserve(machine.Meter, op->D);
        for (int index = 0; index < pairs.Length; index += 2)
        {
            if (!dict.TrySet(machine.Heap, pairs[index], pairs[index + 1]))
                return machine.CallPrelude(ReturnKind.Store, "make_dict", pairs.ToArray());
        }
        if (FastPaths.CacheOf(machine, op->E) == InlineCache.Empty)
            machine.CacheFiller.NewCache(op, null).Layout = HashTable.Layout.OfDisplay(dict);
        return Results.Finish(machine, ReturnKind.Store, dict);
    }

    /// <summary>Creates a function that captures cells from the current frame.</summary>
    public static bool MakeFunction(ValueMachine machine, Op* op)
    {
        FunctionBody body = machine.Program.Functions[op->D];
        machine.Meter.Take(ValueMachine.FunctionBytes + 8 * body.Code.Captures.Length);
        CellObject[] cells = body.Code.Captures.IsEmpty ? [] : new CellObject[body.Code.Captures.Length];
        for (int index = 0; index < cells.Length; index++)
        {
            if (machine.Register((ushort)(body.Code.Captures[index] * Op.Bytes)).Ref is not CellObject cell)
                return machine.Throw(ErrorKind.SystemError, "a function captures a register that holds no cell");
            cells[index] = cell;
        }
        var function = new FunctionObject(body, cells);
        // Constant defaults were copied just now.
        if (function.Defaults.Count > 2)
            machine.Meter.Take(function.Defaults.Size);
        if (function.KeywordDefaults is { } constants)
        {
            machine.Meter.Take(constants.Size);
            machine.Meter.Work(2 * constants.Count);
        }
        if (op->B != Op.NoRegister && machine.Register(op->B).Ref is TupleObject defaults)
            function.Defaults = defaults;
        if (op->C != Op.NoRegister)
            function.KeywordDefaults = machine.Register(op->C).Ref as DictObject;
        machine.Register(op->A) = function;
        return true;
    }
}
