using System.Reflection;
using System.Reflection.Emit;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Writes a function as IL: for each instruction its frequent cases (<see cref="Quick"/>), and a way to the machine for all others. From
/// there it may go on at any instruction, so each is an entry.
/// </summary>
internal sealed unsafe class BodyCompiler
{
    /// <summary>.NET compiles longer methods without care, and a stranger's program must not keep the compiler busy.</summary>
    public const int MostInstructions = 600;

    private static readonly Type Reference = typeof(Value).MakeByRefType();

    private readonly FunctionBody _body;
    private readonly ILGenerator _il;
    private readonly Label[] _places;
    private readonly Label[] _slow;
    private readonly bool[] _isSlow;
    private readonly bool[] _isOftenSlow;
    private readonly Label[] _returned;
    private readonly bool[] _returns;
    private readonly Dictionary<int, Label> _ends = [];
    private readonly Label _execute;
    private readonly Label _go;
    private readonly Label _goOn;
    private readonly Label _back;
    private readonly LocalBuilder _at;
    private readonly LocalBuilder _left;
    private readonly LocalBuilder _depth;
    private readonly LocalBuilder _base;
    private readonly LocalBuilder _callee;
    private readonly LocalBuilder _item;
    private readonly LocalBuilder _function;
    private readonly bool[] _isTarget;
    private readonly List<(Label Label, int Index, int Register)> _helds = [];

    /// <summary>The register that the function in <see cref="_function"/> belongs into, or -1.</summary>
    private int _held = -1;

