namespace Iridium.Vm.Values;

/// <remarks>
/// Takes over parts of another machine's state, for a <see cref="HeapTransfer"/>. The objects are shared, not copied.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// Whether the machine runs top-level code or a migration for an upgrade. It is not part of a snapshot.
    /// </summary>
    internal bool IsUpgrading { get; set; }

    /// <summary>
    /// Lets an upgrade see where code draws from a random generator, which needs no request to the host once it is
    /// seeded.
    /// </summary>
    internal Action<ValueMachine>? DrawingRandom { get; set; }

    /// <summary>Whether a call or top-level code has started and not ended.</summary>
    internal bool IsSuspended => Depth > 0 && Stopped is Execution.Stop.Waiting or Execution.Stop.OutOfFuel;

    /// <summary>
    /// Like <see cref="FindVariable"/>, but does not create the main module's object, which would change the next
    /// snapshot.
    /// </summary>
    internal Value PeekVariable(string name) =>
        Modules.GetVariable(
            Modules.All[Modules.MainNumber]
                ?? new ModuleObject(Program.Modules[Modules.MainNumber].Name, Modules.MainNumber),
            name
        );

    /// <summary>Takes the frames and the pending request.</summary>
    /// <param name="other">It is not changed.</param>
    /// <param name="relocation">Null if both machines run the same image.</param>
    [Bounded("Only the host calls it, for an upgrade, and the memory limit bounds what it copies.")]
    internal void TakeExecutionFrom(ValueMachine other, Relocation? relocation)
    {
        DropExecution();
        if (other.Program.Loaded is { } loaded && other.Program != Program)
            Loader.OwnTables().IndexUnitsOf(loaded);
        Output = other.Output;
        Modules.MainNumber = relocation?.Modules[other.Modules.MainNumber] ?? other.Modules.MainNumber;
        if (other.IsSuspended)
        {
            Stack = [.. other.Stack];
            Frames = [.. other.Frames];
            Depth = other.Depth;
            Base = other.Base;
            Exceptions.HandlingFrames = other.Exceptions.HandlingFrames;
            foreach (ref Frame frame in Frames.AsSpan(1, Depth))
            {
                frame.Call = Relocate(frame.Call);
                frame.InPlace = frame.InPlace?.ToArray();
            }
            Next = Relocate(other.Next);
            Stopped = other.Stopped;
            Request = other.Request;
            _replyKind = other._replyKind;
            Exceptions.Uncaught = other.Exceptions.Uncaught;
            HasPending = other.HasPending;
            _pendingKind = other._pendingKind;
            _callee = other._callee;
            _arguments = other._arguments;
            _keywords = other._keywords;
        }
        RecursionLimit = other.RecursionLimit;

        Op* Relocate(Op* op)
        {
            if (op is null || relocation is null)
                return op;
            if (op == other.Program.End)
                return Program.End;
            FunctionBody from = other.Program.FunctionAt(op);
            if (from.Code.FindsGlobalsByName)
                return op;
            FunctionBody to = Program.Functions[relocation.Functions[from.Number]];
            to.Prepare();
            return to.Start + (op - from.Start);
        }
    }

    /// <summary>Discards the frames. Unlike <see cref="Abandon"/>, this leaves their generators as they are.</summary>
    [Bounded("Only the host calls it, and the stack has at most half the memory limit.")]
    internal void DropExecution()
    {
        Stack.AsSpan().Clear();
        Frames.AsSpan().Clear();
        Depth = 0;
        Base = 0;
        Exceptions.HandlingFrames = 0;
        HasPending = false;
        Result = Value.None;
        Exceptions.Report = default;
        Exceptions.Uncaught = null;
        Stopped = Execution.Stop.Halted;
        Request = default;
        Next = Program.End;
    }
}
