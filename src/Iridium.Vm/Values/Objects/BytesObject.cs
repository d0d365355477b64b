namespace Iridium.Vm.Values;

/// <summary>A <c>bytes</c> object.</summary>
/// <param name="bytes">The contents. The object takes ownership of the array.</param>
internal sealed class BytesObject(byte[] bytes) : HeapObject(Classes.Bytes)
{
    private byte[] _bytes = bytes;

    public int Count => _bytes.Length;

    public ReadOnlySpan<byte> Bytes => _bytes;

    internal override long Size => 64 + _bytes.Length;

    internal override void Visit(IFieldVisitor fields) => fields.Visit(ref _bytes!);
}
