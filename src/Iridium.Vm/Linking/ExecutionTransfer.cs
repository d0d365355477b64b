using Iridium.Vm.Values;

namespace Iridium.Vm.Linking;

/// <summary>
/// Moves a call in progress to another machine, for a <see cref="HeapTransfer"/>. The objects are shared, not copied.
/// </summary>
internal static unsafe class ExecutionTransfer
{
    /// <summary>Takes the frames and the pending request.</summary>
    /// <param name="other">It is not changed.</param>
    /// <param name="relocation">Null if both machines run the same image.</param>
    public static void Take(ValueMachine machine, ValueMachine other, Relocation? relocation)
    {
        Drop(machine);
        if (other.Program.Loaded is { } loaded && other.Program != machine.Program)
            machine.Loader.OwnTables().IndexUnitsOf(loaded);
        machine.Output = other.Output;
        machine.Modules.MainNumber = relocation?.Modules[other.Modules.MainNumber] ?? other.Modules.MainNumber;
        if (other.IsSuspended)
        {
            machine.Stack.Values = [.. other.Stack.Values];
            machine.Stack.Frames = [.. other.Stack.Frames];
            machine.Stack.Depth = other.Stack.Depth;
            machine.Stack.Base = other.Stack.Base;
            machine.Exceptions.HandlingFrames = other.Exceptions.HandlingFrames;
            foreach (ref Frame frame in machine.Stack.Frames.AsSpan(1, machine.Stack.Depth))
            {
                frame.Call = Relocate(frame.Call);
                frame.InPlace = frame.InPlace?.ToArray();
            }
            machine.Next = Relocate(other.Next);
            machine.Stopped = other.Stopped;
            machine.Continuation = other.Continuation;
            machine.Exceptions.Uncaught = other.Exceptions.Uncaught;
        }
        machine.Stack.RecursionLimit = other.Stack.RecursionLimit;

        Op* Relocate(Op* op)
        {
            if (op is null || relocation is null)
                return op;
            if (op == other.Program.End)
                return machine.Program.End;
            FunctionBody from = other.Program.FunctionAt(op);
            if (from.Code.FindsGlobalsByName)
                return op;
            FunctionBody to = machine.Program.Functions[relocation.Functions[from.Number]];
            to.Prepare();
            return to.Start + (op - from.Start);
        }
    }

    /// <summary>
    /// Discards the frames. Unlike <see cref="HostControl.Abandon"/>, this leaves their generators as they are.
    /// </summary>
    public static void Drop(ValueMachine machine)
    {
        machine.Stack.Values.AsSpan().Clear();
        machine.Stack.Frames.AsSpan().Clear();
        machine.Stack.Depth = 0;
        machine.Stack.Base = 0;
        machine.Exceptions.HandlingFrames = 0;
        machine.Continuation.HasPending = false;
        machine.Result = Value.None;
        machine.Exceptions.Report = default;
        machine.Exceptions.Uncaught = null;
        machine.Stopped = Execution.Stop.Halted;
        machine.Continuation.Request = default;
        machine.Next = machine.Program.End;
    }
}
