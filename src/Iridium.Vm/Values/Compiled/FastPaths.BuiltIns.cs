using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <remarks>The most frequent built-in functions and methods, for arguments that make them cost no more than the call.</remarks>
internal static unsafe partial class FastPaths
{
    /// <summary>The most arguments of <c>min</c> and <c>max</c>, and classes of <c>isinstance</c>, that are free.</summary>
    private const int FreeArguments = 6;

    internal static bool TryBuiltIn(ValueMachine machine, FastPath function, ref Value first, int count, ref Value result) => function switch
    {
        FastPath.Append => count == 2 && ListAppend(machine, ref first, ref result),
        FastPath.Length => count == 1 && Length(machine, ref first, ref result),
        FastPath.IsInstance => count == 2 && IsInstance(ref first, ref result),
        FastPath.DictGet => count is 2 or 3 && DictGet(ref first, count, ref result),
        FastPath.SetAdd => count == 2 && SetAdd(ref first, ref result),
        FastPath.ListPop => count == 1 && ListPop(ref first, ref result),
        FastPath.Absolute => count == 1 && Absolute(ref first, ref result),
        FastPath.Minimum or FastPath.Maximum => count is >= 2 and <= FreeArguments && Choose(ref first, count, function == FastPath.Maximum ? Greater : Less, ref result),
        _ => false,
    };

    private static bool ListAppend(ValueMachine machine, ref Value self, ref Value result)
    {
        if (self.Ref is not ListObject list || !TryAppend(machine, list, ref Unsafe.Add(ref self, 1))) return false;
        result = Value.None;
        return true;
    }

    /// <summary>Appends if the list has room, or is so short that growing it is free.</summary>
    [MethodImpl(Inlined)]
    private static bool TryAppend(ValueMachine machine, ListObject list, ref Value item)
    {
        if (list.Length == list.Array.Length && !list.TryGrowFreely(machine.Meter)) return false;
        Store(ref Item(list.Array, list.Length++), ref item);
        return true;
    }

    private static bool Length(ValueMachine machine, ref Value source, ref Value result)
    {
        long length = source.Ref is ListObject list && list.Shape == machine.ListShape ? list.Length
            : source.Ref is string text ? machine.Meter.CodePoints.Length(text)
            : source.Object is { } item && !item.Class.Has(ClassTraits.Length) ? item.PlainLength : -1;
        if (length >= 0) result = length;
        return length >= 0;
    }

    private static bool IsInstance(ref Value value, ref Value result)
    {
        ClassObject own = Classes.Of(value);
        ref Value wanted = ref Unsafe.Add(ref value, 1);
        if (own.OverridesClass || own == Classes.Method || own.Mro.Length >= 16) return false;
        ReadOnlySpan<Value> classes = wanted.Ref is TupleObject { Count: <= FreeArguments } several ? several.Items : new(ref wanted);
        foreach (Value one in classes)
        {
            // A metaclass can have its own test, but it is not asked about the exact class.
            if (one.Ref is not ClassObject type || type != own && type.Class != Classes.Type) return false;
            if (!own.IsSubclassOf(type)) continue;
            result = true;
            return true;
        }
        result = false;
        return true;
    }

    private static bool DictGet(ref Value self, int count, ref Value result)
    {
        if (self.Ref is not DictObject dict) return false;
        int index = dict.FindFast(ref Unsafe.Add(ref self, 1));
        if (index >= 0) Store(ref result, ref dict.ItemAt(index));
        else if (index == -1) result = count == 3 ? Unsafe.Add(ref self, 2) : Value.None;
        return index != -2;
    }

    private static bool SetAdd(ref Value self, ref Value result)
    {
        if (self.Ref is not SetObject { IsFrozen: false } set || set.FindFast(ref Unsafe.Add(ref self, 1)) < 0) return false;
        result = Value.None;
        return true;
    }

    private static bool ListPop(ref Value self, ref Value result)
    {
        if (self.Ref is not ListObject { Length: > 0 } list) return false;
        ref Value last = ref Item(list.Array, --list.Length);
        Store(ref result, ref last);
        last = default;
        return true;
    }

    private static bool Absolute(ref Value number, ref Value result)
    {
        if (number.IsInteger && number.Bits != long.MinValue) result = Math.Abs(number.Bits);
        else if (number.IsFloat) result = Math.Abs(number.Float);
        else return false;
        return true;
    }

    /// <summary><c>min</c> and <c>max</c>: the first argument that no later one beats.</summary>
    private static bool Choose(ref Value first, int count, int better, ref Value result)
    {
        ref Value best = ref first;
        for (int index = 1; index < count; index++)
        {
            int relation = Relate(ref Unsafe.Add(ref first, index), ref best, isEquality: false);
            if (relation == Unknown) return false;
            if (relation == better) best = ref Unsafe.Add(ref first, index);
        }
        Store(ref result, ref best);
        return true;
    }
}
