using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;

namespace Iridium.Vm.Values;

/// <summary>
/// Compiles a function to IL. Each instruction gets its common cases from <see cref="FastPaths"/> and a fallback to the
/// machine. Execution can resume at any instruction, so each one is an entry point.
/// </summary>
internal sealed unsafe partial class BodyCompiler
{
    /// <summary>.NET does not optimize longer methods, and untrusted code must not keep the compiler busy.</summary>
    public const int MaxInstructions = 600;

    private static readonly Type Reference = typeof(Value).MakeByRefType();

    private readonly FunctionBody _body;
    private readonly ILGenerator _il;
    private readonly Label[] _entries;
    private readonly Label[] _slow;
    private readonly bool[] _isSlow;
    private readonly bool[] _isOftenSlow;
    private readonly Label[] _returned;
    private readonly bool[] _returns;
    private readonly Dictionary<int, Label> _ends = [];
    private readonly Label _execute;
    private readonly Label _dispatch;
    private readonly Label _resume;
    private readonly Label _back;
    private readonly LocalBuilder _at;
    private readonly LocalBuilder _left;
    private readonly LocalBuilder _depth;
    private readonly LocalBuilder _base;
    private readonly LocalBuilder _callee;
    private readonly LocalBuilder _item;
    private readonly LocalBuilder _function;
    private readonly bool[] _isTarget;
    private readonly List<(Label Label, Action Write)> _rare = [];

    /// <summary>The register that the function held in <see cref="_function"/> belongs in, or -1.</summary>
    private int _held = -1;

    private BodyCompiler(FunctionBody body, ILGenerator il)
    {
        _body = body;
        _il = il;
        _entries = [.. Enumerable.Range(0, body.Code.Length + 1).Select(_ => il.DefineLabel())];
        _slow = [.. _entries.Select(_ => il.DefineLabel())];
        _returned = [.. _entries.Select(_ => il.DefineLabel())];
        _isSlow = new bool[_entries.Length];
        _isOftenSlow = new bool[_entries.Length];
        _returns = new bool[_entries.Length];
        (_execute, _dispatch, _resume, _back) = (il.DefineLabel(), il.DefineLabel(), il.DefineLabel(), il.DefineLabel());
        _at = il.DeclareLocal(typeof(int));
        _left = il.DeclareLocal(typeof(long));
        _depth = il.DeclareLocal(typeof(int));
        _base = il.DeclareLocal(typeof(int));
        _callee = il.DeclareLocal(typeof(CompiledBody));
        _item = il.DeclareLocal(typeof(int));
        _function = il.DeclareLocal(typeof(object));
        _isTarget = FindTargets(body);
    }

    public static CompiledBody Compile(FunctionBody body) => new(body, compiled =>
    {
        var method = new DynamicMethod($"iridium_{body.Code.Name}", typeof(long),
            [typeof(CompiledBody), typeof(ValueMachine), Reference, typeof(long), typeof(int)],
            typeof(BodyCompiler).Module, skipVisibility: true) { InitLocals = false };
        new BodyCompiler(body, method.GetILGenerator()).Write();
        BodyCode code = method.CreateDelegate<BodyCode>(compiled);
        code(null!, ref Unsafe.NullRef<Value>(), 0, 0);
        return code;
    });

    private static bool[] FindTargets(FunctionBody body)
    {
        bool[] targets = new bool[body.Code.Length + 1];
        for (int index = 0; index < body.Code.Length; index++)
        {
            Op* op = body.Start + index;
            if (op->Plain is Opcode.Jump or Opcode.Jumpf or Opcode.Jumpt or Opcode.Next) targets[index + op->D / Op.Bytes] = true;
        }
        foreach (HandlerRange range in body.Code.Handlers) targets[range.Handler] = true;
        return targets;
    }

