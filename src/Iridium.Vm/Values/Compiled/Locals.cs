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
        (6, typeof(Of6)),
        (10, typeof(Of10)),
        (14, typeof(Of14)),
        (18, typeof(Of18)),
        (24, typeof(Of24)),
        (32, typeof(Of32)),
        (48, typeof(Of48)),
        (96, typeof(Of96)),
        (258, typeof(Of258)),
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

    [InlineArray(6)]
    private struct Of6
    {
        private Value _first;
    }

    [InlineArray(10)]
    private struct Of10
    {
        private Value _first;
    }

    [InlineArray(14)]
    private struct Of14
    {
        private Value _first;
    }

    [InlineArray(18)]
    private struct Of18
    {
        private Value _first;
    }

    [InlineArray(24)]
    private struct Of24
    {
        private Value _first;
    }

    [InlineArray(32)]
    private struct Of32
    {
        private Value _first;
    }

    [InlineArray(48)]
    private struct Of48
    {
        private Value _first;
    }

    [InlineArray(96)]
    private struct Of96
    {
        private Value _first;
    }

    [InlineArray(258)]
    private struct Of258
    {
        private Value _first;
    }
}
