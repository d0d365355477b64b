using System.Reflection.Emit;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;

namespace Iridium.Vm.Values;

/// <summary>
/// Compiles a function to IL. Each instruction that has run gets inline code for the operands that it has seen, and
/// leaves all others to the machine. No state is kept between instructions except in the registers, so each instruction
/// is an entry point.
/// </summary>
internal sealed unsafe partial class BodyCompiler : IlWriter
{
    /// <summary>The most instructions that are translated. .NET does not optimize longer methods.</summary>
    public const int MaxInstructions = 400;

    /// <summary>The longest function, including instructions that have never run.</summary>
    public const int MaxLength = 2000;

    private readonly FunctionBody _body;
    private readonly Feedback[] _feedback;
    private readonly bool[] _isTarget;
    private readonly Label?[] _entries;
    private readonly int _localCount;

    /// <summary>Shared code that reads the instruction from <see cref="_at"/>.</summary>
    private readonly Label _dispatch,
        _fallback,
        _continue,
        _suspend,
        _return,
        _noResult;

    /// <summary>The address of the first register.</summary>
    private readonly IlExpression _locals;

    private readonly IlVariable _at,
        _depth;

    /// <summary>Temporaries within one instruction.</summary>
    private readonly IlVariable _object,
        _other,
        _value,
        _place,
        _number,
        _x,
        _y,
        _left,
        _right;

    private BodyCompiler(FunctionBody body, Feedback[] feedback, ILGenerator il)
        : base(il)
    {
        _body = body;
        _feedback = feedback;
        _isTarget = FindTargets(body);
        _entries = new Label?[body.Code.Length + 1];
        _dispatch = NewLabel();
        _fallback = NewLabel();
        _continue = NewLabel();
        _suspend = NewLabel();
        _return = NewLabel();
        _noResult = NewLabel();
        (_localCount, Type locals) = Locals.For(body);
        LocalBuilder registers = il.DeclareLocal(locals);
        _locals = new IlExpression(method => method.Emit(OpCodes.Ldloca, registers));
        _at = Declare<int>();
        _depth = Declare<int>();
        _number = Declare<int>();
        _object = Declare<object>();
        _other = Declare<object>();
        _value = Declare<Value>();
        _place = IlVariable.Local(il, typeof(Value).MakeByRefType());
        _x = Declare<long>();
        _y = Declare<long>();
        _left = Declare<double>();
        _right = Declare<double>();

        IlVariable Declare<T>() => IlVariable.Local(il, typeof(T));
    }

    public static BodyCode Compile(FunctionBody body, Feedback[] feedback, CompiledBody owner)
    {
        var method = new DynamicMethod(
            $"iridium_{body.Code.Name}",
            typeof(Value),
            [typeof(CompiledBody), typeof(ValueMachine), typeof(object), typeof(Value*), typeof(Op*), typeof(int)],
            typeof(BodyCompiler).Module,
            skipVisibility: true
        );
        new BodyCompiler(body, feedback, method.GetILGenerator()).Write();
        BodyCode code = method.CreateDelegate<BodyCode>(owner);
        // .NET translates a dynamic method at its first call, and no program's thread must wait for that.
        code(null!, null, null, null, 0);
        return code;
    }

    private static bool[] FindTargets(FunctionBody body)
    {
        bool[] targets = new bool[body.Code.Length + 1];
        for (int index = 0; index < body.Code.Length; index++)
        {
            Op* op = body.Start + index;
            if (op->Plain is Opcode.Jump or Opcode.Jumpf or Opcode.Jumpt or Opcode.Next)
                targets[index + op->D / Op.Bytes] = true;
        }
        foreach (HandlerRange range in body.Code.Handlers)
            targets[range.Handler] = true;
        return targets;
    }

    private void Write()
    {
        Label adopt = NewLabel();
        Label decline = NewLabel();
        Label exit = NewLabel();
        Require(Machine, exit);
        JumpUnlessDirect(adopt);
        if (_body.AllowsDirectCalls)
            WriteCallProlog(decline);
        else
            WriteResumeProlog(decline);
        for (int index = 0; index < _feedback.Length; index++)
        {
            if (_feedback[index].Seen == 0)
                continue;
            Mark(Entry(index));
            Assign(_at, index);
            Write(index, _body.Start + index, _feedback[index].Seen);
        }
        WriteReturn(exit);
        WriteAdopt(adopt);
        for (int index = 0; index < _entries.Length; index++)
        {
            if (_entries[index] is not { } entry || index < _feedback.Length && _feedback[index].Seen != 0)
                continue;
            Mark(entry);
            Assign(_at, index);
            Go(_fallback);
        }
        WriteSlowPaths(exit);
        Mark(decline);
        ReturnUnbound(DirectCall.Declined);
    }

    /// <summary>Continues a frame that the machine has pushed, or that an earlier slice has left.</summary>
    private void WriteAdopt(Label adopt)
    {
        Mark(adopt);
        Assign(_place, Step(nameof(CompiledSteps.AdoptFrame), Machine, Pointer(0), _body.Registers));
        Assign(
            _depth,
            Machine.AddressOf<ValueMachine>(nameof(ValueMachine.Stack)).Field<CallStack>(nameof(CallStack.Depth))
        );
        // Most frames are at their first instruction, where only variables are live.
        Label resume = NewLabel();
        int temporaries = _body.Variables * Op.Bytes;
        for (int register = 0; register < temporaries; register += Op.Bytes)
            SetFromPlace(register, register);
        Assign(_at, EntryCode);
        Branch(_at, OpCodes.Brtrue, resume);
        Go(Entry(0));
        Mark(resume);
        int count = _body.Registers - _body.Variables;
        IlExpression
            .Call(typeof(Locals), nameof(Locals.Load), Pointer(temporaries), _place.Offset(temporaries), count)
            .Emit(Il);
        Mark(_dispatch);
        Switch(_at, [.. _feedback.Select((one, index) => one.Seen == 0 ? _fallback : Entry(index))]);
        Go(_fallback);
    }

