using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Visits the fields of objects to write a snapshot, restore one, or count memory. An object must present its fields to
/// every visitor in the same order.
/// </summary>
internal interface IFieldVisitor
{
    /// <summary>
    /// Whether the visitor assigns the fields from serialized data, in which case derived state must be recomputed.
    /// </summary>
    bool IsReading { get; }

    /// <summary>
    /// Whether the visitor needs all that a snapshot holds. Otherwise it skips weak references, and the numbers that
    /// only affect prices.
    /// </summary>
    bool IsSnapshot => false;

    /// <summary>
    /// Whether only references are followed, to count memory. An object then need not encode its other fields.
    /// </summary>
    bool CountsOnly => this is MemoryCounter;

    Heap Heap => ((ObjectVisitor)this).Machine.Heap;

    /// <summary>
    /// Validates a deserialized array length before the array is allocated. A tampered snapshot could request any size.
    /// </summary>
    /// <param name="used">The number of items that follow.</param>
    /// <returns>The validated length.</returns>
    int ValidateLength(int length, int used);

    void Visit(ref Value field);

    void Visit(ref long field);

    void Visit(ref int field);

    void Visit(ref double field);

    void Visit(ref bool field);

    void Visit([NotNullIfNotNull(nameof(field))] ref string? field);

    void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field);

    void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field);

    /// <summary>Visits the first <paramref name="used"/> items of an array and preserves its length.</summary>
    void Visit(ref Value[] field, int used);

    /// <summary>Visits a number that is no field of that type, such as an enum.</summary>
    /// <returns>The number to store.</returns>
    sealed int Visit(int number)
    {
        Visit(ref number);
        return number;
    }

    /// <summary>An array of integers, stored as its bytes.</summary>
    [ChargedByCaller("The size of the array, which is copied only for a snapshot.")]
    sealed void VisitNumbers<T>(ref T[] field)
        where T : unmanaged
    {
        if (CountsOnly)
            return;
        byte[]? bytes = MemoryMarshal.AsBytes(field.AsSpan()).ToArray();
        Visit(ref bytes);
        if (IsReading)
            field = MemoryMarshal.Cast<byte, T>(bytes).ToArray();
    }

    /// <summary>Visits a field that holds an object or null.</summary>
    /// <remarks>It is not virtual, because .NET looks up a generic virtual method in a table at each call.</remarks>
    sealed void Visit<T>([NotNullIfNotNull(nameof(field))] ref T? field)
        where T : HeapObject
    {
        var value = new Value(field, 0);
        Visit(ref value);
        if (IsReading)
            field = (T?)value.Ref;
    }
}
