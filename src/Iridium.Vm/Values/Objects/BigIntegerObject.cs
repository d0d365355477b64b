using System.Numerics;

namespace Iridium.Vm.Values;

/// <summary>An <c>int</c> that does not fit in 64 bits. Create one with <see cref="Value.Of(BigInteger)"/>.</summary>
internal sealed class BigIntegerObject : HeapObject
{
    internal BigIntegerObject(BigInteger number)
        : base(Classes.Int) => Number = number;

    public BigInteger Number { get; private set; }

    /// <remarks>This conversion is not metered, and its cost grows faster than the number of digits.</remarks>
    [Bounded("It converts at most 1,024 bits.")]
    public override string ToString() =>
        Number.GetBitLength() > 1024
            ? base.ToString()
            : Number.ToString(System.Globalization.CultureInfo.InvariantCulture);

    /// <remarks>
    /// Measuring a negative number can make .NET read all its digits, and every comparison needs the size.
    /// </remarks>
    internal override long Size => BytesFor(BigInteger.Abs(Number).GetBitLength());

    internal static long BytesFor(long bits) => 72 + bits / 8;

    internal override void Visit(IFieldVisitor fields)
    {
        if (fields.CountsOnly)
            return;
        byte[]? bytes = fields.IsReading ? null : Number.ToByteArray();
        fields.Visit(ref bytes);
        if (fields.IsReading)
            Number = new BigInteger(bytes!);
    }
}
