using System.Reflection.Emit;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>Calls and returns.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    /// <summary>
    /// Keeps a function that is fetched only to be called out of its register, which saves two write barriers. Emits
    /// everything up to the call if only arguments are in between. Any slow path first stores the function in its
    /// register and continues in the regular code that follows.
    /// </summary>
    private void TryWriteHeld(int index, Op* op)
    {
        int call = FindCall(index, op);
        if (call < 0) return;
        Label plain = _il.DefineLabel();
        if (op->Plain == Opcode.Getglobal) FetchGlobalFunction(op->D, plain);
        else
        {
            CallWithMachine(nameof(FastPaths.MethodOf), op->A, op->B, op->E);
            Store(_function, plain);
        }
        _held = op->A;
        for (int argument = index + 1; argument < call; argument++) WriteArgument(argument, _body.Start + argument);
        WriteCall(call, _body.Start + call);
        _held = -1;
        _il.MarkLabel(plain);
    }

    private void FetchGlobalFunction(int slot, Label none)
    {
        Label found = _il.DefineLabel();
        Label other = Cold(() =>
        {
            Fetch(nameof(FastPaths.FunctionOf), none);
            _il.Emit(OpCodes.Br, found);
        });
        Fetch(nameof(FastPaths.GlobalObject), other);
        _il.Emit(OpCodes.Ldloc, _function);
        Require(nameof(FastPaths.IsFunction), other);
        _il.MarkLabel(found);

        void Fetch(string fast, Label ifNull)
        {
            LoadMachine();
            _il.Emit(OpCodes.Ldc_I4, slot);
            _il.Emit(OpCodes.Call, Member(fast));
            Store(_function, ifNull);
        }
    }

    /// <returns>The index of the call that consumes the instruction's result, or -1.</returns>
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

    /// <summary>Emits a direct call if the callee is compiled. The machine handles all other calls.</summary>
    private void WriteCall(int index, Op* op)
    {
        int count = op->B + (op->C != 0 ? 1 : 0);
        if (_held < 0)
        {
            if (op->C != 0) Try(index, nameof(FastPaths.IsBound), op->A + Op.Bytes);
            Call(nameof(FastPaths.Object), op->A);
            Store(_function, Slow(index));
        }
        (Label other, Label enter) = (_il.DefineLabel(), _il.DefineLabel());
        // A call with keyword arguments always needs binding.
        if (op->D != -1) _il.Emit(OpCodes.Br, other);
        _il.Emit(OpCodes.Ldloc, _function);
        Require(nameof(FastPaths.IsFunction), other);
        _il.Emit(OpCodes.Ldloc, _function);
        _il.Emit(OpCodes.Call, Member(nameof(FastPaths.CodeOf)));
        Store(_callee, other);
        _il.Emit(OpCodes.Ldloc, _callee);
        _il.Emit(OpCodes.Ldc_I4, count);
        Require(nameof(FastPaths.BeginsWith), other);
        _il.MarkLabel(enter);
        WritePush(op, Slow(index));
        WriteDirectCall(index, op);
        _il.MarkLabel(other);
        if (op->D == -1)
        {
            LoadCallee();
            _il.Emit(OpCodes.Ldc_I4, (int)op->A);
            _il.Emit(OpCodes.Ldc_I4, count);
            _il.Emit(OpCodes.Call, Member(nameof(FastPaths.TryNative)));
            _il.Emit(OpCodes.Brtrue, _entries[index + 1]);
        }
        _il.Emit(OpCodes.Ldloc, _function);
        Require(nameof(FastPaths.IsFunction), Slow(index));
        LoadCallee();
        Load(op);
        _il.Emit(OpCodes.Ldc_I4, count);
        _il.Emit(OpCodes.Call, Member(nameof(FastPaths.Bind)));
        _il.Emit(OpCodes.Stloc, _callee);
        _il.Emit(OpCodes.Ldloc, _callee);
        _il.Emit(OpCodes.Brtrue, enter);
        _isOftenSlow[index] = true;
        _il.Emit(OpCodes.Br, Slow(index));
    }

    private void WritePush(Op* op, Label noRoom)
    {
        LoadMachine();
        _il.Emit(OpCodes.Ldloc, _depth);
        Require(nameof(FastPaths.HasFrame), noRoom);
        LoadWindow(op);
        Require(nameof(FastPaths.HasRegisters), noRoom);
        LoadWindow(op);
        _il.Emit(OpCodes.Ldloc, _depth);
        Load(op);
        _il.Emit(OpCodes.Call, Member(nameof(FastPaths.Push)));
    }

    private void WriteDirectCall(int index, Op* op)
    {
        _il.Emit(OpCodes.Ldloc, _callee);
        _il.Emit(OpCodes.Ldfld, typeof(CompiledBody).GetField(nameof(CompiledBody.Code), Any)!);
        LoadMachine();
        Call(nameof(FastPaths.At), op->A + Op.Bytes);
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
        _il.Emit(OpCodes.Br, _entries[index + 1]);
    }

    private void LoadWindow(Op* op)
    {
        LoadMachine();
        _il.Emit(OpCodes.Ldloc, _callee);
        _il.Emit(OpCodes.Ldloc, _base);
        _il.Emit(OpCodes.Ldc_I4, op->A / Op.Bytes + 1);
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

    /// <summary>Emits code that passes a value to a frame that called through the machine, and exits.</summary>
    private void WriteTransfer(int index, Op* op, string method)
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

    private void WriteYieldInPlace(int index, Op* op)
    {
        LoadMachine();
        _il.Emit(OpCodes.Ldarg_2);
        Load(op);
        LoadFuel(0);
        _il.Emit(OpCodes.Ldc_I8, (long)_body.Start);
        _il.Emit(OpCodes.Add);
        _il.Emit(OpCodes.Call, typeof(ValueMachine).GetMethod(nameof(ValueMachine.TryYieldInPlace), Any)!);
        _il.Emit(OpCodes.Stloc, _item);
        _il.Emit(OpCodes.Ldarg_3);
        _il.Emit(OpCodes.Ldloc, _item);
        _il.Emit(OpCodes.Conv_I8);
        _il.Emit(OpCodes.Sub);
        _il.Emit(OpCodes.Starg_S, (byte)3);
        _il.Emit(OpCodes.Ldloc, _item);
        _il.Emit(OpCodes.Brtrue, _entries[index + 1]);
    }

    /// <summary>Emits a return to a compiled caller. Falls through for any other caller.</summary>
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
            _il.Emit(OpCodes.Call, Member(nameof(FastPaths.IsSpecial)));
            _il.Emit(OpCodes.Brtrue, other);
        }
        if (instructions == 2) Call(nameof(FastPaths.None), -Op.Bytes);
        else Call(nameof(FastPaths.Return), op->A);
        LoadFuel((index + instructions) * Op.Bytes);
        _il.Emit(OpCodes.Ret);
        _il.MarkLabel(other);
    }
}
