using System.Reflection;
using System.Runtime.InteropServices;
using Iridium.Vm.Execution;

namespace Iridium.Vm.Jit;

/// <summary>The members of a machine that compiled code accesses.</summary>
internal static class MachineMembers
{
    /// <summary>The first argument of <see cref="RegionCode"/>.</summary>
    public static readonly IlExpression Instance = IlVariable.Argument(0);

    public static readonly IlVariable Index = Field(nameof(AssemblyMachine.Index));
    public static readonly IlVariable Flag = Field(nameof(AssemblyMachine.Flag));
    public static readonly IlVariable Depth = Field(nameof(AssemblyMachine.Depth));
    public static readonly IlVariable FrameBase = Field(nameof(AssemblyMachine.FrameBase));
    public static readonly IlVariable Counter = Field(nameof(AssemblyMachine.Counter));
    public static readonly IlVariable Remainder = Field(nameof(AssemblyMachine.RemainderValue));
    public static readonly IlVariable HeapLength = Field(nameof(AssemblyMachine.HeapLength));
    public static readonly IlVariable HeapTop = Field(nameof(AssemblyMachine.HeapTop));
    public static readonly IlVariable HeapArray = Field(nameof(AssemblyMachine.HeapArray));
    public static readonly IlVariable StackArray = Field(nameof(AssemblyMachine.StackArray));
    public static readonly IlExpression Data = Instance.Apply(new Func<AssemblyMachine, byte[]>(GetData).Method);

    public static readonly MethodInfo FirstByte = First(typeof(byte));
    public static readonly MethodInfo FirstSlot = First(typeof(int));
    public static readonly MethodInfo Abs = typeof(Math).GetMethod(nameof(Math.Abs), [typeof(double)])!;
    public static readonly MethodInfo Sqrt = typeof(Math).GetMethod(nameof(Math.Sqrt), [typeof(double)])!;
    public static readonly MethodInfo Floor = typeof(Math).GetMethod(nameof(Math.Floor), [typeof(double)])!;

    /// <summary>Returns the read-only data without a growing program's spare capacity.</summary>
    private static byte[] GetData(AssemblyMachine machine) => CompiledProgram.Of(machine.Program).Program.Data;

    private static IlVariable Field(string name) => Instance.Field<AssemblyMachine>(name);

    private static MethodInfo First(Type element) =>
        typeof(MemoryMarshal)
            .GetMethods()
            .Single(method => method.Name == nameof(MemoryMarshal.GetArrayDataReference) && method.IsGenericMethod)
            .MakeGenericMethod(element);
}
