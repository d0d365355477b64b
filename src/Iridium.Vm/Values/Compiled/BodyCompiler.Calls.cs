using System.Reflection.Emit;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>Calls and returns.</remarks>
internal sealed unsafe partial class BodyCompiler
{
    private void JumpUnlessDirect(Label label)
    {
        Load(Argument.Entry);
        Load(0);
        Emit(OpCodes.Bge, label);
    }

    /// <summary>Begins a direct call: copies the arguments and the captured cells, and pushes the frame.</summary>
    private void WriteCallProlog(Label decline)
    {
        (Label bind, Label isBound) = (NewLabel(), NewLabel());
        LoadFrameSize();
        CallStep(nameof(CompiledSteps.HasRoomForCall));
        Emit(OpCodes.Brfalse, decline);
        if (_body.FirstCell == _body.Positional)
        {
            Load(Argument.Entry);
            Load(DirectCall.SignatureMask);
            Emit(OpCodes.And);
            Load(DirectCall.Of(ReturnKind.Store, _body.Positional, 0));
            Emit(OpCodes.Bne_Un, bind);
            Load(Argument.Arguments);
            Store(_place);
            for (int offset = 0; offset < _body.Positional * Op.Bytes; offset += Op.Bytes)
                SetFromPlace(offset, offset);
            Load(Argument.Callee);
            Store(_object);
            Go(isBound);
        }
        Mark(bind);
        Load(Argument.Machine);
        Pointer(0);
        foreach (
            Argument argument in (ReadOnlySpan<Argument>)
                [Argument.Callee, Argument.Arguments, Argument.Call, Argument.Entry]
        )
            Load(argument);
        CallStep(nameof(CompiledSteps.BindDirect));
        Store(_object, decline);
        Mark(isBound);
        for (int cell = 0; cell < _body.Code.Captures.Length; cell++)
        {
            SetObject((_body.FirstCell + cell) * Op.Bytes, () =>
            {
                Load(_object, Field<FunctionObject>(nameof(FunctionObject.Cells)));
                Load(cell);
                Emit(OpCodes.Ldelem_Ref);
            });
        }
        LoadFrameSize();
        Load(Argument.Call);
        CallStep(nameof(CompiledSteps.PushDirect));
        Store(_depth);
        Begin(0);
    }

    private void LoadFrameSize()
    {
        Load(Argument.Machine);
        Pointer(0);
        Load(Argument.Entry);
        Load(_body.Registers);
    }

    /// <summary>Begins to run a frame that has been pushed directly.</summary>
    private void Begin(int index)
    {
        AddToBudget(() => Load((long)(_body.Start + index)));
        Arrive(index);
    }

