using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// The fast paths of both engines: common cases of common instructions, with the same result, fuel and memory as
/// <see cref="Dispatcher.Execute"/>. A method that returns false, null or an unbound value has changed nothing, and
/// none throws.
/// </summary>
internal static unsafe partial class FastPaths
{
    private const MethodImplOptions Inlined = MethodImplOptions.AggressiveInlining;

    /// <summary>Returns a register by its byte offset from the first one, as in <see cref="Op"/>.</summary>
    /// <remarks>
    /// It checks no bounds. The verifier has checked the operands, and <see cref="CallStack.WindowFor"/> the
    /// registers.
    /// </remarks>
    [MethodImpl(Inlined)]
    public static ref Value At(ref Value r, int register) => ref Unsafe.AddByteOffset(ref r, (nint)register);

    /// <summary>
    /// Copies between spans that do not overlap. For a few values, a loop is faster than the runtime's bulk copy.
    /// </summary>
    public static void CopyAll(ReadOnlySpan<Value> from, Span<Value> to)
    {
        if (from.Length > 6)
            from.CopyTo(to);
        else
            for (int index = 0; index < from.Length; index++)
                Initialize(ref to[index], from[index]);
    }

    [ChargedByCaller("The new array.")]
    public static Value[] ToArray(ReadOnlySpan<Value> items)
    {
        var array = new Value[items.Length];
        CopyAll(items, array);
        return array;
    }

    /// <summary>Skips the write barrier when the tag is unchanged, as when a number replaces a number.</summary>
    [MethodImpl(Inlined)]
    public static void Copy(ref Value to, ref Value from)
    {
        if (to.Ref != from.Ref)
            Unsafe.AsRef(in to.Ref) = from.Ref;
        Unsafe.AsRef(in to.Bits) = from.Bits;
    }

    /// <summary>Copies consecutive registers.</summary>
    [MethodImpl(Inlined)]
    public static void CopyRange(ref Value to, ref Value from, int count)
    {
        for (nint index = 0; index < count; index++)
            Copy(ref Unsafe.Add(ref to, index), ref Unsafe.Add(ref from, index));
    }

    /// <inheritdoc cref="CopyRange(ref Value, ref Value, int)"/>
    [MethodImpl(Inlined)]
    public static void CopyRange(Span<Value> to, Span<Value> from)
    {
        if (!from.IsEmpty)
            CopyRange(ref to[..from.Length][0], ref from[0], from.Length);
    }

    /// <inheritdoc cref="Copy"/>
    [MethodImpl(Inlined)]
    public static void Put(ref Value to, Value value)
    {
        if (to.Ref != value.Ref)
            Unsafe.AsRef(in to.Ref) = value.Ref;
        Unsafe.AsRef(in to.Bits) = value.Bits;
    }

    /// <summary>
    /// For a destination that is new or held another type. Storing the tag of a number as a constant needs no write
    /// barrier.
    /// </summary>
    [MethodImpl(Inlined)]
    public static void Initialize(ref Value to, Value value)
    {
        Unsafe.AsRef(in to.Bits) = value.Bits;
        if (value.Ref == Value.IntegerTag)
            Unsafe.AsRef(in to.Ref) = Value.IntegerTag;
        else if (value.Ref == Value.FloatTag)
            Unsafe.AsRef(in to.Ref) = Value.FloatTag;
        else
            Unsafe.AsRef(in to.Ref) = value.Ref;
    }
}
