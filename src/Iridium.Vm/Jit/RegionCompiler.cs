using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

/// <summary>
/// Compiles one region to IL, with blocks in code order. For anything that compiled code does not handle (a fault, a
/// print, a lack of room), it stores the whole state and exits before the instruction, and the interpreter executes it.
/// Compiled code therefore never decides what is a fault.
/// </summary>
internal sealed partial class RegionCompiler(
    RegionGraph graph,
    ILGenerator il,
    SpeculatedConstants constants,
    bool checksFuel
) : IlWriter(il)
{
    private readonly record struct Exit(
        int Index,
        RegisterCachingScope? Scope,
        bool? Flag,
        bool MayEndSlice,
        Deferred Deferred,
        VirtualStack Stack
    );

    // The arguments of RegionCode that follow the machine.
    private static readonly IlVariable IntegerFile = IlVariable.Argument(1);
    private static readonly IlVariable FloatFile = IlVariable.Argument(2);
    private static readonly IlVariable Fuel = IlVariable.Argument(3);
    private static readonly IlVariable EntryNumber = IlVariable.Argument(4);

    private readonly RegionGraph _graph = graph;
    private readonly SpeculatedConstants _constants = constants;
    private readonly RegisterCachingScope?[] _scopes = new RegisterCachingScopes(graph, constants).Choose();
    private readonly Dictionary<int, Label> _blocks = graph.Leaders.ToDictionary(index => index, _ => il.DefineLabel());
    private readonly int[] _entries = [.. graph.Leaders.Where(graph.IsEntry)];
    private readonly Dictionary<Exit, Label> _exits = [];

    /// <summary>The fields of the machine that the prologue has copied to locals, and the epilogue stores.</summary>
    private readonly List<(IlVariable Field, IlExpression Value)> _cachedFields = [];

    private readonly IlVariable _flag = IlVariable.Local(il, typeof(int));
    private readonly IlVariable _exitIndex = IlVariable.Local(il, typeof(int));

    // Counts of slots are 64 bits wide here, so that an address is one instruction and needs no widening.
    private readonly IlVariable _depth = IlVariable.Local(il, typeof(long));
    private readonly IlVariable _frame = IlVariable.Local(il, typeof(long));
    private readonly IlVariable _slot = IlVariable.Local(il, typeof(long));
    private readonly IlVariable _stack = IlVariable.Local(il, typeof(int).MakeByRefType());
    private readonly IlVariable _stackRoom = IlVariable.Local(il, typeof(long));
    private readonly IlVariable _counter = IlVariable.Local(il, typeof(int));
    private readonly IlVariable _remainder = IlVariable.Local(il, typeof(int));
    private readonly IlVariable _heap = IlVariable.Local(il, typeof(byte).MakeByRefType());

    /// <summary>The address of the last i32 in the allocated heap, or a negative number if there is none.</summary>
    private readonly IlVariable _heapTop = IlVariable.Local(il, typeof(long));
    private readonly IlVariable _data = IlVariable.Local(il, typeof(byte[]));
    private readonly IlVariable _jumpAddress = IlVariable.Local(il, typeof(int));
    private readonly IlVariable _memoryAddress = IlVariable.Local(il, typeof(long));
    private readonly IlVariable _quotient = IlVariable.Local(il, typeof(int));

    /// <summary>The index of the instruction being emitted.</summary>
    private int _current;

    /// <summary>The flag's value if it is known at compile time; null if it is in its local.</summary>
    private bool? _knownFlag;

    private bool UsesFrame => Uses(Opcode.Call, Opcode.Callr, Opcode.Ret, Opcode.Retn, Opcode.Lds, Opcode.Sts);

    private bool UsesStack =>
        UsesFrame || Uses(Opcode.Push, Opcode.Pop, Opcode.Enter, Opcode.Drop, Opcode.Pushf, Opcode.Popf);

    /// <summary>Runs the stages in order: basic blocks, register-caching scopes, prologue, body and exits.</summary>
    public static CompiledRegion Compile(DecodedProgram program, int start, int end, bool checksFuel, bool speculates)
    {
        var graph = new RegionGraph(program, start, end);
        Type[] parameters =
        [
            .. typeof(RegionCode).GetMethod("Invoke")!.GetParameters().Select(one => one.ParameterType),
        ];
        var method = new DynamicMethod(
            $"iridium_{start}",
            typeof(long),
            parameters,
            typeof(RegionCompiler).Module,
            skipVisibility: true
        )
        {
            InitLocals = false,
        };
        SpeculatedConstants constants = speculates ? SpeculatedConstants.Of(program, graph) : SpeculatedConstants.None;
        var compiler = new RegionCompiler(graph, method.GetILGenerator(), constants, checksFuel);
        compiler.DeclareScopes();
        compiler.WriteGuards();
        compiler.WritePrologue();
        compiler.WriteBody();
        compiler.WriteExits();

        short[] entries = new short[end - start];
        Array.Fill(entries, (short)-1);
        foreach ((int number, int index) in compiler._entries.Index())
            entries[index - start] = (short)number;

        // .NET translates a dynamic method to machine code at its first call, which takes far longer than emitting it.
        // The compiling thread makes that call, without a machine, so that no program's thread has to wait for it.
        RegionCode code = method.CreateDelegate<RegionCode>();
        code(null!, ref Unsafe.NullRef<int>(), ref Unsafe.NullRef<double>(), 0, 0);
        return new CompiledRegion(start, entries, compiler.UsesStack, code);
    }

    private bool Uses(params Opcode[] opcodes) =>
        _graph.Instructions().Any(index => opcodes.Contains((Opcode)_graph[index].Code));

    private RegisterCachingScope? ScopeOf(int index) => _graph.IsInside(index) ? _scopes[index - _graph.Start] : null;

    private void DeclareScopes()
    {
        foreach (RegisterCachingScope scope in _scopes.OfType<RegisterCachingScope>().Distinct())
        {
            foreach (int register in RegisterUse.In(scope.Cached))
            {
                Type type = register < RegisterUse.FirstFloat ? typeof(int) : typeof(double);
                scope.Locals[register] = IlVariable.Local(Il, type);
            }
        }
    }

    /// <summary>Returns at once if there is no machine, or if a register does not hold its constant.</summary>
    private void WriteGuards()
    {
        Label failed = NewLabel();
        Label passed = NewLabel();
        Branch(MachineMembers.Instance, OpCodes.Brfalse, failed);
        foreach (int register in RegisterUse.In(_constants.Registers))
            Branch(InMachine(register), OpCodes.Bne_Un, _constants[register], failed);
        Go(passed);
        Mark(failed);
        Return(CompiledRegion.GuardFailed);
        Mark(passed);
    }

    private void WritePrologue()
    {
        // From here on, the fuel variable is the remaining fuel minus one, plus the distance from the last entry point.
        Assign(Fuel, Fuel - 1L);
        CacheField(MachineMembers.Flag, _flag);
        if (UsesStack)
        {
            CacheField(MachineMembers.Depth, _depth, widens: true);
            Assign(_stack, MachineMembers.StackArray.Apply(MachineMembers.FirstSlot));
            Assign(_stackRoom, MachineMembers.StackArray.Apply(OpCodes.Ldlen).ToInt64() - (long)SlotsRequested);
        }
        if (UsesFrame)
            CacheField(MachineMembers.FrameBase, _frame, widens: true);
        if (Uses(Opcode.Cloop, Opcode.Loop, (Opcode)Operation.LoopAhead))
            CacheField(MachineMembers.Counter, _counter);
        if (Uses(Opcode.Div, Opcode.Divu, Opcode.Rem))
            CacheField(MachineMembers.Remainder, _remainder);
        if (Uses(Opcode.Loadm, Opcode.Setm, Opcode.Ldb, Opcode.Stb, Opcode.Ldw, Opcode.Stw, Opcode.Ldf, Opcode.Stf))
        {
            Assign(_heap, MachineMembers.HeapArray.Apply(MachineMembers.FirstByte));
            Assign(_heapTop, (MachineMembers.HeapTop - sizeof(int)).ToInt64());
        }
        if (Uses(Opcode.Ldrb, Opcode.Ldrw, Opcode.Ldrf))
            Assign(_data, MachineMembers.Data);

        Label[] labels = [.. _entries.Select(_ => NewLabel())];
        Switch(EntryNumber, labels);
        foreach ((int number, int index) in _entries.Index())
        {
            // The switch falls through to the first entry: no other number is ever passed.
            Mark(labels[number]);
            ChangeScope(null, ScopeOf(index));
            Go(_blocks[index]);
        }
    }

    private void CacheField(IlVariable field, IlVariable local, bool widens = false)
    {
        Assign(local, widens ? field.ToInt64() : field);
        _cachedFields.Add((field, widens ? local.ToInt32() : local));
    }

    private void WriteBody()
    {
        for (int index = _graph.Start; index < _graph.End; )
        {
            if (_graph.IsLeader(index))
            {
                Mark(_blocks[index]);
                _knownFlag = null;
                _stackChecked = false;
                _current = index;
                WriteUnrolled(index);
            }
            bool fallsThrough = Flows.FallsThrough(_graph.FlowOf(index));
            index = WriteInstruction(index);
            if (fallsThrough && (_graph.IsLeader(index) || index == _graph.End))
                FallInto(index);
        }
    }

    private void WriteExits()
    {
        Label epilogue = NewLabel();
        foreach ((Exit exit, Label label) in _exits)
        {
            Mark(label);
            Materialize(exit.Stack);
            Spill(exit.Scope, exit.Deferred);
            Assign(Fuel, Fuel + (1 - DistanceFromEntry(exit.Index) + exit.Deferred.Fuel));
            StoreFlag(exit.Flag);
            // A complemented index means that a slice can end here. Otherwise the interpreter continues to a point
            // where one can.
            Assign(_exitIndex, exit.MayEndSlice ? ~exit.Index : exit.Index);
            Go(epilogue);
        }
        Mark(epilogue);
        Assign(MachineMembers.Index, _exitIndex);
        foreach ((IlVariable field, IlExpression value) in _cachedFields)
            Assign(field, value);
        Return(Fuel);
    }

    /// <summary>Returns the label that exits to the interpreter before an instruction.</summary>
    private Label ExitAt(int index, bool mayEndSlice)
    {
        var exit = new Exit(index, ScopeOf(_current), _knownFlag, mayEndSlice, _deferred, _virtualStack);
        if (!_exits.TryGetValue(exit, out Label label))
        {
            label = NewLabel();
            _exits[exit] = label;
        }
        return label;
    }

    /// <summary>An exit to the interpreter before the current instruction.</summary>
    private Label Leave() => ExitAt(_current, mayEndSlice: false);

    private void StoreFlag(bool? known)
    {
        if (known is { } isSet)
            Assign(_flag, isSet ? 1 : 0);
    }

    private void ChangeScope(RegisterCachingScope? from, RegisterCachingScope? to)
    {
        if (from == to)
            return;
        Spill(from, Deferred.Nothing);
        foreach ((int register, IlVariable local) in to?.Locals ?? [])
            Assign(local, InMachine(register));
    }

    private void Spill(RegisterCachingScope? scope, Deferred deferred)
    {
        if (scope is null)
            return;
        foreach (int register in RegisterUse.In(scope.Written))
            Assign(InMachine(register), scope.Locals[register].Offset(deferred.StepOf(register)));
    }

    private IlVariable? LocalOf(int register) => ScopeOf(_current)?.Locals.GetValueOrDefault(register);

    private static IlVariable InMachine(int register) =>
        register < RegisterUse.FirstFloat
            ? IlVariable.At(IntegerFile.Offset(register * sizeof(int)), sizeof(int))
            : IlVariable.At(FloatFile.Offset((register - RegisterUse.FirstFloat) * sizeof(double)), sizeof(double));
}
