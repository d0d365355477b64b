using System.Runtime.CompilerServices;
using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>Runs a compiled function.</summary>
/// <param name="callee">
/// For a direct call, the function, bound method or class that is called, or the generator that is resumed.
/// </param>
/// <param name="arguments">For a direct call, the first argument, among the caller's locals.</param>
/// <param name="call">For a direct call, the calling instruction.</param>
/// <param name="entry">
/// The instruction at which the machine's current frame continues, or a negative <see cref="DirectCall"/>.
/// </param>
/// <returns>
/// What a direct call has returned or yielded. Otherwise the value is unbound: it is <see cref="DirectCall.Declined"/>
/// or <see cref="DirectCall.Exhausted"/>, or the machine holds the next instruction.
/// </returns>
internal unsafe delegate Value BodyCode(ValueMachine machine, object? callee, Value* arguments, Op* call, int entry);

/// <summary>
/// Encodes how compiled code calls other compiled code. The callee pushes its own frame, and pops it when it returns.
/// </summary>
internal static class DirectCall
{
    /// <summary>
    /// The <see cref="Value.Bits"/> of an unbound result if the callee has changed nothing, and the machine must make
    /// the call.
    /// </summary>
    public const long Declined = 1;

    /// <summary>
    /// The <see cref="Value.Bits"/> of an unbound result if a generator has returned to a NEXT or DELEGATE, and has
    /// popped its frame.
    /// </summary>
    public const long Exhausted = 2;

    /// <summary>The bits of an entry that tell whether the arguments are the parameters, in order.</summary>
    public const int SignatureMask = int.MinValue | NeedsBinding | CountMask;

    private const int CountMask = 0x1FF,
        DistanceShift = 9,
        KindShift = 18,
        NeedsBinding = 1 << 30;

    /// <param name="kind">How the calling instruction uses the result.</param>
    /// <param name="count">The number of arguments. A generator has none.</param>
    /// <param name="distance">The register of the caller at which the callee's frame begins.</param>
    /// <param name="needsBinding">Whether there are keyword arguments, or the callee is not a plain function.</param>
    public static int Of(ReturnKind kind, int count, int distance, bool needsBinding = false) =>
        int.MinValue | count | distance << DistanceShift | (int)kind << KindShift | (needsBinding ? NeedsBinding : 0);

    public static int CountOf(int entry) => entry & CountMask;

    public static int DistanceOf(int entry) => entry >> DistanceShift & CountMask;

    public static ReturnKind KindOf(int entry) => (ReturnKind)(entry >> KindShift);
}

/// <summary>
/// A JIT-compiled function. It behaves like the interpreter, with the same fuel, frames and registers.
/// </summary>
/// <remarks>
/// While the code runs, the frame's registers are in its <see cref="Locals"/>, where the machine finds them through
/// <see cref="Frame.Locals"/>. The machine can therefore execute any instruction for it, and run any callee, without
/// unwinding. When the slice ends, each function moves its registers to the machine's stack and returns.
/// </remarks>
internal sealed unsafe class CompiledBody
{
    /// <summary>
    /// The part of the thread's stack that compiled calls may use. Deeper recursion unwinds them and starts again.
    /// </summary>
    private const int MaxStackBytes = 64 << 10;

    /// <summary>How often code may meet operands that it was not compiled for before it is discarded.</summary>
    private const int MaxMisses = 400;

    private readonly Op* _start;
    private readonly Tiering _tiering;
    private readonly Feedback[] _assumed;
    private int _misses;

    public CompiledBody(FunctionBody body, Tiering tiering, Feedback[] feedback, bool mayBeDiscarded)
    {
        _start = body.Start;
        _tiering = tiering;
        _assumed = feedback;
        _misses = mayBeDiscarded ? 0 : MaxMisses;
        Code = BodyCompiler.Compile(body, feedback, this);
    }

    public BodyCode Code { get; }

    /// <summary>
    /// Transfers control from the interpreter to the compiled code, until the current frame ends or the slice does.
    /// </summary>
    /// <returns>False if the thread's stack is too deep. Compiled callers then exit too.</returns>
    public bool TryEnter(ValueMachine machine)
    {
        int depth = machine.Stack.Depth;
        // After an exception, an interpreter that compiled code has called can be running a frame below all compiled
        // ones.
        machine.Stack.LowestCompiled =
            machine.Stack.StackLimit == 0 ? depth : Math.Min(depth, machine.Stack.LowestCompiled);
        if (machine.Stack.StackLimit != 0)
            return TryRun(machine);
        machine.Stack.StackLimit = (nuint)(&depth) - MaxStackBytes;
        bool hasRun;
        try
        {
            hasRun = TryRun(machine);
        }
        // A filter runs before the stack is unwound, while the locals still exist.
        catch when (machine.Stack.SpillAll())
        {
            throw;
        }
        finally
        {
            machine.Stack.StackLimit = 0;
        }
        machine.Stack.CheckSpilled();
        return hasRun;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryRun(ValueMachine machine)
    {
        if (!HasStack(machine))
            return false;
        machine.IsInFastPath = true;
        Code(machine, null, null, null, (int)(machine.Next - _start));
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool HasStack(ValueMachine machine)
    {
        byte marker;
        if ((nuint)(&marker) > machine.Stack.StackLimit)
            return true;
        machine.Stack.StackLimit = nuint.MaxValue;
        return false;
    }

    /// <summary>Has the machine execute an instruction whose operands the code was not compiled for.</summary>
    /// <returns>The same as <see cref="Continue"/>.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal int Fallback(ValueMachine machine, Value* locals, int depth, int at)
    {
        Op* op = _start + at;
        if (_misses < MaxMisses && _tiering.Record(machine, op) != _assumed[at].Seen)
        {
            int misses = Interlocked.Increment(ref _misses);
            if (misses == MaxMisses)
                _tiering.Discard();
        }
        return CompiledSteps.Perform(machine, op) ? at + 1 : Continue(machine, locals, depth);
    }

    /// <summary>Runs the machine, and any calls that it has begun, until this function can resume.</summary>
    /// <returns>
    /// The instruction to resume at, or -1 if the frame has ended or has moved to the machine's stack.
    /// </returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal int Continue(ValueMachine machine, Value* locals, int depth)
    {
        while (machine.Stack.Depth >= depth && machine.Stack.Frames[depth].Locals == locals)
        {
            if (machine.Settle() <= (long)machine.Next || machine.Stopped != Stop.OutOfFuel)
                return Exit(machine, depth);
            if (machine.Continuation.HasPending)
                machine.Continuation.RunPending(machine);
            else if (machine.Stack.Depth == depth)
            {
                machine.Stack.Frames[depth].FirstMoved = 0;
                machine.IsInFastPath = true;
                return (int)(machine.Next - _start);
            }
            else if (machine.Program.FunctionAt(machine.Next).Compiled is { } callee)
            {
                if (!callee.TryRun(machine))
                    return Exit(machine, depth);
            }
            else if (!TryInterpret(machine))
                return Exit(machine, depth);
        }
        return -1;
    }

    private static bool TryInterpret(ValueMachine machine)
    {
        if (!HasStack(machine))
            return false;
        machine.Missed = machine.Next;
        ValueInterpreter.Loop(machine);
        return true;
    }

    private static int Exit(ValueMachine machine, int depth)
    {
        machine.Stack.Spill(depth);
        return -1;
    }

    /// <summary>Exits at the end of the slice.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal void Suspend(ValueMachine machine, int at)
    {
        machine.Next = _start + at;
        machine.Stack.Spill(machine.Stack.Depth);
    }
}
