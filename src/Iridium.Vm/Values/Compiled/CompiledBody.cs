using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>Runs a compiled function from one of its instructions.</summary>
/// <param name="machine">The machine, whose current frame is this function's.</param>
/// <param name="r">The frame's registers.</param>
/// <param name="fuel">
/// The remaining fuel, scaled by <see cref="Op.Bytes"/>, plus the instruction's offset in the function.
/// </param>
/// <param name="at">The instruction to start at, or <see cref="CompiledBody.Direct"/>.</param>
/// <returns>
/// The remaining fuel if a direct call returned. Otherwise <see cref="CompiledBody.Left"/>, and the machine holds the
/// next instruction.
/// </returns>
internal delegate long BodyCode(ValueMachine machine, ref Value r, long fuel, int at);

/// <summary>
/// A JIT-compiled function. It behaves like the interpreter, with the same fuel, frames and registers.
/// </summary>
/// <remarks>
/// Frames stay explicit: a call pushes one, as the interpreter does, and then invokes the callee's code. When the slice
/// ends or a rare case occurs, each compiled function simply returns, and no state has to be reconstructed.
/// </remarks>
internal sealed unsafe class CompiledBody
{
    /// <summary>
    /// Marks a call from compiled code: the result goes into the register before the window, and the caller pops the
    /// frame.
    /// </summary>
    public const int Direct = -1;

    public const long Left = long.MinValue;

    /// <summary>The maximum number of compiled frames on the native stack.</summary>
    private const int MaxDepth = 200;

    /// <summary>The number of arguments in a direct call, or -1 if direct calls are not possible.</summary>
    public readonly int Arguments;

    public readonly int Registers;

    public readonly BodyCode Code;

    private readonly Op* _start;
    private readonly int _length;

    public CompiledBody(FunctionBody body, Func<CompiledBody, BodyCode> compile)
    {
        Arguments = body.PlainArguments;
        Registers = body.Registers;
        _start = body.Start;
        _length = body.Code.Length;
        Code = compile(this);
    }

    /// <summary>Transfers control from the interpreter to the compiled code.</summary>
    public static void Enter(ValueMachine machine)
    {
        machine.MaxDirectCallDepth = Math.Min(machine.PlainFrames - 1, machine.Depth + MaxDepth);
        machine.Program.CompiledAt(machine.Next)!.Run(machine);
    }

    private void Run(ValueMachine machine) =>
        Code(machine, ref machine.Window, machine.Budget - (long)_start, (int)(machine.Next - _start));

    /// <summary>
    /// Has the machine execute one instruction, including any calls that it makes, until this function can resume.
    /// </summary>
    /// <returns>The instruction to resume at, or -1 to exit.</returns>
    internal int Execute(ValueMachine machine, long fuel, int at)
    {
        Op* op = _start + at;
        machine.Next = op;
        machine.Budget = fuel + (long)_start;
        machine.Meter.BeginInstruction();
        int depth = machine.Depth;
        int shallowest = machine.Shallowest;
        machine.Shallowest = depth;
        bool isDone = op->Plain == Opcode.Callv ? machine.CallRegisters(op) : machine.Execute(op);
        int next = !isDone ? Reenter(machine, depth) : machine.SettleAfter(op) ? at + 1 : -1;
        machine.Shallowest = Math.Min(machine.Shallowest, shallowest);
        return next;
    }

    /// <summary>Like <see cref="Execute"/> for NEXT, with a shortcut into and out of a compiled generator.</summary>
    internal int ExecuteNext(ValueMachine machine, long fuel, int at)
    {
        Op* op = _start + at;
        (int depth, int shallowest) = (machine.Depth, machine.Shallowest);
        if (machine.Register(op->B).Ref is not GeneratorObject generator || depth >= machine.MaxDirectCallDepth
            || !machine.TryResume(generator, op, fuel + (long)_start))
            return Execute(machine, fuel, at);
        machine.Shallowest = depth;
        if (machine.Budget > (long)machine.Next) machine.Program.CompiledAt(machine.Next)?.Run(machine);
        bool hasItem = machine.Next == op + 1 && machine.Depth == depth && !machine.HasPending && CanContinue(machine, depth);
        int next = hasItem ? at + 1 : Reenter(machine, depth);
        machine.Shallowest = Math.Min(machine.Shallowest, shallowest);
        return next;
    }

    /// <summary>Whether the frame at a depth still exists and the slice has not ended.</summary>
    private static bool CanContinue(ValueMachine machine, int depth) =>
        machine.Shallowest >= depth && machine.Stopped == Stop.OutOfFuel && machine.Budget > (long)machine.Next;

    private int Reenter(ValueMachine machine, int depth)
    {
        machine.Settle();
        while (CanContinue(machine, depth))
        {
            if (machine.HasPending)
            {
                machine.RunPending();
                machine.Settle();
            }
            else if (machine.Depth == depth)
            {
                long next = machine.Next - _start;
                return (ulong)next < (ulong)_length ? (int)next : -1;
            }
            else
            {
                // A call has started. If the callee is compiled, run it here so that this function resumes without the
                // interpreter.
                if (machine.Program.CompiledAt(machine.Next) is not { } callee)
                {
                    machine.Missed = machine.Next;
                    return -1;
                }
                if (machine.Depth >= machine.MaxDirectCallDepth) return -1;
                callee.Run(machine);
            }
        }
        return -1;
    }

    /// <summary>Exits compiled code at the end of the slice.</summary>
    internal static long Leave(CompiledBody body, ValueMachine machine, long fuel, int at)
    {
        machine.Next = body._start + at;
        machine.Budget = fuel + (long)body._start;
        return Left;
    }
}
