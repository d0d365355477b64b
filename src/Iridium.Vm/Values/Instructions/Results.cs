using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Delivers the result of a call to the instruction that made it, as its <see cref="ReturnKind"/> says.
/// </summary>
internal static unsafe class Results
{
    /// <summary>
    /// Continues an instruction after a native call: with the value if there is one, otherwise according to
    /// <see cref="Continuation.Outcome"/>.
    /// </summary>
    /// <returns>What a handler returns; see <see cref="Dispatcher"/>.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool Complete(ValueMachine machine, ReturnKind kind, Value result) =>
        result.IsBound ? Finish(machine, kind, result) : machine.Continuation.Complete(machine, kind);

    /// <summary>Delivers a result to the waiting instruction at <see cref="ValueMachine.Next"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool Finish(ValueMachine machine, ReturnKind kind, Value result)
    {
        if (kind is not (ReturnKind.Store or ReturnKind.Next))
        {
            bool isOperator = kind is >= ReturnKind.InPlace and <= ReturnKind.OperatorLast;
            if (!isOperator || result.Ref == SingletonObject.NotImplemented)
                return FinishOther(machine, kind, result);
        }
        machine.Stack.SetRegister(machine.Next->A, result);
        return true;
    }

    private static void PrintExitMessage(ValueMachine machine, string message)
    {
        machine.Meter.TakeScratch(ValueMachine.StringBytes(message.Length));
        machine.Print(message + "\n", isError: true);
    }

    private static bool FinishOther(ValueMachine machine, ReturnKind kind, Value result)
    {
        Op* op = machine.Next;
        switch (kind)
        {
            case ReturnKind.Discard:
                return true;
            case ReturnKind.Exit:
                PrintExitMessage(machine, result.String ?? "");
                machine.Exceptions.ExitCode = 1;
                machine.Result = default;
                machine.Stopped = Execution.Stop.Halted;
                return false;
            case ReturnKind.Report:
                return machine.Exceptions.FinishReport(result);
            case ReturnKind.End:
                machine.Result = result;
                machine.Stopped = Execution.Stop.Halted;
                return false;
            case ReturnKind.Construct:
                return result.IsNone
                    || machine.Throw(ErrorKind.TypeError, $"__init__() should return None, not '{result.TypeName}'");
            case ReturnKind.Truth:
                return Conditions.Branch(machine, op, result);
            case ReturnKind.Bool:
                return result.IsBoolean
                    ? Conditions.Decide(machine, op, result.Bits != 0)
                    : machine.Throw(ErrorKind.TypeError, $"__bool__ should return bool, returned {result.TypeName}");
            case ReturnKind.Length:
                return Conditions.FinishLength(machine, op, result);
            case >= ReturnKind.InPlace and <= ReturnKind.OperatorLast:
                return Operators.TryNextOperand(machine, op, kind);
            case ReturnKind.Iterator:
                if (op->C == 1 && result.Ref is GeneratorObject { IsCoroutine: true })
                    return machine.Throw(ErrorKind.TypeError, "__await__() returned a coroutine");
                if (!Iteration.IsIterator(machine, result))
                    return machine.Throw(
                        ErrorKind.TypeError,
                        $"{(op->C == 1 ? "__await__" : "iter")}() returned non-iterator of type "
                            + $"'{result.TypeName}'"
                    );
                machine.Register(op->A) = result;
                return true;
            case ReturnKind.String:
                return Strings.FinishString(machine, op, result);
            case ReturnKind.Unpack:
                return Unpacking.Unpack(machine, op, result);
            case ReturnKind.Extend:
                return Unpacking.Extend(machine, op, result);
            case ReturnKind.Raise:
                return machine.Exceptions.ThrowFrom(op, result);
            case ReturnKind.Delegate:
                return Generators.YieldOut(machine, result);
            case ReturnKind.Module:
                // The instruction runs again, to import whatever else it needs.
                return Imports.Import(machine, op);
            default:
                throw new InvalidOperationException($"Unexpected return kind {kind}.");
        }
    }
}
