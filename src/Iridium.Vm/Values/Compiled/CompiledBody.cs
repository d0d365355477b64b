using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>Runs a function from one of its instructions on.</summary>
/// <param name="machine">Stands in it.</param>
/// <param name="r">Its registers.</param>
/// <param name="fuel">What is left, in <see cref="Op.Bytes"/> an instruction, and how far the instruction is from the first.</param>
/// <param name="at">The instruction, or <see cref="CompiledBody.Direct"/>.</param>
/// <returns>
/// Of a direct call that has returned: the fuel that is left. Else <see cref="CompiledBody.Left"/>: the machine says where to go on.
/// </returns>
internal delegate long BodyCode(ValueMachine machine, ref Value r, long fuel, int at);

/// <summary>A function as machine code. It does the same as the interpreter, with the same fuel, frames and registers.</summary>
/// <remarks>
/// Frames stay explicit: a call opens one as the interpreter does, and then calls the callee's code. So whoever has to stop, since the
/// slice is over or something rare happens, just returns, and whoever called it does too. Nothing has to be put in order then.
/// </remarks>
internal sealed unsafe class CompiledBody
{
    /// <summary>Compiled code called: the result goes into the register in front of the window, and the caller closes the frame.</summary>
    public const int Direct = -1;

    public const long Left = long.MinValue;

    /// <summary>How many frames may be open on the native stack.</summary>
    private const int MaxDepth = 200;

    /// <summary>How many arguments a direct call has; -1 if there is none.</summary>
    public readonly int Arguments;

    /// <summary>How many parameters <see cref="FastPaths.Bind"/> has to fill; -1 if the machine has to.</summary>
    public readonly int Parameters;

    public readonly int Registers;

    public readonly BodyCode Code;

    private readonly Op* _start;
    private readonly int _length;

    public CompiledBody(FunctionBody body, Func<CompiledBody, BodyCode> compile)
    {
        Arguments = body.PlainArguments;
        Parameters = body.Code.Parameters.Length == body.Code.Positional && !body.MakesGenerator ? body.Code.Positional : -1;
        Registers = body.Registers;
        _start = body.Start;
        _length = body.Code.Length;
        Code = compile(this);
    }

    /// <summary>The interpreter has come to an instruction that goes on here.</summary>
    public static void Enter(ValueMachine machine)
    {
        machine.MaxDirectCallDepth = Math.Min(machine.PlainFrames - 1, machine.Depth + MaxDepth);
        machine.Program.CompiledAt(machine.Next)!.Run(machine);
    }

    private void Run(ValueMachine machine) =>
        Code(machine, ref machine.Window, machine.Budget - (long)_start, (int)(machine.Next - _start));

    /// <summary>Lets the machine do an instruction, and whatever follows from it until this function goes on.</summary>
    /// <returns>The instruction to go on with, or -1 to leave.</returns>
    internal int Execute(ValueMachine machine, long fuel, int at)
    {
        Op* op = _start + at;
        machine.Next = op;
        machine.Budget = fuel + (long)_start;
        machine.Meter.BeginInstruction();
        int depth = machine.Depth;
        int shallowest = machine.Shallowest;
        machine.Shallowest = depth;
        bool isNative = op->Plain == Opcode.Callv && op->D == -1 && machine.Register(op->A).Ref is not FunctionObject;
        bool isDone = isNative ? machine.CallNative(op) : op->Plain == Opcode.Next ? machine.NextItem(op) : machine.Execute(op);
        int next = !isDone ? ComeBack(machine, depth) : machine.SettleAfter(op) ? at + 1 : -1;
        machine.Shallowest = Math.Min(machine.Shallowest, shallowest);
        return next;
    }

    /// <summary>The same for NEXT, with a short way into a compiled generator and back.</summary>
    internal int ExecuteNext(ValueMachine machine, long fuel, int at)
    {
        Op* op = _start + at;
        (int depth, int shallowest) = (machine.Depth, machine.Shallowest);
        if (machine.Register(op->B).Ref is not GeneratorObject { Body.Compiled: { } code } generator || depth >= machine.MaxDirectCallDepth
            || !machine.TryResume(generator, op, fuel + (long)_start))
            return Execute(machine, fuel, at);
        machine.Shallowest = depth;
        if (machine.Budget > (long)machine.Next) code.Run(machine);
        bool hasItem = machine.Next == op + 1 && machine.Depth == depth && !machine.HasPending && CanContinue(machine, depth);
        int next = hasItem ? at + 1 : ComeBack(machine, depth);
        machine.Shallowest = Math.Min(machine.Shallowest, shallowest);
        return next;
    }

    /// <summary>Whether the frame at a depth is still there, and the slice is not over.</summary>
    private static bool CanContinue(ValueMachine machine, int depth) =>
        machine.Shallowest >= depth && machine.Stopped == Stop.OutOfFuel && machine.Budget > (long)machine.Next;

    private int ComeBack(ValueMachine machine, int depth)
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
                // A call has begun. If it can run here, this function goes on behind it without the interpreter.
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

    /// <summary>The slice is over.</summary>
    internal static long Leave(CompiledBody body, ValueMachine machine, long fuel, int at)
    {
        machine.Next = body._start + at;
        machine.Budget = fuel + (long)body._start;
        return Left;
    }
}
