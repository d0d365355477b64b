using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <remarks>
/// Operators on values other than inline numbers. Python's protocol is implemented once for built-in and user-defined
/// types: try the left operand and then the right, or the right first if its class derives from the left's. The return
/// kind records which was tried last, and the operands stay in their registers.
/// </remarks>
public sealed unsafe partial class ValueMachine
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private (Value Left, Value Right) Operands(Op* op)
    {
        if (op->Plain != Opcode.Addiv)
            return (Register(op->B), Register(op->C));
        // Written as x + 1, or as x - 1 where D is -1.
        return (Register(op->B), IsMinus(op) ? -(long)op->D : op->D);
    }

    private static bool IsMinus(Op* op) => op->Plain == Opcode.Addiv && (op->C & 1) != 0;

    private static bool IsInPlace(Op* op) => op->Plain == Opcode.Addiv ? (op->C & 2) != 0 : (op->D & 1) != 0;

    private static OperatorNames NamesOf(Op* op) => OperatorNames.Of(IsMinus(op) ? Opcode.Subv : op->Plain);

    /// <param name="r">The registers of the current frame.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Binary(Op* op, ref Value r)
    {
        // Decimals, dates and sets. Between operands of one built-in type, the left one's method is always tried first.
        if (op->Plain == Opcode.Addiv || FastPaths.At(ref r, op->B).Object is not { } item)
            return BinaryOfAny(op, ref r);
        bool areOfOneType = item.Shape == FastPaths.At(ref r, op->C).Object?.Shape && item.Class.IsBuiltIn;
        if (areOfOneType && LibraryIndex.OperatorOf(item.Class, op->Plain, IsInPlace(op)) is ({ } method, var kind))
            return RunOperator(kind, method, item, FastPaths.At(ref r, op->C));
        return BinaryOfAny(op, ref r);
    }

    /// <summary>
    /// Does what <see cref="RunWithFewArguments"/> does, for a method of the left operand's own type that has two
    /// parameters.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool RunOperator(ReturnKind kind, NativeFunction method, Value left, Value right)
    {
        Value result = RunChecked(method, [left, right]);
        if (!result.IsBound)
            RuntimeHelpers.EnsureSufficientExecutionStack();
        return Complete(kind, result);
    }

    private bool BinaryOfAny(Op* op, ref Value r)
    {
        // The library's methods would charge for the result, so single-stepping would cost more than the engines
        // charge.
        if (FastPaths.Arithmetic(ref r, op))
            return true;
        if (op->Plain == Opcode.Addv && (op->D & 2) != 0 && TryGrow(op))
            return true;
        (Value left, Value right) = Operands(op);
        if (op->Plain == Opcode.Addv && left.Ref is string a && right.Ref is string b)
            return Join(op, a, b);
        OperatorNames names = NamesOf(op);
        if (IsInPlace(op) && Members.FindMember(left, names.InPlace) is { IsBound: true } inPlace)
            return Invoke(ReturnKind.InPlace, inPlace, [left, right]);
        return TryLeftOperand(op, left, right);
    }

    /// <summary>
    /// Appends to a long string without copying it. For any other operands, it leaves a plain value on the left.
    /// </summary>
    private bool TryGrow(Op* op)
    {
        ref Value left = ref Register(op->B);
        if (Register(op->C).Ref is not string part)
        {
            GrowingString.Finish(ref left, Meter);
            return false;
        }
        if (left.Ref is string { Length: >= GrowingString.MinLength } head)
        {
            Meter.Take(IteratorBytes);
            Register(op->A) = new GrowingString(head).Append(Meter, part);
        }
        else if (left.Ref is GrowingString growing)
            Register(op->A) = growing.Append(Meter, part);
        else
            return false;
        return true;
    }

    [Prepaid("It charges for the result, unless that is one of the operands.")]
    private bool Join(Op* op, string left, string right)
    {
        long length = (long)left.Length + right.Length;
        bool allocates = left.Length > 0 && right.Length > 0;
        if (allocates && (!Meter.TryTake(StringBytes(length)) || length > MaxStringLength))
            return ThrowMemory();
        Register(op->A) = left + right;
        return true;
    }

    private bool TryLeftOperand(Op* op, Value left, Value right)
    {
        OperatorNames names = NamesOf(op);
        (ClassObject leftClass, ClassObject rightClass) = (Classes.Of(left), Classes.Of(right));
        Value method = Members.FindSpecial(leftClass, names.Method);
        bool rightGoesFirst =
            rightClass != leftClass
            && rightClass.IsSubclassOf(leftClass)
            && Members.FindMember(rightClass, names.Reflected) is { IsBound: true } reflected
            && (IsComparison(op->Plain) || reflected.Ref != Members.FindMember(leftClass, names.Reflected).Ref);
        if (rightGoesFirst)
            return Invoke(ReturnKind.ReflectedFirst, Members.FindMember(right, names.Reflected), [right, left]);
        return method.IsBound ? Invoke(ReturnKind.Operator, method, [left, right]) : TryRightOperand(op, left, right);
    }

    private bool TryRightOperand(Op* op, Value left, Value right)
    {
        Value method =
            Classes.Of(left) == Classes.Of(right) && !IsComparison(op->Plain)
                ? default
                : Members.FindMember(right, NamesOf(op).Reflected);
        return method.IsBound
            ? Invoke(ReturnKind.Reflected, method, [right, left])
            : HandleUnsupportedOperands(op, left, right);
    }

    /// <summary>Continues after an operand's method has returned NotImplemented.</summary>
    private bool TryNextOperand(Op* op, ReturnKind kind)
    {
        (Value left, Value right) = Operands(op);
        switch (kind)
        {
            case ReturnKind.InPlace:
                return TryLeftOperand(op, left, right);
            case ReturnKind.Operator:
                return TryRightOperand(op, left, right);
            case ReturnKind.ReflectedFirst
                when Members.FindMember(left, NamesOf(op).Method) is { IsBound: true } method:
                return Invoke(ReturnKind.OperatorLast, method, [left, right]);
            default:
                return HandleUnsupportedOperands(op, left, right);
        }
    }

    private bool HandleUnsupportedOperands(Op* op, Value left, Value right)
    {
        string a = Classes.Of(left).FullName;
        string b = Classes.Of(right).FullName;
        string symbol = NamesOf(op).Symbol;
        if (op->Plain is Opcode.Eqv or Opcode.Ne)
        {
            Register(op->A) = PlainData.AreSame(Meter, left, right) == (op->Plain == Opcode.Eqv);
            return true;
        }
        if (IsComparison(op->Plain))
            return Throw(ErrorKind.TypeError, PlainData.DescribeUnordered(left, right, symbol));
        if (symbol == "+" && PlainData.Unwrap(left).Ref is string or ListObject or TupleObject)
        {
            string kind = left.Ref switch
            {
                ListObject => "list",
                TupleObject => "tuple",
                _ => "str",
            };
            return Throw(ErrorKind.TypeError, $"can only concatenate {kind} (not \"{b}\") to {kind}");
        }
        bool repeatsByIndex =
            symbol == "*"
            && (
                IsSequence(left) && Members.FindMember(right, "__index__").IsBound
                || IsSequence(right) && Members.FindMember(left, "__index__").IsBound
            );
        if (repeatsByIndex)
            return Invoke(ReturnKind.Store, Prelude.Get("repeat_by_index"), [left, right]);
        if (symbol == "*" && (IsSequence(left) || IsSequence(right)))
            return Throw(
                ErrorKind.TypeError,
                $"can't multiply sequence by non-int of type '{(IsSequence(left) ? b : a)}'"
            );
        if (IsInPlace(op) && op->Plain == Opcode.Pow)
            symbol = "**";
        return Throw(
            ErrorKind.TypeError,
            $"unsupported operand type(s) for {symbol}{(IsInPlace(op) ? "=" : "")}: '{a}' and '{b}'"
        );
    }

    private static bool IsSequence(Value value) =>
        PlainData.Unwrap(value).Ref is string or ListObject or TupleObject or BytesObject or ByteArrayObject;

    private bool Unary(Op* op)
    {
        if (op->Plain == Opcode.Neg && FastPaths.Negate(ref Register(op->A), ref Register(op->B)))
            return true;
        Value operand = Register(op->B);
        OperatorNames names = NamesOf(op);
        return Members.FindMember(operand, names.Method) is { IsBound: true } method
            ? Invoke(ReturnKind.Store, method, [operand])
            : Throw(
                ErrorKind.TypeError,
                $"bad operand type for unary {names.Symbol}: '{Classes.Of(operand).FullName}'"
            );
    }

    private static bool IsComparison(Opcode opcode) => opcode is >= Opcode.Eqv and <= Opcode.Ge;

    private bool Compare(Op* op)
    {
        if (FastPaths.Compare(ref Register(op->B), ref Register(op->C), op->Plain) is >= 0 and var test)
            return Finish(ReturnKind.Store, test > 0);
        (Value left, Value right) = Operands(op);
        bool isEquality = op->Plain is Opcode.Eqv or Opcode.Ne;
        bool definesUnequal = op->Plain == Opcode.Ne && DefinesUnequal(op);
        if (definesUnequal || NeedsUserCode(left, isEquality) || NeedsUserCode(right, isEquality))
            return TryLeftOperand(op, left, right);
        if (!isEquality)
        {
            string symbol = NamesOf(op).Symbol;
            if (!PlainData.TryOrder(Meter, left, right, symbol, out bool holds))
                return PlainData.AreOrderedByItems(left, right)
                    ? Invoke(ReturnKind.Store, Prelude.Get("compare_items"), [left, right, symbol])
                    : Throw(ErrorKind.TypeError, PlainData.DescribeUnordered(left, right, symbol));
            Register(op->A) = holds;
            return true;
        }
        // A NaN is identical to itself but not equal.
        bool equal = false;
        bool isKnown =
            left.Ref == right.Ref && left.Object is LibraryObject item
                ? item.TryEquals(Meter, right, out equal)
                : left.IsFloat && double.IsNaN(left.Float)
                    || left.Ref is ComplexObject { Number: var z }
                        && (double.IsNaN(z.Real) || double.IsNaN(z.Imaginary))
                    || PlainData.TryEquals(Meter, left, right, out equal);
        if (!isKnown)
            return Invoke(ReturnKind.Truth, Prelude.Get("equal_items"), [left, right]);
        Register(op->A) = equal == (op->Plain == Opcode.Eqv);
        return true;
    }

    private static bool NeedsUserCode(Value value, bool isEquality) =>
        value.Object is { Class: var type } && (isEquality ? type.HasUserEquality : type.HasUserOrdering);

    private bool DefinesUnequal(Op* op)
    {
        (Value left, Value right) = Operands(op);
        return Classes.Of(left).DefinesUnequal || Classes.Of(right).DefinesUnequal;
    }

    /// <summary>Gets the truth value if no method has to be called.</summary>
    internal static bool TryTruth(Value value, out bool truth)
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
    private bool Branch(Op* op, Value value)
    {
        if (TryTruth(value, out bool truth))
            return Decide(op, truth);
        if (Members.FindMember(value, "__bool__") is { IsBound: true } asBool)
            return Invoke(ReturnKind.Bool, asBool, [value]);
        if (Members.FindMember(value, "__len__") is { IsBound: true } length)
            return Invoke(ReturnKind.Length, length, [value]);
        return Decide(op, true);
    }

    private bool FinishLength(Op* op, Value length)
    {
        length = PlainData.Unwrap(length);
        if (!length.IsIntegral && length.Ref is not BigIntegerObject)
            return Throw(
                ErrorKind.TypeError,
                $"'{Classes.Of(length).FullName}' object cannot be interpreted as an integer"
            );
        if (length.Ref is BigIntegerObject big ? big.Number.Sign < 0 : length.Bits < 0)
            return Throw(ErrorKind.ValueError, "__len__() should return >= 0");
        return length.IsIntegral
            ? Decide(op, length.Bits != 0)
            : Throw(ErrorKind.OverflowError, "cannot fit 'int' into an index-sized integer");
    }

    /// <summary>Completes an instruction, given its truth value.</summary>
    private bool Decide(Op* op, bool truth)
    {
        switch (op->Plain)
        {
            case Opcode.Jumpf:
                return truth || JumpFrom(op);
            case Opcode.Jumpt:
                return !truth || JumpFrom(op);
            case Opcode.Notv or Opcode.Ne or Opcode.Notin:
                Register(op->A) = !truth;
                return true;
            default:
                Register(op->A) = truth;
                return true;
        }
    }

    internal bool JumpFrom(Op* op)
    {
        GoTo((Op*)((byte*)op + op->D));
        return false;
    }
}
