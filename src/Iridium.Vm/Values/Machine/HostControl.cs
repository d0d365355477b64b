namespace Iridium.Vm.Values;

/// <summary>Operations that the host performs on a machine between calls.</summary>
internal static class HostControl
{
    /// <summary>Runs a module's top-level code as the main module, in place of module 0.</summary>
    /// <exception cref="KeyNotFoundException">The module does not exist.</exception>
    public static void StartAt(ValueMachine machine, string module)
    {
        ResumeAt(machine, module);
        machine.Modules.At(machine.Modules.MainNumber);
        machine.Modules.NameModule(machine.Modules.MainNumber);
        machine.Begin(
            new FunctionObject(machine.Program.Functions[machine.Program.Modules[machine.Modules.MainNumber].Main], [])
        );
    }

    /// <summary>Selects the main module again after a snapshot is restored.</summary>
    public static void ResumeAt(ValueMachine machine, string module) =>
        machine.Modules.MainNumber = module.Length == 0 ? 0 : machine.Program.ModulesByName[module];

    public static void BeginTopLevelCode(ValueMachine machine) =>
        machine.Begin(new FunctionObject(machine.Program.Functions[machine.Program.Modules[0].Main], []));

    /// <summary>
    /// Drops the program's variables, so that they can be collected before a replacement for this machine is restored.
    /// </summary>
    public static void Discard(ValueMachine machine)
    {
        machine.Globals.AsSpan().Clear();
        machine.Stack.Values.AsSpan().Clear();
        machine.Result = default;
    }

    /// <summary>
    /// Drops the references by which dead registers and caches keep unreachable objects alive. A snapshot holds none of
    /// them, so the program cannot observe this. Call it only between slices.
    /// </summary>
    public static void ReleaseGarbage(ValueMachine machine)
    {
        machine.DeadRegisters.ForgetArguments();
        machine.DeadRegisters.Clear(machine);
        machine.Members.InvalidateLookups();
        machine.CacheFiller.DropInlineCaches();
        machine.Continuation.Release();
        machine.Heap.Caches.Drop();
    }

    /// <summary>Drops the call in progress. No handler runs, and the variables stay as they are.</summary>
    public static void Abandon(ValueMachine machine)
    {
        if (machine.Exceptions.IsReporting)
            Recursion.SetLimit(machine, machine.Stack.RecursionLimit - Unwinder.ReportDepth);
        NotifyAborted(machine);
        machine.LeaveFrames();
        machine.Stack.Values.AsSpan().Clear();
        machine.Exceptions.Uncaught = null;
        machine.Continuation.Outcome = NativeOutcome.Nothing;
        machine.Stopped = Execution.Stop.Halted;
        machine.Fault = Execution.Fault.None;
        machine.Continuation.Request = default;
    }

    /// <summary>
    /// Tells the library's objects in live registers that their call is dropped, innermost first, as <c>with</c> blocks
    /// would end.
    /// </summary>
    private static void NotifyAborted(ValueMachine machine)
    {
        // An exception has already run the handlers.
        for (int depth = machine.Stopped == Execution.Stop.Raised ? 0 : machine.Stack.Depth; depth > 0; depth--)
        {
            (FunctionBody body, int instruction, _) = machine.FrameAt(depth);
            for (int register = machine.Stack.CountRegisters(depth) - 1; register >= body.Variables; register--)
                if (machine.IsLive(body, depth, instruction, register))
                    (machine.Stack.RegisterOf(depth, register).Ref as LibraryObject)?.OnCallAborted(machine.Heap);
        }
    }
}
