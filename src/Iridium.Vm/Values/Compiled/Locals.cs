using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Storage on the thread's stack for the registers of a compiled function. Storing a reference there needs no write
/// barrier, which would otherwise take longer than most instructions.
/// </summary>
internal static unsafe class Locals
{
    /// <summary>
    /// Room behind the last register for the default arguments of a native function, or the arguments of a special
    /// method.
    /// </summary>
    public const int Spare = 2;

    private static readonly (int Count, Type Type)[] Sizes =
    [
        (6, typeof(InlineArray6<Value>)),
        (10, typeof(InlineArray10<Value>)),
        (14, typeof(InlineArray14<Value>)),
        (18, typeof(InlineArray2<InlineArray9<Value>>)),
        (24, typeof(InlineArray2<InlineArray12<Value>>)),
        (32, typeof(InlineArray2<InlineArray16<Value>>)),
        (48, typeof(InlineArray3<InlineArray16<Value>>)),
        (96, typeof(InlineArray6<InlineArray16<Value>>)),
        (260, typeof(InlineArray2<InlineArray10<InlineArray13<Value>>>)),
    ];

    /// <summary>
    /// Returns the smallest structure that holds a function's registers, and the number of values in it.
    /// </summary>
    public static (int Count, Type Type) For(FunctionBody body) =>
        Array.Find(Sizes, size => size.Count >= body.Registers + Spare);

    /// <summary>Returns consecutive locals.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Span<Value> Range(Value* first, int count) => MemoryMarshal.CreateSpan(ref *first, count);

    /// <summary>Stores a value without a write barrier. The target must not be on the heap.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Store(Value* target, Value value)
    {
        ((StackValue*)target)->Ref = value.Ref;
        ((StackValue*)target)->Bits = value.Bits;
    }

    /// <inheritdoc cref="Store"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Load(Value* target, ref Value source, int count)
    {
        for (nint index = 0; index < count; index++)
            Store(target + index, Unsafe.Add(ref source, index));
    }

    /// <summary>
    /// Has the layout of <see cref="Value"/>. .NET knows that the fields of a ref struct are never on the heap.
    /// </summary>
    private ref struct StackValue
    {
        public object? Ref;
        public long Bits;
    }
}
