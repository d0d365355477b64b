using System.Reflection.Emit;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;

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
        Assign(
            _depth,
            Step(
                nameof(CompiledSteps.TryPushGenerator),
                Machine,
                Pointer(0),
                EntryCode,
                _body.Registers,
                CallSite,
                Callee
            ),
            decline
        );
        LocateSavedRegisters();
        (Label isNew, Label elsewhere) = (NewLabel(), NewLabel());
        IlVariable hasStarted = Callee.Field<GeneratorObject>(nameof(GeneratorObject.HasStarted));
        Require(hasStarted, isNew);
        foreach (int index in Enumerable.Range(0, _feedback.Length).Where(IsSuspensionPoint).Take(MaxResumptions))
        {
            Label other = NewLabel();
            LoadSavedRegisters(index, other);
            SetObject(_body.Start[index].A, None);
            // DELEGATE is executed again for each item.
            Begin(_body.Start[index].Plain == Opcode.Yield ? index + 1 : index);
            Mark(other);
        }
        Go(elsewhere);
        Mark(isNew);
        LoadSavedRegisters(0, elsewhere);
        Assign(hasStarted, 1);
        Begin(0);
        Mark(elsewhere);
        Assign(_at, Step(nameof(CompiledSteps.LoadGenerator), Machine, Callee));
        Branch(Budget, OpCodes.Ble, OfMachine(nameof(ValueMachine.Next)).ToUInt64(), _suspend);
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
        IlExpression registers = Callee.Field<GeneratorObject>(nameof(GeneratorObject.Registers));
        // The bounds check of the last register covers all.
        Locate(registers, _body.Registers - 1);
        Locate(registers, 0);
    }

    private void LoadSavedRegisters(int index, Label ifElsewhere)
    {
        RequireEqual(Callee.Field<GeneratorObject>(nameof(GeneratorObject.Instruction)), index, ifElsewhere);
        foreach (int register in KeptRegisters(index))
            SetFromPlace(register, register);
    }

    private void WriteDirectResume(int index, int register, ReturnKind kind, Label otherwise, Label? ifExhausted = null)
    {
        Require<GeneratorObject>(register, otherwise);
        if (kind == ReturnKind.Store)
            Require(Fast(nameof(FastPaths.IsResumedByNext), _object), otherwise);
        IlExpression body = _object.Field<GeneratorObject>(nameof(GeneratorObject.Body));
        Assign(_other, body.Field<FunctionBody>(nameof(FunctionBody.ResumeCode)), otherwise);
        WriteDirectCall(index, 0, DirectCall.Of(kind, 0, _body.Registers), ifExhausted);
    }

    private void WriteYield(int index, Op* op)
    {
        Label indirect = NewLabel();
        if (TryReserveDirectYield(index))
        {
            JumpUnlessDirectYield(indirect);
            Assign(_value, ValueIn(op->B));
            Require(ValueRef, indirect);
            WriteDirectYield(index);
        }
        Mark(indirect);
        Step(nameof(CompiledSteps.PerformYield), Machine, op).Emit(Il);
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
        if (_body.Code.Handlers.Length > 0)
            Branch(Step(nameof(CompiledSteps.IsHandling), Machine), OpCodes.Brtrue, label);
    }

    /// <summary>
    /// Suspends the generator, and returns the item in <see cref="_value"/> to the code that has resumed it.
    /// </summary>
    private void WriteDirectYield(int index)
    {
        LocateSavedRegisters();
        foreach (int register in KeptRegisters(index))
            CopyToPlace(register, register);
        Step(nameof(CompiledSteps.PopGenerator), Machine, _depth, Callee, _body.Start + index, index).Emit(Il);
        Return(_value);
    }
}
