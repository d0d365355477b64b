using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Jit;

/// <summary>What is known about the flag at compile time: it is in its local, or its value is constant.</summary>
internal enum FlagState
{
    InLocal,
    Clear,
    Set,
}

/// <summary>
/// Compiles one region to IL, with blocks in code order. For anything that compiled code does not handle (a fault, a
/// print, a lack of room), it stores the whole state and exits before the instruction, and the interpreter executes it.
/// Compiled code therefore never decides what is a fault.
/// </summary>
internal sealed partial class RegionCompiler
{
    private readonly record struct Exit(
        int Index,
        RegisterCachingScope? Scope,
        FlagState Flag,
        bool Charged,
        Deferred Deferred,
        VirtualStack Stack
    );

    private readonly RegionGraph _graph;
    private readonly RegisterCachingScope?[] _scopes;
    private readonly ILGenerator _il;
    private readonly Label[] _labels;
    private readonly Dictionary<Exit, Label> _exits = [];
    private readonly List<int> _entries = [];
    private readonly LocalBuilder _flag;
    private readonly LocalBuilder _exitIndex;
    private readonly LocalBuilder _depth;
    private readonly LocalBuilder _frame;
    private readonly LocalBuilder _slot;
    private readonly LocalBuilder _stack;
    private readonly LocalBuilder _stackRoom;
    private readonly LocalBuilder _counter;
    private readonly LocalBuilder _remainder;
    private readonly LocalBuilder _heap;
    private readonly LocalBuilder _heapTop;
    private readonly LocalBuilder _data;
    private readonly LocalBuilder _address;
    private readonly LocalBuilder _place;
    private readonly SpeculatedConstants _constants;
    private readonly LocalBuilder _quotient;
    private readonly Label _epilogue;
    private readonly bool _usesStack;
    private readonly bool _usesFrame;
    private readonly bool _usesHeap;
    private readonly bool _usesCounter;
    private readonly bool _usesRemainder;
    private readonly bool _usesData;
    private readonly bool _checksFuel;

    private RegionCompiler(RegionGraph graph, ILGenerator il, bool checksFuel, SpeculatedConstants constants)
    {
        _constants = constants;
        _checksFuel = checksFuel;
        _graph = graph;
        _il = il;
        _scopes = RegisterCachingScopes.Choose(graph, constants);
        _labels = new Label[graph.End - graph.Start];
        for (int index = graph.Start; index < graph.End; index++)
        {
            if (graph.IsLeader(index))
                _labels[index - graph.Start] = il.DefineLabel();
            if (graph.IsEntry(index))
                _entries.Add(index);
        }
        _flag = il.DeclareLocal(typeof(int));
        _exitIndex = il.DeclareLocal(typeof(int));
        // Counts of slots are 64 bits wide here, so that an address is one instruction and needs no widening.
        _depth = il.DeclareLocal(typeof(long));
        _frame = il.DeclareLocal(typeof(long));
        _slot = il.DeclareLocal(typeof(long));
        _stack = il.DeclareLocal(typeof(int).MakeByRefType());
        _stackRoom = il.DeclareLocal(typeof(long));
        _counter = il.DeclareLocal(typeof(int));
        _remainder = il.DeclareLocal(typeof(int));
        _heap = il.DeclareLocal(typeof(byte).MakeByRefType());
        _heapTop = il.DeclareLocal(typeof(long));
        _data = il.DeclareLocal(typeof(byte[]));
        _address = il.DeclareLocal(typeof(int));
        _place = il.DeclareLocal(typeof(long));
        _quotient = il.DeclareLocal(typeof(int));
        _epilogue = il.DefineLabel();
        var opcodes = new HashSet<Opcode>();
        for (int index = graph.Start; index < graph.End; index = graph.Next(index))
            opcodes.Add((Opcode)graph[index].Code);
        _usesFrame = opcodes.Overlaps([Opcode.Call, Opcode.Callr, Opcode.Ret, Opcode.Retn, Opcode.Lds, Opcode.Sts]);
        _usesStack =
            _usesFrame
            || opcodes.Overlaps([Opcode.Push, Opcode.Pop, Opcode.Enter, Opcode.Drop, Opcode.Pushf, Opcode.Popf]);
        _usesHeap = opcodes.Overlaps([
            Opcode.Loadm,
            Opcode.Setm,
            Opcode.Ldb,
            Opcode.Stb,
            Opcode.Ldw,
            Opcode.Stw,
            Opcode.Ldf,
            Opcode.Stf,
        ]);
        _usesData = opcodes.Overlaps([Opcode.Ldrb, Opcode.Ldrw, Opcode.Ldrf]);
        _usesCounter = opcodes.Overlaps([Opcode.Cloop, Opcode.Loop, (Opcode)Operation.LoopAhead]);
        _usesRemainder = opcodes.Overlaps([Opcode.Div, Opcode.Divu, Opcode.Rem]);
    }