    /// <summary>The code that every RETURN jumps to, with its result in <see cref="_value"/>.</summary>
    private void WriteReturn(Label exit)
    {
        Label indirect = NewLabel();
        Mark(_return);
        if (_body.AllowsDirectCalls)
        {
            JumpUnlessDirect(indirect);
            Load(Argument.Machine);
            Load(_depth);
            LoadCurrentInstruction();
            Load(_value, ValueRef);
            CallStep(nameof(CompiledSteps.TryPopDirect));
            Emit(OpCodes.Brfalse, indirect);
            Load(_value);
            Emit(OpCodes.Ret);
        }
        else if (_body.AllowsDirectResumption)
        {
            JumpUnlessDirect(indirect);
            Load(Argument.Machine);
            Load(_depth);
            LoadCurrentInstruction();
            Load(_value);
            CallStep(nameof(CompiledSteps.TryEndGenerator));
            Emit(OpCodes.Brfalse, indirect);
            ReturnUnbound(DirectCall.Exhausted);
        }
        Mark(indirect);
        Load(Argument.Machine);
        LoadCurrentInstruction();
        Load(_value);
        CallStep(nameof(CompiledSteps.PerformReturn));
        Go(exit);

        void LoadCurrentInstruction()
        {
            Load(_body.Start);
            Load(_at);
            Load(Op.Bytes);
            Emit(OpCodes.Mul);
            Emit(OpCodes.Conv_U);
            Emit(OpCodes.Add);
        }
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
            LoadRef(first);
            Emit(skip, otherwise);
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
        WriteCase(seen, Seen.Native, otherwise =>
        {
            Require<NativeFunction>(op->A, otherwise);
            WriteBuiltIn(index, op, first, count);
            Perform(nameof(CompiledSteps.PerformNative));
        });
        WriteCase(seen, Seen.BuiltInClass, otherwise =>
        {
            Require<ClassObject>(op->A, otherwise);
            Perform(nameof(CompiledSteps.PerformClass));
        });
        WriteCase(seen, Seen.Generator, otherwise =>
        {
            Require<FunctionObject>(op->A, otherwise);
            Perform(nameof(CompiledSteps.PerformGeneratorCall));
        });

        void CallThrough<T>(string codeOf, Label otherwise)
        {
            Require<T>(op->A, otherwise);
            Load(_object);
            CallFastPath(codeOf);
            Store(_other, otherwise);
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

        void Perform(string method)
        {
            Load(Argument.Machine);
            Load(op);
            Pointer(op->A);
            Pointer(first);
            Load(count);
            if (method != nameof(CompiledSteps.PerformGeneratorCall))
                Load(_localCount - first / Op.Bytes);
            CallStep(method);
            ContinueIfDone(index);
        }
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
        Load(_object, Field<NativeFunction>(nameof(NativeFunction.FastPath)));
        Load((int)builtIn);
        Emit(OpCodes.Bne_Un, otherwise);
        if (fastPath is null)
        {
            WriteDirectResume(index, first, ReturnKind.Store, otherwise);
            SetFromValue(op->A);
            Arrive(index + 1);
        }
        else if (builtIn == FastPath.ListAppend)
        {
            WriteAppend(first, first + Op.Bytes, otherwise);
            SetNumber(op->A, None, () => Load(0L));
        }
        else
        {
            Load(Argument.Machine);
            Address(first);
            Load(count);
            CallFastPath(fastPath);
            SetResult(op->A, otherwise);
        }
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
            Load(Argument.Machine);
            Load(op);
            LoadRef(self);
            LoadValue(other);
            CallStep(nameof(CompiledSteps.SpecialMethodOf));
            Store(_object, otherwise);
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
            SetRegister(
                op->A,
                () => Load(_value, ValueRef),
                () =>
                {
                    Load(_value, ValueBits);
                    Load(op->Plain == Opcode.Notin ? 1L : 0L);
                    Emit(OpCodes.Xor);
                }
            );
            Arrive(index + 1);
        });

    /// <summary>Loads the compiled code of the function in <see cref="_object"/> into <see cref="_other"/>.</summary>
    private void LoadCodeOfFunction(Label ifNone)
    {
        Load(_object, Field<FunctionObject>(nameof(FunctionObject.Body)));
        Load(Field<FunctionBody>(nameof(FunctionBody.CallCode)));
        Store(_other, ifNone);
    }

    /// <summary>
    /// Calls the code in <see cref="_other"/> for the callee in <see cref="_object"/>. Falls through with a result in
    /// <see cref="_value"/>.
    /// </summary>
    /// <param name="ifExhausted">Where to continue if the callee is a generator that returns.</param>
    private void WriteDirectCall(int index, int firstArgument, int entry, Label? ifExhausted = null)
    {
        Load(_other);
        Load(Argument.Machine);
        Load(_object);
        Pointer(firstArgument);
        Load(_body.Start + index);
        Load(entry);
        _il.Emit(OpCodes.Callvirt, (System.Reflection.MethodInfo)Member(typeof(BodyCode), nameof(BodyCode.Invoke)));
        Store(_value);
        Label hasResult = NewLabel();
        Load(_value, ValueRef);
        Emit(OpCodes.Brtrue, hasResult);
        if (ifExhausted is { } exhausted)
        {
            Load(_value, ValueBits);
            Load(DirectCall.Exhausted);
            Emit(OpCodes.Beq, exhausted);
        }
        Go(_noResult);
        Mark(hasResult);
    }
}
