using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <remarks>
/// The most frequent built-in functions and methods, for arguments that make them cost no more than the call. Each
/// takes the machine, the first argument and the number of arguments, whether it needs them or not, so that the JIT
/// calls them all alike.
/// </remarks>
internal static unsafe partial class FastPaths
{
    /// <summary>
    /// The most arguments of <c>min</c> and <c>max</c>, and classes of <c>isinstance</c>, that are free.
    /// </summary>
    private const int FreeArguments = 6;

    /// <summary>Returns the method that implements a built-in for a number of arguments, or null.</summary>
    public static string? NameOf(FastPath function, int count) =>
        Accepts(function, count) ? Enum.GetName(function) : null;

    public static Value CallBuiltIn(ValueMachine machine, FastPath function, ref Value first, int count) =>
        !Accepts(function, count)
            ? default
            : function switch
            {
                FastPath.ListAppend => ListAppend(machine, ref first, count),
                FastPath.Length => Length(machine, ref first, count),
                FastPath.IsInstance => IsInstance(machine, ref first, count),
                FastPath.DictGet => DictGet(machine, ref first, count),
                FastPath.SetAdd => SetAdd(machine, ref first, count),
                FastPath.ListPop => ListPop(machine, ref first, count),
                FastPath.Absolute => Absolute(machine, ref first, count),
                FastPath.GetAttribute => GetAttribute(machine, ref first, count),
                FastPath.HasAttribute => HasAttribute(machine, ref first, count),
                FastPath.GetName => GetName(machine, ref first, count),
                FastPath.Hash => Hash(machine, ref first, count),
                FastPath.Hasher => Hasher(machine, ref first, count),
                FastPath.FindKey => FindKey(machine, ref first, count),
                FastPath.Minimum => Minimum(machine, ref first, count),
                _ => Maximum(machine, ref first, count),
            };

    [MethodImpl(Inlined)]
    private static bool Accepts(FastPath function, int count) =>
        function switch
        {
            FastPath.Length or FastPath.ListPop or FastPath.Absolute or FastPath.Hash or FastPath.Hasher => count == 1,
            FastPath.ListAppend or FastPath.IsInstance or FastPath.SetAdd or FastPath.HasAttribute => count == 2,
            FastPath.DictGet or FastPath.GetAttribute => count is 2 or 3,
            FastPath.GetName => count is 3 or 4,
            FastPath.FindKey => count is 4 or 5,
            FastPath.Minimum or FastPath.Maximum => count is >= 2 and <= FreeArguments,
            _ => false,
        };

    private static Value ListAppend(ValueMachine machine, ref Value self, int _) =>
        self.Ref is ListObject list && TryAppend(machine, list, ref Unsafe.Add(ref self, 1)) ? Value.None : default;

    /// <summary>Appends if the list has room, or is so short that growing it is free.</summary>
    [MethodImpl(Inlined)]
    public static bool TryAppend(ValueMachine machine, ListObject list, ref Value item)
    {
        if (list.Length == list.Array.Length && !list.TryGrowFreely(machine.Meter))
            return false;
        Initialize(ref list.Array[list.Length++], item);
        return true;
    }