    /// <summary>Runs the stages in order: basic blocks, register-caching scopes, prologue, body and exits.</summary>
    public static CompiledRegion Compile(
        DecodedProgram program,
        int start,
        int end,
        bool checksFuel = true,
        bool speculates = true
    )
    {
        var graph = new RegionGraph(program, start, end);
        var method = new DynamicMethod(
            $"iridium_{start}",
            typeof(long),
            [
                typeof(AssemblyMachine),
                typeof(int).MakeByRefType(),
                typeof(double).MakeByRefType(),
                typeof(long),
                typeof(int),
            ],
            typeof(RegionCompiler).Module,
            skipVisibility: true
        )
        {
            InitLocals = false,
        };
        SpeculatedConstants constants = speculates ? SpeculatedConstants.Of(program, graph) : SpeculatedConstants.None;
        var compiler = new RegionCompiler(graph, method.GetILGenerator(), checksFuel, constants);
        compiler.DeclareScopes();
        EagerCompilation.ReturnIfNull(compiler._il, machineArgument: 0);
        compiler.WritePrologue();
        compiler.WriteBody();
        compiler.WriteExits();
        short[] entries = new short[end - start];
        Array.Fill(entries, (short)-1);
        for (int number = 0; number < compiler._entries.Count; number++)
            entries[compiler._entries[number] - start] = (short)number;
        RegionCode code = method.CreateDelegate<RegionCode>();
        code(null!, ref Unsafe.NullRef<int>(), ref Unsafe.NullRef<double>(), 0, 0);
        return new CompiledRegion(start, entries, compiler._usesStack, code);
    }

    private RegisterCachingScope? ScopeOf(int index) => _graph.IsInside(index) ? _scopes[index - _graph.Start] : null;

    private Label LabelOf(int index) => _labels[index - _graph.Start];

    private void DeclareScopes()
    {
        foreach (RegisterCachingScope scope in _scopes.Where(scope => scope is not null).Distinct()!)
        {
            for (int register = 0; register < InstructionSet.RegisterCount; register++)
            {
                if ((scope.Cached >> register & 1) != 0)
                    scope.Locals[register] = _il.DeclareLocal(typeof(int));
                if ((scope.CachedFloats >> register & 1) != 0)
                    scope.FloatLocals[register] = _il.DeclareLocal(typeof(double));
            }
        }
    }

    /// <summary>Returns at once, with the machine untouched, if a register does not hold its constant.</summary>
    private void WriteGuards()
    {
        if (_constants.Registers == 0)
            return;
        Label failed = _il.DefineLabel();
        Label passed = _il.DefineLabel();
        for (int register = 0; register < InstructionSet.RegisterCount; register++)
        {
            if (!_constants.Has(register))
                continue;
            RegisterAddress(register);
            _il.Emit(OpCodes.Ldind_I4);
            _il.Emit(OpCodes.Ldc_I4, _constants[register]);
            _il.Emit(OpCodes.Bne_Un, failed);
        }
        _il.Emit(OpCodes.Br, passed);
        _il.MarkLabel(failed);
        _il.Emit(OpCodes.Ldc_I8, CompiledRegion.GuardFailed);
        _il.Emit(OpCodes.Ret);
        _il.MarkLabel(passed);
    }

