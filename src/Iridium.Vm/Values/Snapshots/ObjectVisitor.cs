using System.Diagnostics.CodeAnalysis;

namespace Iridium.Vm.Values;

/// <summary>A visitor that knows the program, so it can encode functions as indexes and types as names.</summary>
/// <remarks>By default it reads nothing, and passes over the fields that hold no values.</remarks>
internal abstract class ObjectVisitor(ValueMachine machine) : IFieldVisitor
{
    public ValueMachine Machine { get; } = machine;

    public virtual bool IsReading => false;

    public bool IsSnapshot { get; protected init; }

    public virtual int ValidateLength(int length, int used) => length;

    public abstract void Visit(ref Value field);

    public virtual void Visit(ref long field) { }

    public virtual void Visit(ref int field) { }

    public virtual void Visit(ref double field) { }

    public virtual void Visit(ref bool field) { }

    public virtual void Visit([NotNullIfNotNull(nameof(field))] ref string? field) { }

    public virtual void Visit([NotNullIfNotNull(nameof(field))] ref byte[]? field) { }

    public virtual void Visit([NotNullIfNotNull(nameof(field))] ref Value[]? field) =>
        Visit(ref field!, field?.Length ?? 0);

    public virtual void Visit(ref Value[] field, int used)
    {
        for (int index = 0; index < used; index++)
            Visit(ref field[index]);
    }

    public virtual void Visit(ref FunctionBody field) { }

    /// <summary>Visits the index of a function in a traceback.</summary>
    public virtual void VisitTracedFunction(ref int number) => Visit(ref number);

    /// <summary>Visits code that was compiled at run time.</summary>
    /// <param name="isModule">Whether it is a module, if this is its first occurrence.</param>
    public virtual void Visit([NotNullIfNotNull(nameof(unit))] ref CodeUnit? unit, bool isModule) { }

    public void Visit<T>([NotNullIfNotNull(nameof(field))] ref T? field)
        where T : HeapObject => ((IFieldVisitor)this).Visit(ref field);

    public int Visit(int number) => ((IFieldVisitor)this).Visit(number);
}
