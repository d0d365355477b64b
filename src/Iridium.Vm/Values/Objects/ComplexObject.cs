using System.Numerics;

namespace Iridium.Vm.Values;

/// <summary>A <c>complex</c> number.</summary>
internal sealed class ComplexObject(Complex number) : HeapObject(Classes.Complex)
{
    public Complex Number { get; private set; } = number;

    internal override void Visit(IFieldVisitor fields)
    {
        double real = Number.Real;
        double imaginary = Number.Imaginary;
        fields.Visit(ref real);
        fields.Visit(ref imaginary);
        Number = new Complex(real, imaginary);
    }
}
