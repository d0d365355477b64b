using System.Diagnostics.CodeAnalysis;

namespace Iridium.Vm.Values;

/// <summary>
/// Reads or fills the fields of objects: a snapshot that is written, one that is restored, a count of memory. An object names its
/// fields to each of them in the same order.
/// </summary>
public interface IFieldVisitor
{
    /// <summary>Whether fields are filled, so that what was worked out from them must be worked out again.</summary>
    bool IsReading { get; }

    /// <summary>The version of the snapshot that is written or read, for fields that earlier ones lack; else 0.</summary>
    int SnapshotFormat => 0;

    /// <summary>
    /// Whether an array that is to be filled may have a length that was read: a snapshot that was tampered with could ask for anything.
    /// </summary>
    /// <param name="length">Of the array.</param>
    /// <param name="used">How many items follow.</param>
    /// <returns>The length.</returns>
    int ValidateLength(int length, int used);

    void Visit(ref Value field);

    void Visit(ref long field);

    void Visit(ref int field);

    void Visit(ref double field);

    void Visit(ref bool field);

    void Visit([NotNullIfNotNull(nameof(field))] ref string? field);

    void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field);

    void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field);

    /// <summary>An array of which the first items are used; its length is kept.</summary>
    void Visit(ref Value[] field, int used);

    /// <summary>A field that holds an object, or null.</summary>
    void Visit<T>([NotNullIfNotNull(nameof(field))] ref T? field)
        where T : HeapObject;
}