    private void Write()
    {
        WriteBeginning();
        for (int index = 0; index < _body.Code.Length; index++)
        {
            _il.MarkLabel(_entries[index]);
            Write(index, _body.Start + index);
        }
        // Verified code never gets here.
        _il.MarkLabel(_entries[^1]);
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Ret);
        foreach ((Label label, Action write) in _rare)
        {
            _il.MarkLabel(label);
            write();
        }
        for (int index = 0; index < _entries.Length; index++)
        {
            if (_isSlow[index] && _isOftenSlow[index]) WriteExecute(_slow[index], index);
            else if (_isSlow[index]) WriteStub(_slow[index], index, _execute);
            if (_returns[index]) WriteStub(_returned[index], index, _back);
        }
        foreach ((int target, Label label) in _ends)
        {
            _il.MarkLabel(label);
            Leave(target);
        }
        WriteExecute();
        WriteBack();
    }

    private void WriteBeginning()
    {
        EagerCompilation.ReturnIfNull(_il, machineArgument: 1);
        LoadMachine();
        _il.Emit(OpCodes.Ldfld, typeof(ValueMachine).GetField(nameof(ValueMachine.Depth), Any)!);
        _il.Emit(OpCodes.Stloc, _depth);
        LoadMachine();
        _il.Emit(OpCodes.Ldfld, typeof(ValueMachine).GetField(nameof(ValueMachine.Base), Any)!);
        _il.Emit(OpCodes.Stloc, _base);
        _il.Emit(OpCodes.Ldarg_S, (byte)4);
        _il.Emit(OpCodes.Stloc, _at);
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Bge, _dispatch);
        for (int register = _body.FirstCell + _body.Code.Captures.Length; register < _body.Variables; register++)
            Call(nameof(FastPaths.Clear), register * Op.Bytes);
        JumpIfFuelRemains(0);
        _il.MarkLabel(_dispatch);
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Switch, _entries);
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Ret);
    }

    /// <summary>
    /// Emits the shared fallback: the machine executes one instruction, then execution resumes here or exits.
    /// </summary>
    private void WriteExecute()
    {
        _il.MarkLabel(_execute);
        Label leave = _il.DefineLabel();
        CallExecute(nameof(CompiledBody.Execute));
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Blt, leave);
        _il.MarkLabel(_resume);
        Reenter();
        _il.Emit(OpCodes.Br, _dispatch);
        _il.MarkLabel(leave);
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Ret);
    }

    /// <summary>
    /// Emits a separate fallback for an instruction that nearly always needs the machine, because the CPU mispredicts
    /// the shared indirect jump.
    /// </summary>
    private void WriteExecute(Label label, int index)
    {
        _il.MarkLabel(label);
        Label other = _il.DefineLabel();
        _il.Emit(OpCodes.Ldc_I4, index);
        _il.Emit(OpCodes.Stloc, _at);
        CallExecute(_body.Start[index].Plain == Opcode.Next ? nameof(CompiledBody.ExecuteNext) : nameof(CompiledBody.Execute));
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Ldc_I4, index + 1);
        _il.Emit(OpCodes.Bne_Un, other);
        Reenter();
        _il.Emit(OpCodes.Br, _entries[index + 1]);
        _il.MarkLabel(other);
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Bge, _resume);
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Ret);
    }

    private void CallExecute(string method)
    {
        _il.Emit(OpCodes.Ldarg_0);
        LoadMachine();
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Call, typeof(CompiledBody).GetMethod(method, Any)!);
        _il.Emit(OpCodes.Stloc, _at);
    }

    private void Reenter()
    {
        LoadMachine();
        _il.Emit(OpCodes.Ldfld, typeof(ValueMachine).GetField(nameof(ValueMachine.Budget), Any)!);
        _il.Emit(OpCodes.Ldc_I8, (long)_body.Start);
        _il.Emit(OpCodes.Sub);
        _il.Emit(OpCodes.Starg_S, (byte)3);
        Pop();
    }

    /// <summary>Emits the path for a direct call that exited, or that returned just as the slice ended.</summary>
    private void WriteBack()
    {
        _il.MarkLabel(_back);
        Label isOver = _il.DefineLabel();
        _il.Emit(OpCodes.Ldloc, _left);
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Bne_Un, isOver);
        _il.Emit(OpCodes.Ldloc, _left);
        _il.Emit(OpCodes.Ret);
        _il.MarkLabel(isOver);
        Pop();
        _il.Emit(OpCodes.Ldarg_0);
        LoadMachine();
        _il.Emit(OpCodes.Ldloc, _left);
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Ldc_I4, Op.Bytes);
        _il.Emit(OpCodes.Mul);
        _il.Emit(OpCodes.Conv_I8);
        _il.Emit(OpCodes.Add);
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Call, typeof(CompiledBody).GetMethod(nameof(CompiledBody.Leave), Any)!);
        _il.Emit(OpCodes.Ret);
    }

    private void WriteStub(Label label, int index, Label next)
    {
        _il.MarkLabel(label);
        _il.Emit(OpCodes.Ldc_I4, index);
        _il.Emit(OpCodes.Stloc, _at);
        _il.Emit(OpCodes.Br, next);
    }

    private void Jump(int index, Op* op)
    {
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I8, (long)op->D - Op.Bytes);
        _il.Emit(OpCodes.Add);
        _il.Emit(OpCodes.Starg_S, (byte)3);
        JumpIfFuelRemains(index + op->D / Op.Bytes);
    }

    /// <summary>Emits a jump with a fuel check. A slice can end at a jump or call target.</summary>
    private void JumpIfFuelRemains(int target)
    {
        if (!_ends.TryGetValue(target, out Label end)) _ends[target] = end = _il.DefineLabel();
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I8, (long)target * Op.Bytes);
        _il.Emit(OpCodes.Ble, end);
        _il.Emit(OpCodes.Br, _entries[target]);
    }

    private void Leave(int target)
    {
        _il.Emit(OpCodes.Ldarg_0);
        LoadMachine();
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I4, target);
        _il.Emit(OpCodes.Call, typeof(CompiledBody).GetMethod(nameof(CompiledBody.Leave), Any)!);
        _il.Emit(OpCodes.Ret);
    }

    private void Pop()
    {
        LoadMachine();
        _il.Emit(OpCodes.Ldloc, _depth);
        _il.Emit(OpCodes.Ldloc, _base);
        _il.Emit(OpCodes.Call, Member(nameof(FastPaths.Pop)));
        _il.Emit(OpCodes.Starg_S, (byte)2);
    }

    /// <summary>Defers cold code until after all the hot code.</summary>
    private Label Cold(Action write)
    {
        _rare.Add((_il.DefineLabel(), write));
        return _rare[^1].Label;
    }

    /// <summary>Returns the label of an instruction's fallback to the machine.</summary>
    private Label Slow(int index)
    {
        _isSlow[index] = true;
        int held = _held;
        return held < 0 ? _slow[index] : Cold(() =>
        {
            _il.Emit(OpCodes.Ldarg_2);
            _il.Emit(OpCodes.Ldc_I4, held);
            _il.Emit(OpCodes.Ldloc, _function);
            _il.Emit(OpCodes.Call, Member(nameof(FastPaths.Keep)));
            _il.Emit(OpCodes.Br, _slow[index]);
        });
    }

    /// <summary>Emits a guard that tests the values on the IL stack.</summary>
    private void Require(string fast, Label otherwise)
    {
        _il.Emit(OpCodes.Call, Member(fast));
        _il.Emit(OpCodes.Brfalse, otherwise);
    }

    private void Store(LocalBuilder local, Label ifNull)
    {
        _il.Emit(OpCodes.Stloc, local);
        _il.Emit(OpCodes.Ldloc, local);
        _il.Emit(OpCodes.Brfalse, ifNull);
    }

    private void Try(int index, string fast, params ReadOnlySpan<int> operands)
    {
        Call(fast, operands);
        _il.Emit(OpCodes.Brfalse, Slow(index));
    }

    private void TryWithMachine(int index, string fast, params ReadOnlySpan<int> operands)
    {
        CallWithMachine(fast, operands);
        _il.Emit(OpCodes.Brfalse, Slow(index));
    }

    private void Call(string fast, params ReadOnlySpan<int> operands)
    {
        _il.Emit(OpCodes.Ldarg_2);
        foreach (int operand in operands) _il.Emit(OpCodes.Ldc_I4, operand);
        _il.Emit(OpCodes.Call, Member(fast));
    }

    private void CallWithMachine(string fast, params ReadOnlySpan<int> operands)
    {
        _il.Emit(OpCodes.Ldarg_2);
        LoadMachine();
        foreach (int operand in operands) _il.Emit(OpCodes.Ldc_I4, operand);
        _il.Emit(OpCodes.Call, Member(fast));
    }

    private void LoadMachine() => _il.Emit(OpCodes.Ldarg_1);

    /// <summary>Loads the fuel that remains after the instruction at the given distance.</summary>
    private void LoadFuel(int distance)
    {
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I8, (long)distance);
        _il.Emit(OpCodes.Sub);
    }

    private const BindingFlags Any = BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static MethodInfo Member(string name) => Members[name];

    private static readonly Dictionary<string, MethodInfo> Members =
        typeof(FastPaths).GetMethods(BindingFlags.Static | BindingFlags.Public).ToDictionary(method => method.Name);
}