    private BodyCompiler(FunctionBody body, ILGenerator il)
    {
        _body = body;
        _il = il;
        _places = [.. Enumerable.Range(0, body.Code.Length + 1).Select(_ => il.DefineLabel())];
        _slow = [.. _places.Select(_ => il.DefineLabel())];
        _returned = [.. _places.Select(_ => il.DefineLabel())];
        _isSlow = new bool[_places.Length];
        _isOftenSlow = new bool[_places.Length];
        _returns = new bool[_places.Length];
        (_execute, _go, _goOn, _back) = (il.DefineLabel(), il.DefineLabel(), il.DefineLabel(), il.DefineLabel());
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
        return method.CreateDelegate<BodyCode>(compiled);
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
            _il.MarkLabel(_places[index]);
            Write(index, _body.Start + index);
        }
        // Verified code never gets here.
        _il.MarkLabel(_places[^1]);
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Ret);
        foreach ((Label label, int index, int register) in _helds)
        {
            _il.MarkLabel(label);
            _il.Emit(OpCodes.Ldarg_2);
            _il.Emit(OpCodes.Ldc_I4, register);
            _il.Emit(OpCodes.Ldloc, _function);
            _il.Emit(OpCodes.Call, Member(nameof(Quick.Keep)));
            _il.Emit(OpCodes.Br, Slow(index));
        }
        for (int index = 0; index < _places.Length; index++)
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
        _il.Emit(OpCodes.Bge, _go);
        for (int register = _body.FirstCell + _body.Code.Captures.Length; register < _body.Variables; register++)
            Call(nameof(Quick.Clear), register * Op.Bytes);
        GoIfFuel(0);
        _il.MarkLabel(_go);
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Switch, _places);
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Ret);
    }

    /// <summary>The machine does an instruction; then it goes on here, or elsewhere.</summary>
    private void WriteExecute()
    {
        _il.MarkLabel(_execute);
        Label leave = _il.DefineLabel();
        CallExecute();
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Blt, leave);
        _il.MarkLabel(_goOn);
        ComeBack();
        _il.Emit(OpCodes.Br, _go);
        _il.MarkLabel(leave);
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Ret);
    }

    /// <summary>The same for an instruction that the machine nearly always does: a processor guesses wrongly where one jump for all
    /// leads to.</summary>
    private void WriteExecute(Label label, int index)
    {
        _il.MarkLabel(label);
        Label other = _il.DefineLabel();
        _il.Emit(OpCodes.Ldc_I4, index);
        _il.Emit(OpCodes.Stloc, _at);
        CallExecute();
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Ldc_I4, index + 1);
        _il.Emit(OpCodes.Bne_Un, other);
        ComeBack();
        _il.Emit(OpCodes.Br, _places[index + 1]);
        _il.MarkLabel(other);
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Bge, _goOn);
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Ret);
    }

    private void CallExecute()
    {
        _il.Emit(OpCodes.Ldarg_0);
        LoadMachine();
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldloc, _at);
        _il.Emit(OpCodes.Call, typeof(CompiledBody).GetMethod(nameof(CompiledBody.Execute), Any)!);
        _il.Emit(OpCodes.Stloc, _at);
    }

    private void ComeBack()
    {
        LoadMachine();
        _il.Emit(OpCodes.Ldfld, typeof(ValueMachine).GetField(nameof(ValueMachine.Budget), Any)!);
        _il.Emit(OpCodes.Ldc_I8, (long)_body.Start);
        _il.Emit(OpCodes.Sub);
        _il.Emit(OpCodes.Starg_S, (byte)3);
        Pop();
    }

    /// <summary>A direct call has left, or it has returned as the slice ended.</summary>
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

    private void Write(int index, Op* op)
    {
        switch (op->Code)
        {
            case Special.Integer or Special.Float or Special.Boolean or Special.None:
                Constant(op);
                return;
            case Special.ReturnNone:
                WriteReturn(index, op, 2);
                // Only who was not called directly gets here, and returns by the next instruction.
                Call(nameof(Quick.None), op->A);
                return;
            case >= Special.CompareJump and < Special.CompareConstantJump:
                CompareUnlessIntegers(index, op);
                Call(nameof(Quick.Bits), op->B);
                Call(nameof(Quick.Bits), op->C);
                JumpUnless(op->Plain, index + 1);
                return;
            case >= Special.CompareConstantJump and < Special.MultiplyConstant:
                WithConstant(op, index + 3, () =>
                {
                    Call(nameof(Quick.Bits), op[1].B);
                    _il.Emit(OpCodes.Ldc_I8, *(long*)&op->D);
                    JumpUnless(op[1].Plain, index + 2);
                });
                return;
            case Special.NextPair:
                CallWithMachine(nameof(Quick.NextPair), op[1].A, op->B);
                _il.Emit(OpCodes.Brtrue, _places[index + 2]);
                break;
            case Special.MultiplyConstant:
                TryConstant(op, index, nameof(Quick.MultiplyBy));
                return;
            case Special.DivideConstant when *(long*)&op->D > 0:
                TryConstant(op, index, nameof(Quick.FloorDivideBy));
                return;
            case Special.RestConstant when *(long*)&op->D > 0:
                TryConstant(op, index, nameof(Quick.RestBy));
                return;
            case Special.DivideConstant or Special.RestConstant:
                Constant(op);
                return;
        }
        WritePlain(index, op);
    }

    private void WritePlain(int index, Op* op)
    {
        if (_held < 0 && op->Plain is Opcode.Getglobal or Opcode.Method) TryWriteHeld(index, op);
        switch (op->Plain)
        {
            case Opcode.Move: Call(nameof(Quick.Move), op->A, op->B); break;
            case Opcode.Const: CallWithMachine(nameof(Quick.Constant), op->A, op->D); break;
            case Opcode.Getglobal: TryWithMachine(index, nameof(Quick.GetGlobal), op->A, op->D); break;
            case Opcode.Setglobal: CallWithMachine(nameof(Quick.SetGlobal), op->A, op->D); break;
            case Opcode.Getcell: Try(index, nameof(Quick.GetCell), op->A, op->B); break;
            case Opcode.Setcell: Try(index, nameof(Quick.SetCell), op->A, op->B); break;
            case Opcode.Check: Try(index, nameof(Quick.IsBound), op->A); break;
            case Opcode.Addv: Try(index, nameof(Quick.Add), op->A, op->B, op->C); break;
            case Opcode.Subv: Try(index, nameof(Quick.Subtract), op->A, op->B, op->C); break;
            case Opcode.Mulv: Try(index, nameof(Quick.Multiply), op->A, op->B, op->C); break;
            case Opcode.Divv: Try(index, nameof(Quick.Divide), op->A, op->B, op->C); break;
            case Opcode.Floordiv: Try(index, nameof(Quick.FloorDivide), op->A, op->B, op->C); break;
            case Opcode.Mod: Try(index, nameof(Quick.Rest), op->A, op->B, op->C); break;
            case >= Opcode.Shlv and <= Opcode.Xorv: Try(index, nameof(Quick.Bitwise), op->A, op->B, op->C, (int)op->Plain); break;
            case Opcode.In or Opcode.Notin:
                _isOftenSlow[index] = true;
                Try(index, nameof(Quick.Contains), op->A, op->B, op->C, (int)op->Plain);
                break;
            case Opcode.Notv: Try(index, nameof(Quick.Not), op->A, op->B); break;
            case Opcode.Tuple: TryWithMachine(index, nameof(Quick.Tuple), op->A, op->B, op->D); break;
            case Opcode.Format when op->D == 0 && op->C == Op.NoRegister: Try(index, nameof(Quick.Format), op->A, op->B); break;
            case Opcode.Addiv: Try(index, nameof(Quick.AddTo), op->A, op->B, op->D); break;
            case >= Opcode.Eqv and <= Opcode.Ge:
                CompareUnlessIntegers(index, op);
                _il.Emit(OpCodes.Ldarg_2);
                _il.Emit(OpCodes.Ldc_I4, (int)op->A);
                Call(nameof(Quick.Bits), op->B);
                Call(nameof(Quick.Bits), op->C);
                Compare(op->Plain);
                _il.Emit(OpCodes.Conv_I8);
                _il.Emit(OpCodes.Call, Member(nameof(Quick.Boolean)));
                break;
            case Opcode.Is or Opcode.Isnot:
                _il.Emit(OpCodes.Ldarg_2);
                foreach (int operand in (ReadOnlySpan<int>)[op->A, op->B, op->C]) _il.Emit(OpCodes.Ldc_I4, operand);
                _il.Emit(OpCodes.Ldc_I8, op->Plain == Opcode.Is ? 1L : 0L);
                _il.Emit(OpCodes.Call, Member(nameof(Quick.IsNone)));
                _il.Emit(OpCodes.Brfalse, Slow(index));
                break;
            case Opcode.Jump: Jump(index, op); break;
            case Opcode.Jumpf or Opcode.Jumpt:
                Call(nameof(Quick.Truth), op->A);
                _il.Emit(OpCodes.Stloc, _item);
                _il.Emit(OpCodes.Ldloc, _item);
                _il.Emit(OpCodes.Ldc_I4_0);
                _il.Emit(OpCodes.Blt, Slow(index));
                _il.Emit(OpCodes.Ldloc, _item);
                _il.Emit(op->Plain == Opcode.Jumpf ? OpCodes.Brtrue : OpCodes.Brfalse, _places[index + 1]);
                Jump(index, op);
                break;
            case Opcode.Next:
                _isOftenSlow[index] = true;
                Call(nameof(Quick.Next), op->A, op->B);
                _il.Emit(OpCodes.Stloc, _item);
                _il.Emit(OpCodes.Ldloc, _item);
                _il.Emit(OpCodes.Ldc_I4_0);
                _il.Emit(OpCodes.Bgt, _places[index + 1]);
                _il.Emit(OpCodes.Ldloc, _item);
                _il.Emit(OpCodes.Ldc_I4_0);
                _il.Emit(OpCodes.Blt, Slow(index));
                Jump(index, op);
                break;
            case Opcode.Getattr: TryWithMachine(index, nameof(Quick.GetAttribute), op->A, op->B, op->E); break;
            case Opcode.Setattr: TryWithMachine(index, nameof(Quick.SetAttribute), op->A, op->B, op->E); break;
            case Opcode.Method: TryWithMachine(index, nameof(Quick.Method), op->A, op->B, op->E); break;
            case Opcode.Getitem: TryWithMachine(index, nameof(Quick.GetItem), op->A, op->B, op->C); break;
            case Opcode.Setitem: TryWithMachine(index, nameof(Quick.SetItem), op->A, op->B, op->C); break;
            case Opcode.Unpack: TryWithMachine(index, nameof(Quick.Unpack), op->A, op->B, op->D); break;
            case Opcode.Append: Try(index, nameof(Quick.Append), op->A, op->B); break;
            case Opcode.Callv: WriteCall(index, op); break;
            case Opcode.Return:
                WriteReturn(index, op, 1);
                WriteHandOver(index, op, nameof(ValueMachine.TryReturn));
                break;
            case Opcode.Yield: WriteHandOver(index, op, nameof(ValueMachine.TryYield)); break;
            default:
                _isOftenSlow[index] = true;
                _il.Emit(OpCodes.Br, Slow(index));
                break;
        }
    }

    /// <summary>
    /// A function that is only fetched to be called stays out of its register, which saves two write barriers. Writes everything up to
    /// the call, if nothing but arguments lies between; whatever needs the machine puts the function into its register first, and goes
    /// on in the plain code that follows.
    /// </summary>
    private void TryWriteHeld(int index, Op* op)
    {
        int call = FindCall(index, op);
        if (call < 0) return;
        if (op->Plain == Opcode.Method) CallWithMachine(nameof(Quick.MethodOf), op->A, op->B, op->E);
        else
        {
            LoadMachine();
            _il.Emit(OpCodes.Ldc_I4, op->D);
            _il.Emit(OpCodes.Call, Member(nameof(Quick.FunctionOf)));
        }
        _il.Emit(OpCodes.Stloc, _function);
        _il.Emit(OpCodes.Ldloc, _function);
        Label plain = _il.DefineLabel();
        _il.Emit(OpCodes.Brfalse, plain);
        _held = op->A;
        for (int argument = index + 1; argument < call; argument++) WriteArgument(argument, _body.Start + argument);
        WriteCall(call, _body.Start + call);
        _held = -1;
        _il.MarkLabel(plain);
    }

    /// <returns>The call that uses what an instruction fetches, or -1.</returns>
    private int FindCall(int index, Op* op)
    {
        for (int next = index + 1; next < _body.Code.Length; next++)
        {
            Op* one = _body.Start + next;
            if (_isTarget[next]) return -1;
            if (one->Plain == Opcode.Callv && one->A == op->A)
                return one->D == -1 && one->C != 0 == (op->Plain == Opcode.Method) ? next : -1;
            bool isArgument = one->Plain is Opcode.Move or Opcode.Const or Opcode.Int or Opcode.Getglobal or Opcode.Getcell or Opcode.Check
                or Opcode.Getattr or Opcode.Getitem || one->Plain is >= Opcode.Addv and <= Opcode.Addiv;
            if (!isArgument || one->A == op->A || one->B == op->A || one->C == op->A) return -1;
        }
        return -1;
    }

    private void WriteArgument(int index, Op* op)
    {
        if (op->Plain is Opcode.Const or Opcode.Int && op->B != (byte)Opcode.Const) Constant(op);
        else WritePlain(index, op);
    }

    /// <summary>Calls a function's code, if it has some; the machine does all other calls.</summary>
    private void WriteCall(int index, Op* op)
    {
        int count = op->B + (op->C != 0 ? 1 : 0);
        if (_held < 0)
        {
            if (op->C != 0) Try(index, nameof(Quick.IsBound), op->A + Op.Bytes);
            Call(nameof(Quick.Object), op->A);
            _il.Emit(OpCodes.Stloc, _function);
        }
        (Label other, Label enter) = (_il.DefineLabel(), _il.DefineLabel());
        _il.Emit(OpCodes.Ldloc, _function);
        // With names no call can begin at once.
        _il.Emit(OpCodes.Ldc_I4, op->D == -1 ? count : int.MaxValue);
        _il.Emit(OpCodes.Call, Member(nameof(Quick.CodeOf)));
        _il.Emit(OpCodes.Stloc, _callee);
        _il.Emit(OpCodes.Ldloc, _callee);
        _il.Emit(OpCodes.Brfalse, other);
        _il.MarkLabel(enter);
        LoadMachine();
        Load(op);
        _il.Emit(OpCodes.Ldloc, _callee);
        _il.Emit(OpCodes.Ldloc, _depth);
        _il.Emit(OpCodes.Ldloc, _base);
        _il.Emit(OpCodes.Ldc_I4, op->A / Op.Bytes + 1);
        _il.Emit(OpCodes.Call, Member(nameof(Quick.Push)));
        _il.Emit(OpCodes.Brfalse, Slow(index));
        _il.Emit(OpCodes.Ldloc, _callee);
        _il.Emit(OpCodes.Ldfld, typeof(CompiledBody).GetField(nameof(CompiledBody.Code), Any)!);
        LoadMachine();
        Call(nameof(Quick.At), op->A + Op.Bytes);
        LoadFuel((index + 1) * Op.Bytes);
        _il.Emit(OpCodes.Ldc_I4, CompiledBody.Direct);
        _il.Emit(OpCodes.Callvirt, typeof(BodyCode).GetMethod(nameof(BodyCode.Invoke))!);
        _il.Emit(OpCodes.Stloc, _left);
        _il.Emit(OpCodes.Ldloc, _left);
        _il.Emit(OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Conv_I8);
        _returns[index + 1] = true;
        _il.Emit(OpCodes.Ble, _returned[index + 1]);
        _il.Emit(OpCodes.Ldloc, _left);
        _il.Emit(OpCodes.Ldc_I8, (long)(index + 1) * Op.Bytes);
        _il.Emit(OpCodes.Add);
        _il.Emit(OpCodes.Starg_S, (byte)3);
        Pop();
        _il.Emit(OpCodes.Br, _places[index + 1]);
        _il.MarkLabel(other);
        if (op->D == -1)
        {
            LoadCallee();
            _il.Emit(OpCodes.Ldc_I4, (int)op->A);
            _il.Emit(OpCodes.Ldc_I4, count);
            _il.Emit(OpCodes.Call, Member(nameof(Quick.TryNative)));
            _il.Emit(OpCodes.Brtrue, _places[index + 1]);
        }
        LoadCallee();
        Load(op);
        _il.Emit(OpCodes.Ldc_I4, count);
        _il.Emit(OpCodes.Call, Member(nameof(Quick.Bind)));
        _il.Emit(OpCodes.Stloc, _callee);
        _il.Emit(OpCodes.Ldloc, _callee);
        _il.Emit(OpCodes.Brtrue, enter);
        _isOftenSlow[index] = true;
        _il.Emit(OpCodes.Br, Slow(index));
    }

    private void LoadCallee()
    {
        _il.Emit(OpCodes.Ldarg_2);
        LoadMachine();
        _il.Emit(OpCodes.Ldloc, _function);
    }

    private void Load(Op* op)
    {
        _il.Emit(OpCodes.Ldc_I8, (long)op);
        _il.Emit(OpCodes.Conv_U);
    }

    /// <summary>Gives a value to a frame that called through the machine, and leaves.</summary>
    private void WriteHandOver(int index, Op* op, string method)
    {
        LoadMachine();
        Load(op);
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I8, (long)_body.Start);
        _il.Emit(OpCodes.Add);
        _il.Emit(OpCodes.Call, typeof(ValueMachine).GetMethod(method, Any)!);
        _il.Emit(OpCodes.Brfalse, Slow(index));
        _il.Emit(OpCodes.Ldc_I8, CompiledBody.Left);
        _il.Emit(OpCodes.Ret);
    }

    /// <summary>Does the whole comparison for anything but two integers; what follows is for those.</summary>
    private void CompareUnlessIntegers(int index, Op* op)
    {
        Label integers = _il.DefineLabel();
        Call(nameof(Quick.AreIntegers), op->B, op->C);
        _il.Emit(OpCodes.Brtrue, integers);
        Try(index, nameof(Quick.Compare), op->A, op->B, op->C, (int)op->Plain);
        _il.Emit(OpCodes.Br, _places[index + 1]);
        _il.MarkLabel(integers);
    }

    /// <summary>Gives the result to compiled code that called; goes on behind if something else did.</summary>
    private void WriteReturn(int index, Op* op, int instructions)
    {
        if (_body.MakesGenerator) return;
        Label other = _il.DefineLabel();
        _il.Emit(OpCodes.Ldarg_S, (byte)4);
        _il.Emit(OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Bge, other);
        if (_body.Code.Handlers.Length > 0)
        {
            LoadMachine();
            _il.Emit(OpCodes.Call, Member(nameof(Quick.IsSpecial)));
            _il.Emit(OpCodes.Brtrue, other);
        }
        if (instructions == 2) Call(nameof(Quick.None), -Op.Bytes);
        else Call(nameof(Quick.Return), op->A);
        LoadFuel((index + instructions) * Op.Bytes);
        _il.Emit(OpCodes.Ret);
        _il.MarkLabel(other);
    }

    private void Constant(Op* op)
    {
        if (op->B == Special.None)
        {
            Call(nameof(Quick.None), op->A);
            return;
        }
        _il.Emit(OpCodes.Ldarg_2);
        _il.Emit(OpCodes.Ldc_I4, (int)op->A);
        _il.Emit(OpCodes.Ldc_I8, *(long*)&op->D);
        _il.Emit(OpCodes.Call, Member(op->B switch
        {
            Special.Float => nameof(Quick.Float),
            Special.Boolean => nameof(Quick.Boolean),
            _ => nameof(Quick.Integer),
        }));
    }

    /// <summary>An integer constant with what follows it; if that cannot be done at once the constant alone.</summary>
    private void WithConstant(Op* op, int next, Action write)
    {
        Label alone = _il.DefineLabel();
        Call(nameof(Quick.IsInteger), op[1].B);
        _il.Emit(OpCodes.Brfalse, alone);
        write();
        _il.Emit(OpCodes.Br, _places[next]);
        _il.MarkLabel(alone);
        Constant(op);
    }

    private void TryConstant(Op* op, int index, string quick)
    {
        _il.Emit(OpCodes.Ldarg_2);
        _il.Emit(OpCodes.Ldc_I4, (int)op[1].A);
        _il.Emit(OpCodes.Ldc_I4, (int)op[1].B);
        _il.Emit(OpCodes.Ldc_I8, *(long*)&op->D);
        _il.Emit(OpCodes.Call, Member(quick));
        _il.Emit(OpCodes.Brtrue, _places[index + 2]);
        Constant(op);
    }

    /// <summary>Two numbers are on the stack: jumps as the JUMPF at an instruction does, if they do not compare like that.</summary>
    private void JumpUnless(Opcode comparison, int jump)
    {
        Compare(comparison);
        _il.Emit(OpCodes.Brtrue, _places[jump + 1]);
        Jump(jump, _body.Start + jump);
    }

    private void Compare(Opcode comparison)
    {
        _il.Emit(comparison switch
        {
            Opcode.Eqv or Opcode.Ne => OpCodes.Ceq,
            Opcode.Ltv or Opcode.Ge => OpCodes.Clt,
            _ => OpCodes.Cgt,
        });
        if (comparison is not (Opcode.Ne or Opcode.Ge or Opcode.Le)) return;
        _il.Emit(OpCodes.Ldc_I4_0);
        _il.Emit(OpCodes.Ceq);
    }

    private void Jump(int index, Op* op)
    {
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I8, (long)op->D - Op.Bytes);
        _il.Emit(OpCodes.Add);
        _il.Emit(OpCodes.Starg_S, (byte)3);
        GoIfFuel(index + op->D / Op.Bytes);
    }

    /// <summary>A slice may end where a jump or a call arrives.</summary>
    private void GoIfFuel(int target)
    {
        if (!_ends.TryGetValue(target, out Label end)) _ends[target] = end = _il.DefineLabel();
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I8, (long)target * Op.Bytes);
        _il.Emit(OpCodes.Ble, end);
        _il.Emit(OpCodes.Br, _places[target]);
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
        _il.Emit(OpCodes.Call, Member(nameof(Quick.Pop)));
        _il.Emit(OpCodes.Starg_S, (byte)2);
    }

    private Label Slow(int index)
    {
        if (_held >= 0)
        {
            _helds.Add((_il.DefineLabel(), index, _held));
            return _helds[^1].Label;
        }
        _isSlow[index] = true;
        return _slow[index];
    }

    private void Try(int index, string quick, params ReadOnlySpan<int> operands)
    {
        Call(quick, operands);
        _il.Emit(OpCodes.Brfalse, Slow(index));
    }

    private void TryWithMachine(int index, string quick, params ReadOnlySpan<int> operands)
    {
        CallWithMachine(quick, operands);
        _il.Emit(OpCodes.Brfalse, Slow(index));
    }

    private void Call(string quick, params ReadOnlySpan<int> operands)
    {
        _il.Emit(OpCodes.Ldarg_2);
        foreach (int operand in operands) _il.Emit(OpCodes.Ldc_I4, operand);
        _il.Emit(OpCodes.Call, Member(quick));
    }

    private void CallWithMachine(string quick, params ReadOnlySpan<int> operands)
    {
        _il.Emit(OpCodes.Ldarg_2);
        LoadMachine();
        foreach (int operand in operands) _il.Emit(OpCodes.Ldc_I4, operand);
        _il.Emit(OpCodes.Call, Member(quick));
    }

    private void LoadMachine() => _il.Emit(OpCodes.Ldarg_1);

    /// <summary>Fuel that is left behind the instruction at a distance.</summary>
    private void LoadFuel(int distance)
    {
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldc_I8, (long)distance);
        _il.Emit(OpCodes.Sub);
    }

    private const BindingFlags Any = BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static MethodInfo Member(string name) => Members[name];

    private static readonly Dictionary<string, MethodInfo> Members =
        typeof(Quick).GetMethods(BindingFlags.Static | BindingFlags.Public).ToDictionary(method => method.Name);
}
