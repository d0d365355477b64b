using System.Reflection.Emit;

namespace Iridium.Vm.Jit;

/// <summary>
/// .NET translates a dynamic method to machine code at its first call, which takes far longer than emitting it. The
/// compiling thread therefore makes that call, without a machine, so that no program's thread has to wait for it.
/// </summary>
internal static class EagerCompilation
{
    /// <summary>
    /// Emits the start of a method that returns a <see cref="long"/>, and does nothing if it gets no machine.
    /// </summary>
    public static void ReturnIfNull(ILGenerator il, byte machineArgument)
    {
        Label run = il.DefineLabel();
        il.Emit(OpCodes.Ldarg_S, machineArgument);
        il.Emit(OpCodes.Brtrue, run);
        il.Emit(OpCodes.Ldc_I8, 0L);
        il.Emit(OpCodes.Ret);
        il.MarkLabel(run);
    }
}