    [MethodImpl(Inlined)]
    private static Value Length(ValueMachine machine, ref Value source, int _)
    {
        long length =
            source.Ref is ListObject list && list.Shape == machine.ListShape
                ? list.Length
                : LengthOfOther(machine, source);
        return length >= 0 ? new Value(Value.IntegerTag, length) : default;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int LengthOfOther(ValueMachine machine, Value source) =>
        source.Ref is string text
            ? machine.Heap.CodePoints.IsSimple(text)
                ? text.Length
                : -1
            : source.Object is { } item && !item.Class.Has(ClassTraits.Length)
                ? item.PlainLength
                : -1;

    private static Value IsInstance(ValueMachine _, ref Value value, int __)
    {
        ClassObject own = Classes.Of(value);
        ref Value wanted = ref Unsafe.Add(ref value, 1);
        if (own.OverridesClass || own == Classes.Method)
            return default;
        if (wanted.Ref == own)
            return true;
        ReadOnlySpan<Value> classes = wanted.Ref is TupleObject { Count: <= FreeArguments } several
            ? several.Items
            : new(ref wanted);
        foreach (Value one in classes)
        {
            // A metaclass can have its own test, but it is not asked about the exact class.
            if (one.Ref is not ClassObject type || type != own && type.Class != Classes.Type)
                return default;
            if (own.IsSubclassOf(type))
                return true;
        }
        return false;
    }

    private static Value DictGet(ValueMachine _, ref Value self, int count)
    {
        if (self.Ref is not DictObject dict)
            return default;
        int index = dict.FindFast(ref Unsafe.Add(ref self, 1));
        return index >= 0 ? dict.ItemAt(index)
            : index != -1 ? default
            : count == 3 ? Unsafe.Add(ref self, 2)
            : Value.None;
    }

    private static Value GetAttribute(ValueMachine machine, ref Value target, int count) =>
        Unsafe.Add(ref target, 1).Ref is string { Length: <= FreeLength } name
            ? machine.Attributes.FindPlain(
                target,
                name,
                count == 3 ? Unsafe.Add(ref target, 2) : default,
                ifMethod: default
            )
            : default;

    private static Value HasAttribute(ValueMachine machine, ref Value target, int _)
    {
        // No attribute can have this tag.
        var missing = new Value(typeof(FastPaths), 0);
        return
            Unsafe.Add(ref target, 1).Ref is string { Length: <= FreeLength } name
            && machine.Attributes.FindPlain(target, name, missing, ifMethod: true) is { IsBound: true } found
            ? found.Ref != missing.Ref
            : default(Value);
    }

    private static Value GetName(ValueMachine machine, ref Value name, int count) =>
        name.Ref is string { Length: <= FreeLength } text
            ? Namespaces.FindInDicts(
                machine,
                text,
                Unsafe.Add(ref name, 2),
                count == 4 ? Unsafe.Add(ref name, 3) : default
            )
            : default;

    private static Value Hash(ValueMachine machine, ref Value key, int _) =>
        key.IsInteger ? PlainData.HashInteger(key.Bits)
        : key.Ref is string { Length: <= FreeLength } text ? PlainData.HashString(text, machine.Heap.Seed)
        : default(Value);

    private static Value Hasher(ValueMachine machine, ref Value key, int _) => Intrinsics.FindOwnHasher(machine, key);

    /// <summary>The first step of a search for an instance, if no key of the table has its hash.</summary>
    private static Value FindKey(ValueMachine machine, ref Value table, int count)
    {
        (Value key, Value hash, Value after) = (
            Unsafe.Add(ref table, 1),
            Unsafe.Add(ref table, 2),
            Unsafe.Add(ref table, 3)
        );
        bool isFirstStep = key.Ref is InstanceObject && hash is { IsInteger: true, Bits: not -1 } && after.Bits == -1;
        bool adds = count == 5 && Unsafe.Add(ref table, 4).Bits != 0;
        return isFirstStep && table.Table?.TryMiss(machine.Meter, key, hash.Bits, adds) == true ? -1L : default(Value);
    }

    private static Value SetAdd(ValueMachine machine, ref Value self, int _) =>
        self.Ref is SetObject { IsFrozen: false } set
        && set.TryPutFast(machine.Meter, ref Unsafe.Add(ref self, 1), default)
            ? Value.None
            : default;

    private static Value ListPop(ValueMachine _, ref Value self, int __)
    {
        if (self.Ref is not ListObject { Length: > 0 } list)
            return default;
        ref Value last = ref list.Array[--list.Length];
        Value result = last;
        last = default;
        return result;
    }

    private static Value Absolute(ValueMachine _, ref Value number, int __) =>
        number.IsInteger && number.Bits != long.MinValue ? (Value)Math.Abs(number.Bits)
        : number.IsFloat ? (Value)Math.Abs(number.Float)
        : default;

    private static Value Minimum(ValueMachine _, ref Value first, int count) => Choose(ref first, count, Less);

    private static Value Maximum(ValueMachine _, ref Value first, int count) => Choose(ref first, count, Greater);

    /// <summary><c>min</c> and <c>max</c>: the first argument that no later one beats.</summary>
    [MethodImpl(Inlined)]
    private static Value Choose(ref Value first, int count, int better)
    {
        ref Value best = ref first;
        for (int index = 1; index < count; index++)
        {
            int relation = Relate(ref Unsafe.Add(ref first, index), ref best, isEquality: false);
            if (relation == Unknown)
                return default;
            if (relation == better)
                best = ref Unsafe.Add(ref first, index);
        }
        return best;
    }
}
