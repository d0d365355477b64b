using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>Determines the truth of a value, for jumps, <c>not</c> and comparisons.</summary>
internal static unsafe class Conditions
{
    /// <summary>Gets the truth value if no method has to be called.</summary>
    public static bool TryTruth(Value value, out bool truth)
    {
        if (value.Object is not { } item)
        {
            truth =
                value.Ref is string text ? text.Length > 0
                : value.IsFloat ? value.Float != 0
                : value.Bits != 0;
            return true;
        }
        ClassObject type = item.Class;
        int length = item.PlainLength;
        truth = length != 0;
        if (!type.IsBuiltIn)
            return !type.Has(ClassTraits.Truth | ClassTraits.Length)
                && (length >= 0 || item is InstanceObject { Payload.IsBound: false });
        return length >= 0
            || item
                is BigIntegerObject
                    or FunctionObject
                    or NativeFunction
                    or BoundMethod
                    or ClassObject
                    or ModuleObject
                    or GeneratorObject
                    or ExceptionObject;
    }

    /// <summary>Continues with the truth of a value, calling <c>__bool__</c> or <c>__len__</c> if necessary.</summary>
    public static bool Branch(ValueMachine machine, Op* op, Value value)
    {
        if (TryTruth(value, out bool truth))
            return Decide(machine, op, truth);
        if (machine.Members.FindMember(value, "__bool__") is { IsBound: true } asBool)
            return Calls.Invoke(machine, ReturnKind.Bool, asBool, [value]);
        if (machine.Members.FindMember(value, "__len__") is { IsBound: true } length)
            return Calls.Invoke(machine, ReturnKind.Length, length, [value]);
        return Decide(machine, op, true);
    }

    public static bool FinishLength(ValueMachine machine, Op* op, Value length)
    {
        length = PlainData.Unwrap(length);
        if (!length.IsIntegral && length.Ref is not BigIntegerObject)
            return machine.Throw(
                ErrorKind.TypeError,
                $"'{length.TypeName}' object cannot be interpreted as an integer"
            );
        if (length.Ref is BigIntegerObject big ? big.Number.Sign < 0 : length.Bits < 0)
            return machine.Throw(ErrorKind.ValueError, "__len__() should return >= 0");
        return length.IsIntegral
            ? Decide(machine, op, length.Bits != 0)
            : machine.Throw(ErrorKind.OverflowError, "cannot fit 'int' into an index-sized integer");
    }

    /// <summary>Completes an instruction, given its truth value.</summary>
    public static bool Decide(ValueMachine machine, Op* op, bool truth)
    {
        switch (op->Plain)
        {
            case Opcode.Jumpf:
                return truth || machine.JumpFrom(op);
            case Opcode.Jumpt:
                return !truth || machine.JumpFrom(op);
            case Opcode.Notv or Opcode.Ne or Opcode.Notin:
                machine.Register(op->A) = !truth;
                return true;
            default:
                machine.Register(op->A) = truth;
                return true;
        }
    }
}
