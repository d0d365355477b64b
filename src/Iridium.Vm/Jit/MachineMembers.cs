using System.Reflection;
using System.Runtime.InteropServices;
using Iridium.Vm.Execution;

namespace Iridium.Vm.Jit;

/// <summary>The members of a machine that compiled code accesses.</summary>
internal static class MachineMembers
{
    public static readonly FieldInfo Index = Field(nameof(AssemblyMachine.Index));
    public static readonly FieldInfo Flag = Field(nameof(AssemblyMachine.Flag));
    public static readonly FieldInfo Depth = Field(nameof(AssemblyMachine.Depth));
    public static readonly FieldInfo FrameBase = Field(nameof(AssemblyMachine.FrameBase));
    public static readonly FieldInfo Counter = Field(nameof(AssemblyMachine.Counter));
    public static readonly FieldInfo Remainder = Field(nameof(AssemblyMachine.RemainderValue));
    public static readonly FieldInfo HeapLength = Field(nameof(AssemblyMachine.HeapLength));
    public static readonly FieldInfo HeapArray = Field(nameof(AssemblyMachine.HeapArray));
    public static readonly FieldInfo StackArray = Field(nameof(AssemblyMachine.StackArray));

    public static readonly MethodInfo HeapTop = Method(nameof(GetHeapTop));
    public static readonly MethodInfo Data = Method(nameof(GetData));
    public static readonly MethodInfo FirstByte = First(typeof(byte));
    public static readonly MethodInfo FirstSlot = First(typeof(int));
    public static readonly MethodInfo Abs = typeof(Math).GetMethod(nameof(Math.Abs), [typeof(double)])!;
    public static readonly MethodInfo Sqrt = typeof(Math).GetMethod(nameof(Math.Sqrt), [typeof(double)])!;
    public static readonly MethodInfo Floor = typeof(Math).GetMethod(nameof(Math.Floor), [typeof(double)])!;

    /// <summary>
    /// Returns the address of the last i32 in the allocated heap, or a negative number if there is none.
    /// </summary>
    internal static long GetHeapTop(AssemblyMachine machine) => machine.HeapTop - sizeof(int);

    /// <summary>Returns the read-only data without a growing program's spare capacity.</summary>
    internal static byte[] GetData(AssemblyMachine machine) => CompiledProgram.Of(machine.Program).Program.Data;

    private static FieldInfo Field(string name) =>
        typeof(AssemblyMachine).GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)!;

    private static MethodInfo Method(string name) =>
        typeof(MachineMembers).GetMethod(name, BindingFlags.Static | BindingFlags.NonPublic)!;

    private static MethodInfo First(Type element) =>
        typeof(MemoryMarshal)
            .GetMethods()
            .Single(method => method.Name == nameof(MemoryMarshal.GetArrayDataReference) && method.IsGenericMethod)
            .MakeGenericMethod(element);
}
