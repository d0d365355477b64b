using System.Reflection.Emit;

namespace Iridium.Vm.Jit;

/// <summary>The statements that both JIT compilers emit. Their operands are <see cref="IlExpression"/>s.</summary>
internal abstract class IlWriter(ILGenerator il)
{
    protected ILGenerator Il => il;

    protected Label NewLabel() => il.DefineLabel();

    protected void Mark(Label label) => il.MarkLabel(label);

    protected void Go(Label label) => il.Emit(OpCodes.Br, label);

    protected void Assign(IlVariable variable, IlExpression value) => variable.EmitAssignment(il, value);

    protected void Return(IlExpression value) => value.Apply(OpCodes.Ret).Emit(il);

    protected void Branch(IlExpression value, OpCode test, Label target)
    {
        value.Emit(il);
        il.Emit(test, target);
    }

    protected void Branch(IlExpression left, OpCode comparison, IlExpression right, Label target)
    {
        left.Emit(il);
        Branch(right, comparison, target);
    }

    /// <summary>Jumps to the label with an index, and falls through if there is none.</summary>
    protected void Switch(IlExpression index, Label[] labels)
    {
        index.Emit(il);
        il.Emit(OpCodes.Switch, labels);
    }
}
