using System.Buffers.Binary;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Execution;

// Rare operations, kept out of the dispatch loop so that it can use CPU registers for the common ones.
public sealed partial class Interpreter
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int IndexOf(AssemblyMachine machine, ref Decoded op) =>
        (int)((nuint)Unsafe.ByteOffset(ref First(machine.Program.Words), ref op) / (nuint)Unsafe.SizeOf<Decoded>());

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref T First<T>(T[] array) => ref MemoryMarshal.GetArrayDataReference(array);

    /// <summary>
    /// Returns a slot without a bounds check. The caller has checked it against the depth, which never exceeds the
    /// array.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref int Slot(AssemblyMachine machine, int index) =>
        ref Unsafe.Add(ref First(machine.StackArray), (uint)index);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref byte HeapAt(AssemblyMachine machine, int address) =>
        ref Unsafe.Add(ref First(machine.HeapArray), (uint)address);

    /// <summary>Pushes the two slots of a call. The caller has checked that there is room.</summary>
    /// <returns>The new depth, which is the new frame's base.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int PushFrame(AssemblyMachine machine, int depth, int returnAddress)
    {
        ref int slot = ref Slot(machine, depth);
        slot = returnAddress;
        Unsafe.Add(ref slot, 1) = machine.FrameBase;
        return machine.FrameBase = depth + 2;
    }

    /// <summary>Writes the loop's locals back to the machine and records how the slice ended.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Leave(
        AssemblyMachine machine,
        ref Decoded op,
        int depth,
        long budget,
        Stop stop,
        Fault fault = Fault.None,
        int code = 0
    )
    {
        int index = IndexOf(machine, ref op);
        long used = machine.SliceFuel - (budget - index);
        machine.Index = index;
        machine.Depth = depth;
        machine.Fuel += used;
        machine.Last = new RunResult(stop, fault, code, used);
        if (machine.Last.Ended)
            machine.EndOutput(machine.SliceEffects!);
    }

    internal static Fault Divide(AssemblyMachine machine, int dividend, int divisor, ref int quotient)
    {
        if (divisor == 0)
            return Fault.DivideByZero;
        if (divisor == -1 && dividend == int.MinValue)
            return Fault.DivideOverflow;
        int result = dividend / divisor;
        machine.RemainderValue = dividend - result * divisor;
        quotient = result;
        return Fault.None;
    }

    internal static void DivideUnsigned(AssemblyMachine machine, ref int r, in Decoded op)
    {
        (uint quotient, uint remainder) = Math.DivRem((uint)Unsafe.Add(ref r, op.A), (uint)Unsafe.Add(ref r, op.B));
        machine.RemainderValue = (int)remainder;
        Unsafe.Add(ref r, op.C) = (int)quotient;
    }

    private static void PushFloat(int[] stack, int depth, double value) =>
        BinaryPrimitives.WriteDoubleLittleEndian(MemoryMarshal.AsBytes(stack.AsSpan(depth, 2)), value);

    private static double PopFloat(int[] stack, int depth) =>
        BinaryPrimitives.ReadDoubleLittleEndian(MemoryMarshal.AsBytes(stack.AsSpan(depth, 2)));

    internal static bool IsInData(AssemblyMachine machine, int address, int bytes) =>
        address >= 0 && (long)address + bytes <= machine.Program.DataLength;

    /// <summary>PRTS: prints the string at an offset in the read-only section, if it is terminated.</summary>
    internal static Fault PrintText(AssemblyMachine machine, int offset, List<VmEffect> effects)
    {
        ReadOnlySpan<byte> data = machine.Program.Data.AsSpan(0, machine.Program.DataLength);
        if (offset >= data.Length)
            return Fault.ReadOnlyBounds;
        int length = data[offset..].IndexOf((byte)0);
        return length < 0 ? Fault.ReadOnlyBounds : machine.Print(data.Slice(offset, length), effects);
    }

    internal static Fault PrintNumber(AssemblyMachine machine, Opcode opcode, int value, List<VmEffect> effects)
    {
        Span<byte> text = stackalloc byte[16];
        int length;
        if (opcode == Opcode.Prti)
            value.TryFormat(text, out length, default, CultureInfo.InvariantCulture);
        else
            length = (Rune.TryCreate(value, out Rune rune) ? rune : Rune.ReplacementChar).EncodeToUtf8(text);
        return machine.Print(text[..length], effects);
    }

    internal static Fault PrintFloat(AssemblyMachine machine, double value, List<VmEffect> effects)
    {
        Span<byte> text = stackalloc byte[32];
        value.TryFormat(text, out int length, "R", CultureInfo.InvariantCulture);
        return machine.Print(text[..length], effects);
    }

    /// <summary>Sets the pending request of READLN, ARG, CLOCK or RANDOM.</summary>
    /// <returns>False if the buffer for the reply is not within the heap.</returns>
    private static bool TryRequest(AssemblyMachine machine, ref int r, in Decoded op)
    {
        machine.Request = (Opcode)op.Code switch
        {
            Opcode.Readln => new(HostRequestKind.Line, 0, Unsafe.Add(ref r, op.B)),
            Opcode.Arg => new(HostRequestKind.Argument, Unsafe.Add(ref r, op.A), Unsafe.Add(ref r, op.C)),
            Opcode.Clock => new(HostRequestKind.Clock, 0, 0),
            _ => new(HostRequestKind.Random, 0, 0),
        };
        int address = (Opcode)op.Code switch
        {
            Opcode.Readln => Unsafe.Add(ref r, op.A),
            Opcode.Arg => Unsafe.Add(ref r, op.B),
            _ => 0,
        };
        return machine.IsInHeap(address, machine.Request.Bytes);
    }

    /// <summary>Recreates the pending request of a machine that was restored while waiting.</summary>
    internal static bool TryRequestAgain(AssemblyMachine machine)
    {
        ref Decoded op = ref machine.Program.Words[machine.Index];
        if ((Opcode)op.Code is Opcode.Clock)
            machine.EnsureFloats();
        return (Opcode)op.Code is Opcode.Readln or Opcode.Arg or Opcode.Clock or Opcode.Random
            && TryRequest(machine, ref MemoryMarshal.GetArrayDataReference(machine.EnsureIntegers()), in op);
    }

    [DoesNotReturn]
    private static void ThrowUnknown(int code) =>
        throw new UnreachableException($"The decoder never produces operation {code}.");
}
