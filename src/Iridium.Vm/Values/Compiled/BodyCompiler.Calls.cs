using System.Reflection.Emit;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;

namespace Iridium.Vm.Values;

/// <remarks>Calls and returns.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    private void JumpUnlessDirect(Label label) => Branch(EntryCode, OpCodes.Bge, 0, label);

    /// <summary>Begins a direct call: copies the arguments and the captured cells, and pushes the frame.</summary>
    private void WriteCallProlog(Label decline)
    {
        (Label bind, Label isBound) = (NewLabel(), NewLabel());
        Require(Step(nameof(CompiledSteps.HasRoomForCall), Machine, Pointer(0), EntryCode, _body.Registers), decline);
        if (_body.FirstCell == _body.Positional)
        {
            RequireEqual(
                EntryCode & DirectCall.SignatureMask,
                DirectCall.Of(ReturnKind.Store, _body.Positional, 0),
                bind
            );
            Assign(_place, Arguments);
            for (int offset = 0; offset < _body.Positional * Op.Bytes; offset += Op.Bytes)
                SetFromPlace(offset, offset);
            Assign(_object, Callee);
            Go(isBound);
        }
        Mark(bind);
        Assign(
            _object,
            Step(nameof(CompiledSteps.BindDirect), Machine, Pointer(0), Callee, Arguments, CallSite, EntryCode),
            decline
        );
        Mark(isBound);
        IlExpression cells = _object.Field<FunctionObject>(nameof(FunctionObject.Cells));
        for (int cell = 0; cell < _body.Code.Captures.Length; cell++)
            SetObject((_body.FirstCell + cell) * Op.Bytes, cells.Apply(OpCodes.Ldelem_Ref, cell));
        Assign(
            _depth,
            Step(nameof(CompiledSteps.PushDirect), Machine, Pointer(0), EntryCode, _body.Registers, CallSite)
        );
        Begin(0);
    }

    /// <summary>Begins to run a frame that has been pushed directly.</summary>
    private void Begin(int index)
    {
        Assign(Budget, Budget + (long)(_body.Start + index));
        Arrive(index);
    }

    /// <summary>The code that every RETURN jumps to, with its result in <see cref="_value"/>.</summary>
    private void WriteReturn(Label exit)
    {
        Label indirect = NewLabel();
        IlExpression op = _body.Start;
        op += (_at * Op.Bytes).Apply(OpCodes.Conv_U);
        Mark(_return);
        if (_body.AllowsDirectCalls)
        {
            JumpUnlessDirect(indirect);
            Require(Step(nameof(CompiledSteps.TryPopDirect), Machine, _depth, op, ValueRef), indirect);
            Return(_value);
        }
        else if (_body.AllowsDirectResumption)
        {
            JumpUnlessDirect(indirect);
            Require(Step(nameof(CompiledSteps.TryEndGenerator), Machine, _depth, op, _value), indirect);
            ReturnUnbound(DirectCall.Exhausted);
        }
        Mark(indirect);
        Step(nameof(CompiledSteps.PerformReturn), Machine, op, _value).Emit(Il);
        Go(exit);
    }

    private void WriteCall(int index, Op* op, Seen seen)
    {
        int first = op->A + Op.Bytes;
        if (op->C == 0)
            WriteCallees(index, op, seen, first, op->B);
        else
        {
            // After METHOD, the register that follows the callee holds the receiver or is unbound.
            WriteCase(seen, Seen.Receiver, otherwise => WriteVariant(OpCodes.Brfalse, first, op->B + 1, otherwise));
            WriteCase(seen, Seen.NoReceiver, otherwise =>
                WriteVariant(OpCodes.Brtrue, first + Op.Bytes, op->B, otherwise)
            );
        }
        WriteOtherwise(index, seen);

        void WriteVariant(OpCode skip, int firstArgument, int count, Label otherwise)
        {
            Branch(Ref(first), skip, otherwise);
            WriteCallees(index, op, seen, firstArgument, count);
        }
    }

    private void WriteCallees(int index, Op* op, Seen seen, int first, int count)
    {
        bool hasNames = op->D >= 0;
        WriteCase(seen, Seen.Function, otherwise =>
        {
            Require<FunctionObject>(op->A, otherwise);
            LoadCodeOfFunction(otherwise);
            CallDirectly(hasNames, storesResult: true);
        });
        WriteCase(seen, Seen.BoundMethod, otherwise =>
            CallThrough<BoundMethod>(nameof(FastPaths.CodeOfMethod), otherwise)
        );
        WriteCase(seen, Seen.Constructor, otherwise =>
            CallThrough<ClassObject>(nameof(FastPaths.CodeOfInitializer), otherwise)
        );
        if (hasNames)
            return;
        int room = _localCount - first / Op.Bytes;
        WriteCase(seen, Seen.Native, otherwise =>
        {
            Require<NativeFunction>(op->A, otherwise);
            WriteBuiltIn(index, op, first, count);
            Perform(nameof(CompiledSteps.PerformNative), count, room);
        });
        WriteCase(seen, Seen.BuiltInClass, otherwise =>
        {
            Require<ClassObject>(op->A, otherwise);
            Perform(nameof(CompiledSteps.PerformClass), count, room);
        });
        WriteCase(seen, Seen.Generator, otherwise =>
        {
            Require<FunctionObject>(op->A, otherwise);
            Perform(nameof(CompiledSteps.PerformGeneratorCall), count);
        });

        void CallThrough<T>(string codeOf, Label otherwise)
        {
            Require<T>(op->A, otherwise);
            Assign(_other, Fast(codeOf, _object), otherwise);
            // A new instance is in its register before __init__ runs.
            CallDirectly(needsBinding: true, storesResult: typeof(T) != typeof(ClassObject));
        }

        void CallDirectly(bool needsBinding, bool storesResult)
        {
            WriteDirectCall(
                index,
                first,
                DirectCall.Of(
                    storesResult ? ReturnKind.Store : ReturnKind.Construct,
                    count,
                    first / Op.Bytes,
                    needsBinding
                )
            );
            if (storesResult)
                SetFromValue(op->A);
            Arrive(index + 1);
        }

        void Perform(string method, params IlExpression[] sizes) =>
            ContinueIf(Step(method, [Machine, op, Pointer(op->A), Pointer(first), .. sizes]), index);
    }

    /// <summary>
    /// Emits the inline implementation of the native function in <see cref="_object"/>, if the call has had one. It
    /// falls through otherwise.
    /// </summary>
    private void WriteBuiltIn(int index, Op* op, int first, int count)
    {
        FastPath builtIn = _feedback[index].BuiltIn;
        string? fastPath = FastPaths.NameOf(builtIn, count);
        if (fastPath is null && (builtIn, count) != (FastPath.Next, 1))
            return;
        Label otherwise = NewLabel();
        RequireEqual(_object.Field<NativeFunction>(nameof(NativeFunction.FastPath)), (int)builtIn, otherwise);
        if (fastPath is null)
        {
            WriteDirectResume(index, first, ReturnKind.Store, otherwise);
            SetFromValue(op->A);
            Arrive(index + 1);
        }
        else if (builtIn == FastPath.ListAppend)
        {
            WriteAppend(first, first + Op.Bytes, otherwise);
            SetObject(op->A, None);
        }
        else
            SetResult(op->A, Fast(fastPath, Machine, Address(first), count), otherwise);
        Go(Entry(index + 1));
        Mark(otherwise);
    }

    /// <summary>
    /// Calls the special method of an instance for an operator, GETITEM or IN, if that is a compiled function. It falls
    /// through otherwise.
    /// </summary>
    private void WriteSpecialMethod(int index, Op* op, Seen seen) => WriteCase(seen, Seen.Instance, otherwise =>
        {
            bool isSearch = op->Plain is Opcode.In or Opcode.Notin;
            int self = isSearch ? op->C : op->B;
            int other = isSearch ? op->B : op->C;
            int spare = _body.Registers * Op.Bytes;
            Assign(
                _object,
                Step(nameof(CompiledSteps.SpecialMethodOf), Machine, op, Ref(self), ValueIn(other)),
                otherwise
            );
            LoadCodeOfFunction(otherwise);
            Move(spare, self);
            Move(spare + Op.Bytes, other);
            WriteDirectCall(
                index,
                spare,
                DirectCall.Of(
                    isSearch ? ReturnKind.Truth
                        : op->Plain == Opcode.Getitem ? ReturnKind.Store
                        : ReturnKind.Operator,
                    2,
                    _body.Registers
                )
            );
            SetRegister(op->A, ValueRef, ValueBits.Apply(OpCodes.Xor, op->Plain == Opcode.Notin ? 1L : 0L));
            Arrive(index + 1);
        });

    /// <summary>Loads the compiled code of the function in <see cref="_object"/> into <see cref="_other"/>.</summary>
    private void LoadCodeOfFunction(Label ifNone)
    {
        IlExpression body = _object.Field<FunctionObject>(nameof(FunctionObject.Body));
        Assign(_other, body.Field<FunctionBody>(nameof(FunctionBody.CallCode)), ifNone);
    }

    /// <summary>
    /// Calls the code in <see cref="_other"/> for the callee in <see cref="_object"/>. Falls through with a result in
    /// <see cref="_value"/>.
    /// </summary>
    /// <param name="ifExhausted">Where to continue if the callee is a generator that returns.</param>
    private void WriteDirectCall(int index, int firstArgument, int entry, Label? ifExhausted = null)
    {
        IlExpression[] arguments = [_other, Machine, _object, Pointer(firstArgument), _body.Start + index, entry];
        Assign(_value, IlExpression.Invoke(OpCodes.Callvirt, typeof(BodyCode), nameof(BodyCode.Invoke), arguments));
        Label hasResult = NewLabel();
        Branch(ValueRef, OpCodes.Brtrue, hasResult);
        if (ifExhausted is { } exhausted)
            Branch(ValueBits, OpCodes.Beq, DirectCall.Exhausted, exhausted);
        Go(_noResult);
        Mark(hasResult);
    }
}
