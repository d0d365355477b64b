namespace Iridium.Vm.Values;

/// <remarks>What the host does with a program between its calls.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>The module whose functions the host calls.</summary>
    private int _main;

    /// <summary>Runs the statements of another module than the first, as if nothing had imported it.</summary>
    /// <exception cref="KeyNotFoundException">There is none of that name.</exception>
    internal void StartAt(string module)
    {
        ResumeAt(module);
        ModuleAt(_main);
        NameModule(_main);
        Begin(new FunctionObject(Program.Functions[Program.Modules[_main].Main], []));
    }

    /// <summary>Names that module again after a snapshot was restored.</summary>
    internal void ResumeAt(string module) => _main = module.Length == 0 ? 0 : Program.ModulesByName[module];

    /// <summary>A variable of that module, or an unbound value.</summary>
    internal Value FindVariable(string name) => FindInModule(ModuleAt(_main), name);

    internal ModuleObject MainModule => ModuleAt(_main);

    internal void SetVariable(string name, Value value) => SetInModule(ModuleAt(_main), name, value);

    /// <summary>The index of that module in the image.</summary>
    internal int MainModuleNumber => _main;

    internal void BeginTopLevelCode() => Begin(new FunctionObject(Program.Functions[Program.Modules[0].Main], []));

    /// <summary>Drops whatever is under way: no handler runs, and the variables stay as they are.</summary>
    internal void Abandon()
    {
        LeaveFrames();
        Stack.AsSpan().Clear();
        (Stopped, Fault, Request) = (Execution.Stop.Halted, Execution.Fault.None, default);
    }
}
