using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Isa;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Finds the old functions, removed variables and modules of the working image that the state still reaches.
/// </summary>
internal sealed class Retention(ValueMachine machine, UpgradeRunner runner)
{
    private readonly Queue<FunctionBody> _unscanned = [];

    /// <summary>
    /// The names that old code reads from any object. They keep the variables of those names in every module that is
    /// kept.
    /// </summary>
    private readonly HashSet<string> _attributes = ["__getattr__"];

    public HeapWalker Walker => field ??= new HeapWalker(machine) { OnFunction = Keep };

    public SortedSet<int> Functions { get; } = [];

    public SortedSet<int> Globals { get; } = [];

    public SortedSet<int> Modules { get; } = [];

    /// <summary>The slots that old code can read or write, including the new version's own.</summary>
    public HashSet<int> Reached { get; } = [];

    /// <summary>The retained functions that can still run. The others only provide lines for tracebacks.</summary>
    public HashSet<FunctionBody> Runnable { get; } = [];

    private ProgramCode Program => machine.Program;

    public void Keep(FunctionBody function, bool canRun)
    {
        if (function.Number < Program.Own.Functions || function.Code.Unit is not null)
            return;
        Functions.Add(function.Number);
        if (canRun && Runnable.Add(function))
            _unscanned.Enqueue(function);
    }

    public void KeepGlobal(int slot)
    {
        if (!Reached.Add(slot))
            return;
        if (slot >= Program.Own.Globals)
            Globals.Add(slot);
        KeepModule(Program.Globals[slot].Module);
        Walker.Add(machine.Globals[slot]);
    }

    /// <summary>Follows the heap, old code and removed variables until nothing new is found.</summary>
    public void Complete()
    {
        int CountFound() => Walker.Objects.Count + Reached.Count + Runnable.Count + Modules.Count;
        for (int seen = 0, before = -1; before != CountFound(); )
        {
            before = CountFound();
            Walker.Walk();
            for (; seen < Walker.Objects.Count; seen++)
                if (Walker.Objects[seen] is ModuleObject { IsLibrary: false } module)
                    KeepModule(module.Number);
            while (_unscanned.TryDequeue(out FunctionBody? function))
            {
                Scan(function);
                Walker.Walk();
            }
            runner.Charge((Program.Globals.Length - Program.Own.Globals) / 4);
            for (int slot = Program.Own.Globals; slot < Program.Globals.Length && Runnable.Count > 0; slot++)
            {
                (string name, int module) = Program.Globals[slot];
                bool isModuleKept = module < Program.Own.Modules || Modules.Contains(module);
                if (_attributes.Contains(name) && machine.Globals[slot].IsBound && isModuleKept)
                    KeepGlobal(slot);
            }
        }
    }

    /// <summary>
    /// The host calls into these modules by name, so they are kept whole if the new version does not have them.
    /// </summary>
    public void KeepEventLoop()
    {
        foreach (string name in (string[])[TasksModule.LoopModule, TasksModule.StepsModule, "_current"])
        {
            if (!Program.ModulesByName.TryGetValue(name, out int module) || module < Program.Own.Modules)
                continue;
            KeepImport(name);
            foreach ((_, int slot) in Program.Modules[module].Globals)
                KeepGlobal(slot);
        }
    }

    private void KeepModule(int module)
    {
        if (module < Program.Own.Modules || !Modules.Add(module))
            return;
        if (machine.Modules.All[module] is { } imported)
            Walker.Add(imported);
        if (Program.Modules[module].Name == TasksModule.LoopModule)
            KeepEventLoop();
    }

    private void KeepImport(string name)
    {
        foreach (string part in Code.ReachableCode.PackagesAround(name).Append(name))
        {
            if (!Program.ModulesByName.TryGetValue(part, out int module))
                continue;
            KeepModule(module);
            if (machine.Modules.All[module] is null)
                Keep(Program.Functions[Program.Modules[module].Main], canRun: true);
        }
    }

    private void Scan(FunctionBody function)
    {
        KeepModule(function.Code.Module);
        foreach (EncodedInstruction instruction in EncodedInstruction.AllOf(function))
        {
            if (instruction.KindOfD == OperandKind.Global)
                KeepGlobal(instruction.D);
            else if (instruction.KindOfD == OperandKind.Function)
                Keep(Program.Functions[instruction.D], canRun: true);
            else if (instruction.KindOfD == OperandKind.Constant && Program.Constants[instruction.D].String is { } name)
            {
                if (instruction.Opcode == Opcode.Import)
                    KeepImport(name);
                else if (instruction.Opcode is Opcode.Getattr or Opcode.Method or Opcode.Importfrom or Opcode.Getname)
                    _attributes.Add(name);
            }
        }
    }
}
