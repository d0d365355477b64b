using System.Numerics;

namespace Iridium.Vm.Values;

/// <summary>An <c>int</c> that does not fit in 64 bits; make one with <see cref="Value.Of(BigInteger)"/>.</summary>
public sealed class BigIntegerObject : HeapObject
{
    internal BigIntegerObject(BigInteger number)
        : base(Classes.Int) => Number = number;

    public BigInteger Number { get; private set; }

    /// <remarks>Nobody pays for this text, and the work grows faster than the digits.</remarks>
    public override string ToString() =>
        Number.GetBitLength() > 1024 ? base.ToString() : Number.ToString(System.Globalization.CultureInfo.InvariantCulture);

    /// <remarks>To measure a negative number, .NET may read all of its digits; each comparison asks.</remarks>
    internal override long Size => 32 + BigInteger.Abs(Number).GetByteCount();

    internal override void Visit(IFieldVisitor fields)
    {
        byte[]? bytes = fields.IsReading ? null : Number.ToByteArray();
        fields.Visit(ref bytes);
        if (fields.IsReading) Number = new BigInteger(bytes!);
    }
}
