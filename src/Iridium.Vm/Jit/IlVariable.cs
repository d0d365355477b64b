using System.Reflection.Emit;

namespace Iridium.Vm.Jit;

/// <summary>An expression that can be assigned to: a local, an argument, a field or a place in memory.</summary>
/// <param name="target">Pushes what both instructions need first: an object, an address or nothing.</param>
internal sealed class IlVariable(Action<ILGenerator>? target, Action<ILGenerator> load, Action<ILGenerator> store)
    : IlExpression(target + load)
{
    private readonly Action<ILGenerator>? _target = target;

    public static IlVariable Local(ILGenerator method, Type type)
    {
        LocalBuilder local = method.DeclareLocal(type);
        return new(null, il => il.Emit(OpCodes.Ldloc, local), il => il.Emit(OpCodes.Stloc, local));
    }

    public static IlVariable Argument(byte number) =>
        new(null, il => il.Emit(OpCodes.Ldarg_S, number), il => il.Emit(OpCodes.Starg_S, number));

    public static IlVariable At(IlExpression address, OpCode load, OpCode store) =>
        new(address.Emit, il => il.Emit(load), il => il.Emit(store));

    /// <param name="bytes">The size of a <see cref="byte"/>, an <see cref="int"/> or a <see cref="double"/>.</param>
    public static IlVariable At(IlExpression address, int bytes, bool isAligned = true)
    {
        (OpCode load, OpCode store) = bytes switch
        {
            sizeof(byte) => (OpCodes.Ldind_U1, OpCodes.Stind_I1),
            sizeof(int) => (OpCodes.Ldind_I4, OpCodes.Stind_I4),
            _ => (OpCodes.Ldind_R8, OpCodes.Stind_R8),
        };
        return new(address.Emit, il => Access(il, load), il => Access(il, store));

        void Access(ILGenerator il, OpCode access)
        {
            if (!isAligned)
                il.Emit(OpCodes.Unaligned, (byte)1);
            il.Emit(access);
        }
    }

    public void EmitAssignment(ILGenerator il, IlExpression value)
    {
        _target?.Invoke(il);
        value.Emit(il);
        store(il);
    }
}