    private void WriteSlowPaths(Label exit)
    {
        Mark(_noResult);
        Require(ValueBits, _continue);
        Mark(_fallback);
        ResumeAfter(nameof(CompiledBody.Fallback), Owner, Machine, Pointer(0), _depth, _at);
        Mark(_continue);
        ResumeAfter(nameof(CompiledBody.Continue), Owner, Machine, Pointer(0), _depth);
        Mark(_suspend);
        IlExpression.Call(typeof(CompiledBody), nameof(CompiledBody.Suspend), Owner, Machine, _at).Emit(Il);
        Mark(exit);
        ReturnUnbound(0L);

        void ResumeAfter(string method, params IlExpression[] arguments)
        {
            Assign(_at, IlExpression.Call(typeof(CompiledBody), method, arguments));
            Branch(_at, OpCodes.Bge, 0, _dispatch);
            Go(exit);
        }
    }

    /// <summary>Emits an instruction. Its code ends with a jump.</summary>
    private void Write(int index, Op* op, Seen seen)
    {
        switch (op->Plain)
        {
            case Opcode.Jump:
                WriteJump(index);
                break;
            case Opcode.Jumpf or Opcode.Jumpt:
                WriteBranch(index, op, seen);
                break;
            case >= Opcode.Addv and <= Opcode.Addiv:
                WriteArithmetic(index, op, seen);
                break;
            case >= Opcode.Eqv and <= Opcode.Notin or Opcode.Notv:
                WriteCondition(index, op, seen);
                break;
            case Opcode.Getattr:
                WriteGetAttribute(index, op, seen);
                break;
            case Opcode.Method or Opcode.Special:
                WriteMethod(index, op, seen);
                break;
            case Opcode.Getitem:
                WriteGetItem(index, op, seen);
                break;
            case Opcode.Setitem:
                WriteSetItem(index, op, seen);
                break;
            case Opcode.Next:
                WriteNext(index, op, seen);
                break;
            case Opcode.Callv:
                WriteCall(index, op, seen);
                break;
            case Opcode.Yield:
                WriteYield(index, op);
                break;
            case Opcode.Delegate:
                WriteDelegate(index, op, seen);
                break;
            case Opcode.Return:
                Assign(_value, ValueIn(op->A));
                Go(_return);
                break;
            default:
                if (TryWriteTransfer(op) || TryWriteFastPath(index, op))
                    Go(Entry(index + 1));
                else
                    WritePerform(index);
                break;
        }
    }

    /// <summary>Has the machine execute an instruction that is known to need it.</summary>
    private void WritePerform(int index)
    {
        Op* op = _body.Start + index;
        IlExpression isDone = op->Plain switch
        {
            >= Opcode.Addv and <= Opcode.Addiv => Step(nameof(CompiledSteps.PerformBinary), Machine, op, Pointer(0)),
            Opcode.Callv => Step(nameof(CompiledSteps.PerformCall), Machine, op),
            _ => Step(nameof(CompiledSteps.Perform), Machine, op),
        };
        ContinueIf(isDone, index);
    }

    private void ContinueIf(IlExpression isDone, int index)
    {
        Require(isDone, _continue);
        Go(Entry(index + 1));
    }

    /// <summary>Emits the last case of an instruction, for operands that have no inline code.</summary>
    private void WriteOtherwise(int index, Seen seen)
    {
        if (seen.HasFlag(Seen.Other))
            WritePerform(index);
        else
            Go(_fallback);
    }

    /// <summary>
    /// Emits a case if the instruction has seen its operands. The case jumps to its argument if it does not apply.
    /// </summary>
    private void WriteCase(Seen seen, Seen kinds, Action<Label> write)
    {
        if ((seen & kinds) == 0)
            return;
        Label otherwise = NewLabel();
        write(otherwise);
        Mark(otherwise);
    }

    /// <summary>Takes the jump of an instruction.</summary>
    private void WriteJump(int index)
    {
        int distance = _body.Start[index].D;
        Assign(Budget, Budget + ((long)distance - Op.Bytes));
        Arrive(index + distance / Op.Bytes);
    }

    /// <summary>
    /// Continues at an instruction unless the fuel is used up. A slice can end after a jump, a call or a return.
    /// </summary>
    private void Arrive(int index)
    {
        Assign(_at, index);
        Branch(Budget, OpCodes.Ble, (long)(_body.Start + index), _suspend);
        Go(Entry(index));
    }

    /// <summary>Returns the CONST that must have written a register just before an instruction, or null.</summary>
    private Op* ConstantBefore(int index, int register)
    {
        Op* previous = _body.Start + index - 1;
        return
            index > 0 && !_isTarget[index] && previous->Plain is Opcode.Const or Opcode.Int && previous->A == register
            ? previous
            : null;
    }

    private long? IntegerBefore(int index, int register) =>
        ConstantBefore(index, register) is var constant && constant is not null && constant->B == Special.Integer
            ? *(long*)&constant->D
            : null;

    private Label Entry(int index) => _entries[index] ??= NewLabel();
}