    private void WritePrologue()
    {
        WriteGuards();
        // From here on, the fuel variable is the remaining fuel minus one, plus the distance from the last entry point.
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I4_1);
        _il.Emit(OpCodes.Conv_I8);
        _il.Emit(OpCodes.Sub);
        _il.Emit(OpCodes.Starg, 3);
        LoadMachine(MachineMembers.Flag, _flag);
        if (_usesStack)
        {
            LoadMachine(MachineMembers.Depth, _depth);
            _il.Emit(OpCodes.Ldarg_0);
            _il.Emit(OpCodes.Ldfld, MachineMembers.StackArray);
            _il.Emit(OpCodes.Call, MachineMembers.FirstSlot);
            _il.Emit(OpCodes.Stloc, _stack);
            _il.Emit(OpCodes.Ldarg_0);
            _il.Emit(OpCodes.Ldfld, MachineMembers.StackArray);
            _il.Emit(OpCodes.Ldlen);
            _il.Emit(OpCodes.Conv_I8);
            _il.Emit(OpCodes.Ldc_I8, (long)SlotsRequested);
            _il.Emit(OpCodes.Sub);
            _il.Emit(OpCodes.Stloc, _stackRoom);
        }
        if (_usesFrame)
            LoadMachine(MachineMembers.FrameBase, _frame);
        if (_usesCounter)
            LoadMachine(MachineMembers.Counter, _counter);
        if (_usesRemainder)
            LoadMachine(MachineMembers.Remainder, _remainder);
        if (_usesHeap)
        {
            _il.Emit(OpCodes.Ldarg_0);
            _il.Emit(OpCodes.Ldfld, MachineMembers.HeapArray);
            _il.Emit(OpCodes.Call, MachineMembers.FirstByte);
            _il.Emit(OpCodes.Stloc, _heap);
            _il.Emit(OpCodes.Ldarg_0);
            _il.Emit(OpCodes.Call, MachineMembers.HeapTop);
            _il.Emit(OpCodes.Stloc, _heapTop);
        }
        if (_usesData)
        {
            _il.Emit(OpCodes.Ldarg_0);
            _il.Emit(OpCodes.Call, MachineMembers.Data);
            _il.Emit(OpCodes.Stloc, _data);
        }
        Label[] entries = [.. _entries.Select(_ => _il.DefineLabel())];
        _il.Emit(OpCodes.Ldarg, 4);
        _il.Emit(OpCodes.Switch, entries);
        for (int number = 0; number < entries.Length; number++)
        {
            // The switch falls through to the first entry: no other number is ever passed.
            _il.MarkLabel(entries[number]);
            ChangeScope(null, ScopeOf(_entries[number]));
            _il.Emit(OpCodes.Br, LabelOf(_entries[number]));
        }
    }

    private void WriteBody()
    {
        for (int index = _graph.Start; index < _graph.End; )
        {
            if (_graph.IsLeader(index))
            {
                _il.MarkLabel(LabelOf(index));
                _flagState = FlagState.InLocal;
                _stackChecked = false;
                _current = index;
                WriteUnrolled(index);
            }
            index = WriteInstruction(index);
            bool falls = index <= _graph.End && _fallsThrough;
            if (falls && (_graph.IsLeader(index) || !_graph.IsInside(index)))
                FallInto(index);
        }
    }

    private void WriteExits()
    {
        foreach ((Exit exit, Label label) in _exits)
        {
            (
                int index,
                RegisterCachingScope? scope,
                FlagState flag,
                bool charged,
                Deferred deferred,
                VirtualStack stack
            ) = exit;
            _il.MarkLabel(label);
            Materialize(stack);
            Spill(scope, deferred);
            _il.Emit(OpCodes.Ldarg_3);
            _il.Emit(OpCodes.Ldc_I8, 1 - Shift(index) + deferred.Fuel);
            _il.Emit(OpCodes.Add);
            _il.Emit(OpCodes.Starg, 3);
            if (flag != FlagState.InLocal)
                SetFlag(flag);
            // A complemented index means that a slice can end here. Otherwise the interpreter continues to a point
            // where one can.
            _il.Emit(OpCodes.Ldc_I4, charged ? ~index : index);
            _il.Emit(OpCodes.Stloc, _exitIndex);
            _il.Emit(OpCodes.Br, _epilogue);
        }
        _il.MarkLabel(_epilogue);
        StoreMachine(MachineMembers.Index, _exitIndex);
        StoreMachine(MachineMembers.Flag, _flag);
        if (_usesStack)
            StoreMachine(MachineMembers.Depth, _depth);
        if (_usesFrame)
            StoreMachine(MachineMembers.FrameBase, _frame);
        if (_usesCounter)
            StoreMachine(MachineMembers.Counter, _counter);
        if (_usesRemainder)
            StoreMachine(MachineMembers.Remainder, _remainder);
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ret);
    }

    /// <summary>Returns the label that exits to the interpreter before an instruction.</summary>
    private Label ExitAt(int index, RegisterCachingScope? scope, FlagState flag, bool charged)
    {
        var exit = new Exit(index, scope, flag, charged, _deferred, _virtualStack);
        if (!_exits.TryGetValue(exit, out Label label))
        {
            label = _il.DefineLabel();
            _exits[exit] = label;
        }
        return label;
    }

    private void LoadMachine(System.Reflection.FieldInfo field, LocalBuilder local)
    {
        _il.Emit(OpCodes.Ldarg_0);
        _il.Emit(OpCodes.Ldfld, field);
        if (local.LocalType == typeof(long))
            _il.Emit(OpCodes.Conv_I8);
        _il.Emit(OpCodes.Stloc, local);
    }

    private void StoreMachine(System.Reflection.FieldInfo field, LocalBuilder local)
    {
        _il.Emit(OpCodes.Ldarg_0);
        _il.Emit(OpCodes.Ldloc, local);
        if (local.LocalType == typeof(long))
            _il.Emit(OpCodes.Conv_I4);
        _il.Emit(OpCodes.Stfld, field);
    }

    private void SetFlag(FlagState flag)
    {
        _il.Emit(flag == FlagState.Set ? OpCodes.Ldc_I4_1 : OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Stloc, _flag);
    }

    private void ChangeScope(RegisterCachingScope? from, RegisterCachingScope? to)
    {
        if (from == to)
            return;
        Spill(from, Deferred.Nothing);
        if (to is null)
            return;
        for (int register = 0; register < InstructionSet.RegisterCount; register++)
        {
            if (to.Locals[register] is { } local)
            {
                RegisterAddress(register);
                _il.Emit(OpCodes.Ldind_I4);
                _il.Emit(OpCodes.Stloc, local);
            }
            if (to.FloatLocals[register] is { } real)
            {
                FloatAddress(register);
                _il.Emit(OpCodes.Ldind_R8);
                _il.Emit(OpCodes.Stloc, real);
            }
        }
    }

    private void Spill(RegisterCachingScope? scope, Deferred deferred)
    {
        if (scope is null)
            return;
        for (int register = 0; register < InstructionSet.RegisterCount; register++)
        {
            if ((scope.Written >> register & 1) != 0)
            {
                RegisterAddress(register);
                _il.Emit(OpCodes.Ldloc, scope.Locals[register]!);
                if (deferred.Steps.TryGetValue(register, out int step))
                {
                    Number(step);
                    _il.Emit(OpCodes.Add);
                }
                _il.Emit(OpCodes.Stind_I4);
            }
            if ((scope.WrittenFloats >> register & 1) != 0)
            {
                FloatAddress(register);
                _il.Emit(OpCodes.Ldloc, scope.FloatLocals[register]!);
                _il.Emit(OpCodes.Stind_R8);
            }
        }
    }

    private void RegisterAddress(int register)
    {
        _il.Emit(OpCodes.Ldarg_1);
        if (register == 0)
            return;
        _il.Emit(OpCodes.Ldc_I4, register * sizeof(int));
        _il.Emit(OpCodes.Add);
    }

    private void FloatAddress(int register)
    {
        _il.Emit(OpCodes.Ldarg_2);
        if (register == 0)
            return;
        _il.Emit(OpCodes.Ldc_I4, register * sizeof(double));
        _il.Emit(OpCodes.Add);
    }
}
