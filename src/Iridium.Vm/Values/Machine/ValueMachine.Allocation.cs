namespace Iridium.Vm.Values;

/// <remarks>Instructions that create collections, strings and functions from registers.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>Sizes of objects that do not report their own, calibrated against the garbage collector.</summary>
    internal const long IteratorBytes = 72,
        FunctionBytes = 120;

    /// <summary>The maximum length of a string in UTF-16 code units.</summary>
    internal const int MaxStringLength = (1 << 30) - 64;

    internal static long StringBytes(long length) => 32 + 2 * length;

    private bool MakeList(Op* op)
    {
        Register(op->A) =
            op->E == 0
                ? new ListObject(Meter, Registers(op->B, op->D))
                : new ListObject(Meter, ListObject.CapacityFor(Register(op[op->E].B)));
        return true;
    }

    private bool MakeTuple(Op* op)
    {
        Meter.Take(TupleObject.BytesFor(op->D));
        Register(op->A) = op->D == 0 ? TupleObject.Empty : new TupleObject(Registers(op->B, op->D));
        return true;
    }

    [Bounded("The items are registers, at most 255, and the set charges for adding them.")]
    private bool MakeSet(Op* op)
    {
        var set = new SetObject(Meter);
        set.Reserve(Meter, op->D);
        foreach (Value item in Registers(op->B, op->D))
        {
            if (!set.TryAdd(Meter, item))
                return Invoke(ReturnKind.Store, Prelude.Get("make_set"), Registers(op->B, op->D).ToArray());
        }
        Register(op->A) = set;
        return true;
    }

    [Bounded("The pairs are registers, at most 255, and the dict charges for adding them.")]
    private bool MakeDict(Op* op)
    {
        var dict = new DictObject(Meter);
        ReadOnlySpan<Value> pairs = Registers(op->B, 2 * op->D);
        if (pairs.IsEmpty || FastPaths.CacheOf(this, op->E).Layout?.TryFill(Meter, dict, pairs) == true)
            return Finish(ReturnKind.Store, dict);
        dict.Reserve(Meter, op->D);
        for (int index = 0; index < pairs.Length; index += 2)
        {
            if (!dict.TrySet(Meter, pairs[index], pairs[index + 1]))
                return Invoke(ReturnKind.Store, Prelude.Get("make_dict"), pairs.ToArray());
        }
        if (FastPaths.CacheOf(this, op->E) == InlineCache.Empty)
            CacheFiller.NewCache(op, null).Layout = HashTable.Layout.OfDisplay(dict);
        return Finish(ReturnKind.Store, dict);
    }

    /// <summary>Creates a function that captures cells from the current frame.</summary>
    [Prepaid("It charges for the function and its cells.")]
    private bool MakeFunction(Op* op)
    {
        FunctionBody body = Program.Functions[op->D];
        Meter.Take(FunctionBytes + 8 * body.Code.Captures.Length);
        CellObject[] cells = body.Code.Captures.IsEmpty ? [] : new CellObject[body.Code.Captures.Length];
        for (int index = 0; index < cells.Length; index++)
        {
            if (Register((ushort)(body.Code.Captures[index] * Op.Bytes)).Ref is not CellObject cell)
                return Throw(ErrorKind.SystemError, "a function captures a register that holds no cell");
            cells[index] = cell;
        }
        var function = new FunctionObject(body, cells);
        // Constant defaults were copied just now.
        if (function.Defaults.Count > 2)
            Meter.Take(function.Defaults.Size);
        if (function.KeywordDefaults is { } constants)
        {
            Meter.Take(constants.Size);
            Meter.Work(2 * constants.Count);
        }
        if (op->B != Op.NoRegister && Register(op->B).Ref is TupleObject defaults)
            function.Defaults = defaults;
        if (op->C != Op.NoRegister)
            function.KeywordDefaults = Register(op->C).Ref as DictObject;
        Register(op->A) = function;
        return true;
    }

    /// <summary>FORMAT: one part of an f-string.</summary>
    private bool Format(Op* op)
    {
        if (op->D != 0 || op->C != Op.NoRegister || StringOf(Register(op->B)) is not { } text)
            return FormatByCall(op);
        Register(op->A) = text;
        return true;
    }

    private bool FormatByCall(Op* op)
    {
        Value value = Register(op->B);
        Value specification = op->C == Op.NoRegister ? "" : Register(op->C);
        if (op->D == 0)
            return Invoke(ReturnKind.String, BuiltIn("format"), [value, specification]);
        Value convert = BuiltIn(
            op->D switch
            {
                'r' => "repr",
                's' => "str",
                _ => "ascii",
            }
        );
        return specification.String is ""
            ? Invoke(ReturnKind.String, convert, [value])
            : Invoke(ReturnKind.String, Prelude.Get("format_converted"), [convert, value, specification]);
    }

    private bool FinishString(Op* op, Value text)
    {
        text = PlainData.Unwrap(text);
        if (text.Ref is not string)
            return Throw(ErrorKind.TypeError, $"__format__ must return a str, not {Classes.Of(text).FullName}");
        Register(op->A) = text;
        return true;
    }

    /// <summary>JOIN: concatenates the parts of an f-string, which FORMAT has converted to strings.</summary>
    [Prepaid("It charges for the result.")]
    private bool JoinParts(Op* op)
    {
        ReadOnlySpan<Value> parts = Registers(op->B, op->D);
        long length = LengthOfParts(parts);
        if (length < 0)
            return Throw(ErrorKind.SystemError, "JOIN of a value that is not a string");
        if (length > MaxStringLength || !Meter.TryTake(StringBytes(length)))
            return ThrowMemory();
        Register(op->A) = string.Create((int)length, parts, static (to, parts) => CopyParts(parts, to));
        return true;
    }

    /// <returns>-1 if a part is not a string.</returns>
    [Bounded("The parts are registers, at most 255.")]
    private static long LengthOfParts(ReadOnlySpan<Value> parts)
    {
        long length = 0;
        foreach (Value part in parts)
        {
            if (part.Ref is not string text)
                return -1;
            length += text.Length;
        }
        return length;
    }

    [Amortized("It only fills a string that has been charged for.")]
    private static void CopyParts(ReadOnlySpan<Value> parts, Span<char> to)
    {
        foreach (Value part in parts)
        {
            string text = (string)part.Ref!;
            text.CopyTo(to);
            to = to[text.Length..];
        }
    }

    internal Value BuiltIn(string name) =>
        LibraryIndex.FindBuiltIn(name) is { IsBound: true } value ? value : throw NoBuiltIn(name);

    private static ProgramError NoBuiltIn(string name) =>
        new(ErrorKind.SystemError, $"the library has no built-in '{name}'");
}
