using Iridium.Palladium.Linkage;
using Iridium.Vm.Isa;
using Iridium.Vm.Linking;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Finds the stubs of earlier versions that a program can still call. It uses no fuel.</summary>
/// <remarks>
/// An image keeps its old code until the next upgrade, and so do the variables that only this code reads. They count
/// only while the rest of the state reaches the code, or a workflow that has finished would be reported for ever.
/// </remarks>
internal sealed class OldHostCalls
{
    private readonly HashSet<FunctionBody> _runnable = [];
    private readonly GeneratorObject[] _waiting;

    /// <param name="called">The functions of the main module that its timers and queued calls name.</param>
    public OldHostCalls(ValueMachine machine, IEnumerable<string> called)
    {
        Machine = machine;
        _waiting = [.. Walk(called).OfType<GeneratorObject>().Where(one => !one.IsCompleted && IsOld(one.Body))];
        foreach ((int index, FunctionBody stub) in StubsOf(machine.Program).Index())
            Mask |= _runnable.Contains(stub) ? BitOf(index) : 0;
    }

    public ValueMachine Machine { get; }

    /// <summary>Has the <see cref="BitOf"/> each that can be called, by its index in <see cref="StubsOf"/>.</summary>
    public long Mask { get; }

    /// <summary>A search reads the whole heap, so it is repeated only when half of the old code has ended.</summary>
    public bool IsOutdated => 2 * _waiting.Count(one => one.IsCompleted) >= Math.Max(1, _waiting.Length);

    /// <summary>The last bit stands for all further stubs.</summary>
    public static long BitOf(int index) => 1L << Math.Min(index, 62);

    public static IEnumerable<FunctionBody> StubsOf(ProgramCode program) =>
        program.Functions.Where(one => IsOld(one) && HostImports.IsHostFunction(program, one.Code));

    private static bool IsOld(FunctionBody function) => function.Code.Retained is { } old && CanCallHost(old.Lines);

    /// <summary>The stubs of host modules count as library code.</summary>
    private static bool CanCallHost(ModuleCode module) =>
        !module.IsLibrary || module.File.EndsWith(".pyi", StringComparison.Ordinal);

    private IReadOnlyList<HeapObject> Walk(IEnumerable<string> called)
    {
        ProgramCode program = Machine.Program.Base;
        Queue<FunctionBody> unscanned = [];
        HashSet<string> names = [];
        // See StubChanges.Copy. Such a module has all the stubs of its version, and old code calls only some.
        bool IsCopy(HeapObject item) =>
            item is ModuleObject { Number: ModuleObject.Dynamic } module
            && program.ModulesByName.ContainsKey(module.Name);
        var walker = new HeapWalker(Machine)
        {
            OnFunction = Keep,
            StopsAt = item => item == Machine.Singletons || IsCopy(item),
        };
        (int Slot, Value Value)[] retained =
        [
            .. from slot in Enumerable.Range(program.Own.Globals, program.Globals.Length - program.Own.Globals)
            where CanCallHost(program.Modules[program.Globals[slot].Module])
            select (slot, Machine.Globals[slot]),
        ];
        // The retained variables are not roots.
        Array.ForEach(retained, variable => Machine.Globals[variable.Slot] = default);
        MachineFields.Visit(Machine, walker);
        Array.ForEach(retained, variable => Machine.Globals[variable.Slot] = variable.Value);
        foreach ((_, Value value) in UpgradeRecord.LibraryStateOf(Machine))
            walker.Add(value);
        foreach (string function in called)
            walker.Add(Machine.Globals.ElementAtOrDefault(program.SlotOf(Machine.Modules.MainNumber, function)));
        foreach (TracebackEntry frame in Machine.Introspection.CallsOf(default))
            Keep(Machine.Program.Functions[frame.Function], canRun: true);
        for (int found = -1; found != walker.Objects.Count + _runnable.Count; )
        {
            found = walker.Objects.Count + _runnable.Count;
            for (walker.Walk(); unscanned.TryDequeue(out FunctionBody? function); walker.Walk())
                Scan(function);
            // As in Retention, an attribute of a module is judged by its name.
            IEnumerable<(string Name, Value Value)> attributes = walker
                .Objects.Where(IsCopy)
                .SelectMany(copy => DictObject.NamedIn(copy.Attributes))
                .Concat(retained.Select(variable => (program.Globals[variable.Slot].Name, variable.Value)));
            foreach ((_, Value value) in attributes.Where(one => names.Contains(one.Name)).ToArray())
                walker.Add(value);
        }
        return walker.Objects;

        void Keep(FunctionBody function, bool canRun)
        {
            if (canRun && IsOld(function) && _runnable.Add(function))
                unscanned.Enqueue(function);
        }

        void Scan(FunctionBody function)
        {
            foreach (EncodedInstruction instruction in EncodedInstruction.AllOf(function))
            {
                if (instruction.KindOfD == OperandKind.Global)
                    walker.Add(Machine.Globals[instruction.D]);
                else if (instruction.KindOfD == OperandKind.Function)
                    Keep(program.Functions[instruction.D], canRun: true);
                else if (instruction.Opcode is Opcode.Getattr or Opcode.Method or Opcode.Importfrom or Opcode.Getname)
                    names.Add(program.Constants[instruction.D].String ?? "");
                else if (
                    instruction.Opcode == Opcode.Import
                    && program.ModulesByName.TryGetValue(program.Constants[instruction.D].String ?? "", out int module)
                )
                    Keep(program.Functions[program.Modules[module].Main], canRun: Machine.Modules.All[module] is null);
            }
        }
    }
}
