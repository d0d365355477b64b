using System.Reflection.Emit;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// Generators. Resuming one loads only its live registers into the locals, and suspending it writes back only those
/// that have changed.
/// </remarks>
internal sealed unsafe partial class BodyCompiler
{
    /// <summary>A generator with more suspension points resumes at the others through a table.</summary>
    private const int MaxResumptions = 8;

    /// <summary>
    /// The most registers that all suspension points together save with inline code. The machine suspends at the
    /// others.
    /// </summary>
    private const int MaxSavedRegisters = 400;

    private int _savedRegisters;

    /// <summary>Begins the direct resumption of a generator.</summary>
    private void WriteResumeProlog(Label decline)
    {
        if (!_body.AllowsDirectResumption)
        {
            Go(decline);
            return;
        }
        LoadFrameSize();
        Load(Argument.Call);
        Load(Argument.Callee);
        CallStep(nameof(CompiledSteps.TryPushGenerator));
        Store(_depth, decline);
        LocateSavedRegisters();
        (Label isNew, Label elsewhere) = (NewLabel(), NewLabel());
        Load(Argument.Callee, Field<GeneratorObject>(nameof(GeneratorObject.HasStarted)));
        Emit(OpCodes.Brfalse, isNew);
        foreach (int index in Enumerable.Range(0, _feedback.Length).Where(IsSuspensionPoint).Take(MaxResumptions))
        {
            Label other = NewLabel();
            LoadSavedRegisters(index, other);
            SetNumber(_body.Start[index].A, None, () => Load(0L));
            // DELEGATE is executed again for each item.
            Begin(_body.Start[index].Plain == Opcode.Yield ? index + 1 : index);
            Mark(other);
        }
        Go(elsewhere);
        Mark(isNew);
        LoadSavedRegisters(0, elsewhere);
        Load(Argument.Callee);
        Load(1);
        _il.Emit(OpCodes.Stfld, Field<GeneratorObject>(nameof(GeneratorObject.HasStarted)));
        Begin(0);
        Mark(elsewhere);
        Load(Argument.Machine);
        Load(Argument.Callee);
        CallStep(nameof(CompiledSteps.LoadGenerator));
        Store(_at);
        Load(Argument.Machine, Budget);
        Load(Argument.Machine, Field<ValueMachine>(nameof(ValueMachine.Next)));
        Emit(OpCodes.Conv_U8);
        Emit(OpCodes.Ble, _suspend);
        Go(_dispatch);
    }

    private bool IsSuspensionPoint(int index) =>
        _feedback[index].Seen != 0 && _body.Start[index].Plain is Opcode.Yield or Opcode.Delegate;

    private IEnumerable<int> KeptRegisters(int index) =>
        Enumerable
            .Range(0, _body.Registers)
            .Where(register => _body.IsKept(index, register))
            .Select(register => register * Op.Bytes);

    private void LocateSavedRegisters()
    {
        Load(Argument.Callee, Field<GeneratorObject>(nameof(GeneratorObject.Registers)));
        // The bounds check of the last register covers all.
        Emit(OpCodes.Dup);
        Locate(() => Load(_body.Registers - 1));
        Locate(() => Load(0));
    }

    private void LoadSavedRegisters(int index, Label ifElsewhere)
    {
        Load(Argument.Callee, Field<GeneratorObject>(nameof(GeneratorObject.Instruction)));
        Load(index);
        Emit(OpCodes.Bne_Un, ifElsewhere);
        foreach (int register in KeptRegisters(index))
            SetFromPlace(register, register);
    }

    private void WriteDirectResume(int index, int register, ReturnKind kind, Label otherwise, Label? ifExhausted = null)
    {
        Require<GeneratorObject>(register, otherwise);
        if (kind == ReturnKind.Store)
        {
            Load(_object);
            Require(nameof(FastPaths.IsResumedByNext), otherwise);
        }
        Load(_object, Field<GeneratorObject>(nameof(GeneratorObject.Body)));
        Load(Field<FunctionBody>(nameof(FunctionBody.ResumeCode)));
        Store(_other, otherwise);
        WriteDirectCall(index, 0, DirectCall.Of(kind, 0, _body.Registers), ifExhausted);
    }

    private void WriteYield(int index, Op* op)
    {
        Label indirect = NewLabel();
        if (TryReserveDirectYield(index))
        {
            JumpUnlessDirectYield(indirect);
            LoadValue(op->B);
            Store(_value);
            Load(_value, ValueRef);
            Emit(OpCodes.Brfalse, indirect);
            WriteDirectYield(index);
        }
        Mark(indirect);
        Load(Argument.Machine);
        Load(op);
        CallStep(nameof(CompiledSteps.PerformYield));
        Go(_continue);
    }

    /// <summary>
    /// If this generator was resumed directly, it resumes the inner one directly too, and passes its item on.
    /// </summary>
    private void WriteDelegate(int index, Op* op, Seen seen)
    {
        WriteCase(TryReserveDirectYield(index) ? seen : 0, Seen.Generator, otherwise =>
        {
            JumpUnlessDirectYield(otherwise);
            RequireTag(op->A, None, otherwise);
            Label exhausted = NewLabel();
            WriteDirectResume(index, op->B, ReturnKind.Delegate, otherwise, exhausted);
            WriteDirectYield(index);
            Mark(exhausted);
            Arrive(index + 1);
        });
        WritePerform(index);
    }

    private bool TryReserveDirectYield(int index)
    {
        if (!_body.AllowsDirectResumption)
            return false;
        _savedRegisters += KeptRegisters(index).Count();
        return _savedRegisters <= MaxSavedRegisters;
    }

    private void JumpUnlessDirectYield(Label label)
    {
        JumpUnlessDirect(label);
        if (_body.Code.Handlers.Length == 0)
            return;
        Load(Argument.Machine);
        CallStep(nameof(CompiledSteps.IsHandling));
        Emit(OpCodes.Brtrue, label);
    }

    /// <summary>
    /// Suspends the generator, and returns the item in <see cref="_value"/> to the code that has resumed it.
    /// </summary>
    private void WriteDirectYield(int index)
    {
        LocateSavedRegisters();
        foreach (int register in KeptRegisters(index))
            CopyToPlace(register, register);
        Load(Argument.Machine);
        Load(_depth);
        Load(Argument.Callee);
        Load(_body.Start + index);
        Load(index);
        CallStep(nameof(CompiledSteps.PopGenerator));
        Load(_value);
        Emit(OpCodes.Ret);
    }
}
