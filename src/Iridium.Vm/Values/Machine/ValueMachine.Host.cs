using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <remarks>Operations that the host performs between calls.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>Runs a module's top-level code as the main module, in place of module 0.</summary>
    /// <exception cref="KeyNotFoundException">The module does not exist.</exception>
    internal void StartAt(string module)
    {
        ResumeAt(module);
        Modules.At(Modules.MainNumber);
        Modules.NameModule(Modules.MainNumber);
        Begin(new FunctionObject(Program.Functions[Program.Modules[Modules.MainNumber].Main], []));
    }

    /// <summary>Selects the main module again after a snapshot is restored.</summary>
    internal void ResumeAt(string module) =>
        Modules.MainNumber = module.Length == 0 ? 0 : Program.ModulesByName[module];

    /// <summary>Returns a variable of the main module, or an unbound value.</summary>
    internal Value FindVariable(string name) => Modules.GetVariable(Modules.Main, name);

    internal void SetVariable(string name, Value value) => Modules.SetVariable(Modules.Main, name, value);

    internal void BeginTopLevelCode() => Begin(new FunctionObject(Program.Functions[Program.Modules[0].Main], []));

    /// <summary>
    /// Drops the program's variables, so that they can be collected before a replacement for this machine is restored.
    /// </summary>
    [Bounded("Only the host calls it, and the stack has at most half the memory limit.")]
    internal void Discard()
    {
        Globals.AsSpan().Clear();
        Stack.AsSpan().Clear();
        Result = default;
    }

    /// <summary>
    /// The memory of the register and frame arrays, which no count includes and which stay as large as the deepest call
    /// made them.
    /// </summary>
    internal long StackBytes =>
        (long)Stack.Length * Unsafe.SizeOf<Value>() + (long)Frames.Length * Unsafe.SizeOf<Frame>();

    /// <summary>
    /// Drops the references by which dead registers and caches keep unreachable objects alive. A snapshot holds none of
    /// them, so the program cannot observe this. Call it only between slices.
    /// </summary>
    [Bounded("Only the host calls it, and the stack has at most half the memory limit.")]
    internal void ReleaseGarbage()
    {
        _native = default;
        ClearDeadSlots();
        Members.InvalidateLookups();
        CacheFiller.DropInlineCaches();
        Binder.ClearArguments();
        ReleaseOutcome();
        Meter.Caches.Drop();
    }

    /// <summary>Drops the call in progress. No handler runs, and the variables stay as they are.</summary>
    [Bounded("Only the host calls it, and the stack has at most half the memory limit.")]
    internal void Abandon()
    {
        if (Exceptions.IsReporting)
            LimitRecursion(RecursionLimit - Unwinder.ReportDepth);
        NotifyAborted();
        LeaveFrames();
        Stack.AsSpan().Clear();
        Exceptions.Uncaught = null;
        Outcome = NativeOutcome.Nothing;
        Stopped = Execution.Stop.Halted;
        Fault = Execution.Fault.None;
        Request = default;
    }

    /// <summary>
    /// Tells the library's objects in live registers that their call is dropped, innermost first, as <c>with</c> blocks
    /// would end.
    /// </summary>
    [Bounded("Only the host causes it, and the stack has at most half the memory limit.")]
    private void NotifyAborted()
    {
        // An exception has already run the handlers.
        for (int depth = Stopped == Execution.Stop.Raised ? 0 : Depth; depth > 0; depth--)
        {
            (FunctionBody body, int instruction, _) = FrameAt(depth);
            for (int register = CountRegisters(depth) - 1; register >= body.Variables; register--)
                if (IsLive(body, depth, instruction, register))
                    (RegisterOf(depth, register).Ref as LibraryObject)?.OnCallAborted(Meter);
        }
    }
}
