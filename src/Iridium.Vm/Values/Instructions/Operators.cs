using System.Runtime.CompilerServices;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>
/// Operators on values other than inline numbers. Python's protocol is implemented once for built-in and user-defined
/// types: try the left operand and then the right, or the right first if its class derives from the left's. The return
/// kind records which was tried last, and the operands stay in their registers.
/// </summary>
internal static unsafe class Operators
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (Value Left, Value Right) Operands(ValueMachine machine, Op* op)
    {
        if (op->Plain != Opcode.Addiv)
            return (machine.Register(op->B), machine.Register(op->C));
        // Written as x + 1, or as x - 1 where D is -1.
        return (machine.Register(op->B), IsMinus(op) ? -(long)op->D : op->D);
    }

    private static bool IsMinus(Op* op) => op->Plain == Opcode.Addiv && (op->C & 1) != 0;

    public static bool IsInPlace(Op* op) => op->Plain == Opcode.Addiv ? (op->C & 2) != 0 : (op->D & 1) != 0;

    public static OperatorNames NamesOf(Op* op) => OperatorNames.Of(IsMinus(op) ? Opcode.Subv : op->Plain);

    /// <param name="r">The registers of the current frame.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool Binary(ValueMachine machine, Op* op, ref Value r)
    {
        // Decimals, dates and sets. Between operands of one built-in type, the left one's method is always tried first.
        if (op->Plain == Opcode.Addiv || FastPaths.At(ref r, op->B).Object is not { } item)
            return BinaryOfAny(machine, op, ref r);
        bool areOfOneType = item.Shape == FastPaths.At(ref r, op->C).Object?.Shape && item.Class.IsBuiltIn;
        if (
            areOfOneType
            && machine.LibraryIndex.OperatorOf(item.Class, op->Plain, IsInPlace(op)) is ({ } method, var kind)
        )
            return RunOperator(machine, kind, method, item, FastPaths.At(ref r, op->C));
        return BinaryOfAny(machine, op, ref r);
    }

    /// <summary>
    /// Does what <see cref="NativeCalls.RunWithFewArguments"/> does, for a method of the left operand's own type
    /// that has two parameters.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool RunOperator(
        ValueMachine machine,
        ReturnKind kind,
        NativeFunction method,
        Value left,
        Value right
    )
    {
        Value result = NativeCalls.RunChecked(machine, method, [left, right]);
        if (!result.IsBound)
            RuntimeHelpers.EnsureSufficientExecutionStack();
        return Results.Complete(machine, kind, result);
    }

    private static bool BinaryOfAny(ValueMachine machine, Op* op, ref Value r)
    {
        // The library's methods would charge for the result, so single-stepping would cost more than the engines
        // charge.
        if (FastPaths.Arithmetic(ref r, op))
            return true;
        if (op->Plain == Opcode.Addv && (op->D & 2) != 0 && Strings.TryGrow(machine, op))
            return true;
        (Value left, Value right) = Operands(machine, op);
        if (op->Plain == Opcode.Addv && left.Ref is string a && right.Ref is string b)
            return Strings.Join(machine, op, a, b);
        OperatorNames names = NamesOf(op);
        if (IsInPlace(op) && machine.Members.FindMember(left, names.InPlace) is { IsBound: true } inPlace)
            return Calls.Invoke(machine, ReturnKind.InPlace, inPlace, [left, right]);
        return TryLeftOperand(machine, op, left, right);
    }

    private static bool TryLeftOperand(ValueMachine machine, Op* op, Value left, Value right)
    {
        OperatorNames names = NamesOf(op);
        (ClassObject leftClass, ClassObject rightClass) = (Classes.Of(left), Classes.Of(right));
        Value method = machine.Members.FindSpecial(leftClass, names.Method);
        bool rightGoesFirst =
            rightClass != leftClass
            && rightClass.IsSubclassOf(leftClass)
            && machine.Members.FindMember(rightClass, names.Reflected) is { IsBound: true } reflected
            && (IsComparison(op->Plain) || reflected.Ref != machine.Members.FindMember(leftClass, names.Reflected).Ref);
        if (rightGoesFirst)
            return Calls.Invoke(
                machine,
                ReturnKind.ReflectedFirst,
                machine.Members.FindMember(right, names.Reflected),
                [right, left]
            );
        return method.IsBound
            ? Calls.Invoke(machine, ReturnKind.Operator, method, [left, right])
            : TryRightOperand(machine, op, left, right);
    }

    private static bool TryRightOperand(ValueMachine machine, Op* op, Value left, Value right)
    {
        Value method =
            Classes.Of(left) == Classes.Of(right) && !IsComparison(op->Plain)
                ? default
                : machine.Members.FindMember(right, NamesOf(op).Reflected);
        return method.IsBound
            ? Calls.Invoke(machine, ReturnKind.Reflected, method, [right, left])
            : HandleUnsupportedOperands(machine, op, left, right);
    }

    /// <summary>Continues after an operand's method has returned NotImplemented.</summary>
    public static bool TryNextOperand(ValueMachine machine, Op* op, ReturnKind kind)
    {
        (Value left, Value right) = Operands(machine, op);
        switch (kind)
        {
            case ReturnKind.InPlace:
                return TryLeftOperand(machine, op, left, right);
            case ReturnKind.Operator:
                return TryRightOperand(machine, op, left, right);
            case ReturnKind.ReflectedFirst
                when machine.Members.FindMember(left, NamesOf(op).Method) is { IsBound: true } method:
                return Calls.Invoke(machine, ReturnKind.OperatorLast, method, [left, right]);
            default:
                return HandleUnsupportedOperands(machine, op, left, right);
        }
    }

    private static bool HandleUnsupportedOperands(ValueMachine machine, Op* op, Value left, Value right)
    {
        string a = left.TypeName;
        string b = right.TypeName;
        string symbol = NamesOf(op).Symbol;
        if (op->Plain is Opcode.Eqv or Opcode.Ne)
        {
            machine.Register(op->A) = PlainData.AreSame(machine.Meter, left, right) == (op->Plain == Opcode.Eqv);
            return true;
        }
        if (IsComparison(op->Plain))
            return machine.Throw(ErrorKind.TypeError, PlainData.DescribeUnordered(left, right, symbol));
        if (symbol == "+" && PlainData.Unwrap(left).Ref is string or ListObject or TupleObject)
        {
            string kind = left.Ref switch
            {
                ListObject => "list",
                TupleObject => "tuple",
                _ => "str",
            };
            return machine.Throw(ErrorKind.TypeError, $"can only concatenate {kind} (not \"{b}\") to {kind}");
        }
        bool repeatsByIndex =
            symbol == "*"
            && (
                IsSequence(left) && machine.Members.FindMember(right, "__index__").IsBound
                || IsSequence(right) && machine.Members.FindMember(left, "__index__").IsBound
            );
        if (repeatsByIndex)
            return machine.CallPrelude(ReturnKind.Store, "repeat_by_index", left, right);
        if (symbol == "*" && (IsSequence(left) || IsSequence(right)))
            return machine.Throw(
                ErrorKind.TypeError,
                $"can't multiply sequence by non-int of type '{(IsSequence(left) ? b : a)}'"
            );
        if (IsInPlace(op) && op->Plain == Opcode.Pow)
            symbol = "**";
        return machine.Throw(
            ErrorKind.TypeError,
            $"unsupported operand type(s) for {symbol}{(IsInPlace(op) ? "=" : "")}: '{a}' and '{b}'"
        );
    }

    private static bool IsSequence(Value value) =>
        PlainData.Unwrap(value).Ref is string or ListObject or TupleObject or BytesObject or ByteArrayObject;

    public static bool Unary(ValueMachine machine, Op* op)
    {
        if (op->Plain == Opcode.Neg && FastPaths.Negate(ref machine.Register(op->A), ref machine.Register(op->B)))
            return true;
        Value operand = machine.Register(op->B);
        OperatorNames names = NamesOf(op);
        return machine.Members.FindMember(operand, names.Method) is { IsBound: true } method
            ? Calls.Invoke(machine, ReturnKind.Store, method, [operand])
            : machine.Throw(ErrorKind.TypeError, $"bad operand type for unary {names.Symbol}: '{operand.TypeName}'");
    }

    public static bool IsComparison(Opcode opcode) => opcode is >= Opcode.Eqv and <= Opcode.Ge;

    public static bool Compare(ValueMachine machine, Op* op)
    {
        if (FastPaths.Compare(ref machine.Register(op->B), ref machine.Register(op->C), op->Plain) is >= 0 and var test)
            return Results.Finish(machine, ReturnKind.Store, test > 0);
        (Value left, Value right) = Operands(machine, op);
        bool isEquality = op->Plain is Opcode.Eqv or Opcode.Ne;
        bool definesUnequal = op->Plain == Opcode.Ne && DefinesUnequal(machine, op);
        if (definesUnequal || NeedsUserCode(left, isEquality) || NeedsUserCode(right, isEquality))
            return TryLeftOperand(machine, op, left, right);
        if (!isEquality)
        {
            string symbol = NamesOf(op).Symbol;
            if (!PlainData.TryOrder(machine.Heap, left, right, symbol, out bool holds))
                return PlainData.AreOrderedByItems(left, right)
                    ? machine.CallPrelude(ReturnKind.Store, "compare_items", left, right, symbol)
                    : machine.Throw(ErrorKind.TypeError, PlainData.DescribeUnordered(left, right, symbol));
            machine.Register(op->A) = holds;
            return true;
        }
        // A NaN is identical to itself but not equal.
        bool equal = false;
        bool isKnown =
            left.Ref == right.Ref && left.Object is LibraryObject item
                ? PlainData.IsKnown(item.IsEqual(machine.Heap, right), out equal)
                : left.IsFloat && double.IsNaN(left.Float)
                    || left.Ref is ComplexObject { Number: var z }
                        && (double.IsNaN(z.Real) || double.IsNaN(z.Imaginary))
                    || PlainData.TryEquals(machine.Heap, left, right, out equal);
        if (!isKnown)
            return machine.CallPrelude(ReturnKind.Truth, "equal_items", left, right);
        machine.Register(op->A) = equal == (op->Plain == Opcode.Eqv);
        return true;
    }

    private static bool NeedsUserCode(Value value, bool isEquality) =>
        value.Object is { Class: var type } && (isEquality ? type.HasUserEquality : type.HasUserOrdering);

    private static bool DefinesUnequal(ValueMachine machine, Op* op)
    {
        (Value left, Value right) = Operands(machine, op);
        return Classes.Of(left).DefinesUnequal || Classes.Of(right).DefinesUnequal;
    }
}
