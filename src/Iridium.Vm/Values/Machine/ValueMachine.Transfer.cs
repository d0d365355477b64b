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
        FindInModule(Modules[_main] ?? new ModuleObject(Program.Modules[_main].Name, _main), name);

    /// <summary>Takes the frames and the pending request.</summary>
    /// <param name="other">It is not changed.</param>
    /// <param name="relocation">Null if both machines run the same image.</param>
    [Bounded("Only the host calls it, for an upgrade, and the memory limit bounds what it copies.")]
    internal void TakeExecutionFrom(ValueMachine other, Relocation? relocation)
    {
        DropExecution();
        if (other.Program.Loaded is { } loaded && other.Program != Program)
            OwnTables().IndexUnitsOf(loaded);
        (Output, _main) = (other.Output, relocation?.Modules[other._main] ?? other._main);
        if (other.IsSuspended)
        {
            (Stack, Frames, Depth, Base, _handling) = (
                [.. other.Stack],
                [.. other.Frames],
                other.Depth,
                other.Base,
                other._handling
            );
            foreach (ref Frame frame in Frames.AsSpan(1, Depth))
            {
                frame.Call = Relocate(frame.Call);
                frame.InPlace = frame.InPlace?.ToArray();
            }
            Next = Relocate(other.Next);
            (Stopped, Request, _replyKind, Uncaught) = (other.Stopped, other.Request, other._replyKind, other.Uncaught);
            (HasPending, _pendingKind, _callee, _arguments, _keywords) = (
                other.HasPending,
                other._pendingKind,
                other._callee,
                other._arguments,
                other._keywords
            );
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
        (Depth, Base, _handling, HasPending, Result, Report, Uncaught) = (0, 0, 0, false, Value.None, default, null);
        (Stopped, Request) = (Execution.Stop.Halted, default);
        Next = Program.End;
    }

    /// <summary>
    /// Gives this machine each module that the other has imported and the image has, and records which object replaces
    /// which.
    /// </summary>
    [Bounded("Only the host calls it, for an upgrade, and the memory limit bounds what it copies.")]
    internal void TakeModulesFrom(
        ValueMachine other,
        Relocation relocation,
        Dictionary<HeapObject, HeapObject> replacements
    )
    {
        foreach (ModuleObject module in other.Modules.OfType<ModuleObject>().Concat(other._libraryModules.Values))
        {
            if (!module.IsLibrary && relocation.Modules[module.Number] < 0)
                continue;
            if ((module.IsLibrary ? ModuleOf(module.Name) : ModuleAt(relocation.Modules[module.Number])) is not { } own)
                continue;
            own.Identity = module.Identity;
            for (int index = 0; module.Attributes is { } attributes && index < attributes.End; index++)
            {
                if (
                    attributes.IsAt(index)
                    && attributes.KeyAt(index).String is { } name
                    && Program.SlotOf(own.Number, name) < 0
                )
                    (own.Attributes ??= new DictObject(Meter)).Set(Meter, name, attributes.ItemAt(index));
            }
            replacements[module] = own;
        }
    }

    /// <summary>The native modules that have been imported.</summary>
    internal IEnumerable<ModuleObject> NativeModules => _libraryModules.Values;

    /// <summary>
    /// Makes the marks that this machine hands out higher than any of the other's, so that it can traverse the other's
    /// objects.
    /// </summary>
    internal void ContinueMarksOf(ValueMachine other) => _lastMark = Math.Max(_lastMark, other._lastMark);
}
