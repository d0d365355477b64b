using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>Instructions that create strings: the parts of an f-string, and concatenation.</summary>
internal static unsafe class Strings
{
    /// <summary>The length of the longest 64-bit integer, with its sign.</summary>
    private const int MaxDigits = 20;

    /// <summary>FORMAT: one part of an f-string.</summary>
    public static bool Format(ValueMachine machine, Op* op)
    {
        if (op->D != 0 || op->C != Op.NoRegister || StringOf(machine, machine.Register(op->B)) is not { } text)
            return FormatByCall(machine, op);
        machine.Register(op->A) = text;
        return true;
    }

    private static bool FormatByCall(ValueMachine machine, Op* op)
    {
        Value value = machine.Register(op->B);
        Value specification = op->C == Op.NoRegister ? "" : machine.Register(op->C);
        if (op->D == 0)
            return Calls.Invoke(machine, ReturnKind.String, machine.BuiltIn("format"), [value, specification]);
        Value convert = machine.BuiltIn(
            op->D switch
            {
                'r' => "repr",
                's' => "str",
                _ => "ascii",
            }
        );
        return specification.String is ""
            ? Calls.Invoke(machine, ReturnKind.String, convert, [value])
            : machine.CallPrelude(ReturnKind.String, "format_converted", convert, value, specification);
    }

    public static bool FinishString(ValueMachine machine, Op* op, Value text)
    {
        text = PlainData.Unwrap(text);
        if (text.Ref is not string)
            return machine.Throw(ErrorKind.TypeError, $"__format__ must return a str, not {text.TypeName}");
        machine.Register(op->A) = text;
        return true;
    }

    /// <summary>JOIN: concatenates the parts of an f-string, which FORMAT has converted to strings.</summary>
    public static bool JoinParts(ValueMachine machine, Op* op)
    {
        ReadOnlySpan<Value> parts = machine.Registers(op->B, op->D);
        long length = LengthOfParts(parts);
        if (length < 0)
            return machine.Throw(ErrorKind.SystemError, "JOIN of a value that is not a string");
        if (length > ValueMachine.MaxStringLength || !machine.Meter.TryTake(ValueMachine.StringBytes(length)))
            return machine.ThrowMemory();
        machine.Register(op->A) = string.Create((int)length, parts, static (to, parts) => CopyParts(parts, to));
        return true;
    }

    /// <returns>-1 if a part is not a string.</returns>
    private static long LengthOfParts(ReadOnlySpan<Value> parts)
    {
        long length = 0;
        foreach (Value part in parts)
        {
            if (part.Ref is not string text)
                return -1;
            length += text.Length;
        }
        return length;
    }

    private static void CopyParts(ReadOnlySpan<Value> parts, Span<char> to)
    {
        foreach (Value part in parts)
        {
            string text = (string)part.Ref!;
            text.CopyTo(to);
            to = to[text.Length..];
        }
    }

    /// <summary>
    /// Converts a number or string to a string and charges for it, or returns null if a method must be called.
    /// </summary>
    public static string? StringOf(ValueMachine machine, Value value)
    {
        if (!value.IsInteger)
            return value.Ref as string;
        string digits = DigitsOf(value.Bits);
        if (digits.Length > 1)
            machine.Meter.TakeWithoutFuel(ValueMachine.StringBytes(digits.Length));
        return digits;
    }

    /// <summary>
    /// The fast path of <see cref="StringOf"/>. It also returns null if the charge could cause a recount.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static string? StringWithoutRecount(ValueMachine machine, Value value) =>
        value.Ref is string text ? text
        : machine.Meter.HasRoom(ValueMachine.StringBytes(MaxDigits)) ? StringOf(machine, value)
        : null;

    /// <remarks>
    /// <c>ToString</c> caches the strings of small numbers, but a restored snapshot would not share them, so memory
    /// counts would differ.
    /// </remarks>
    private static string DigitsOf(long number)
    {
        Span<char> digits = stackalloc char[MaxDigits];
        number.TryFormat(digits, out int length, provider: System.Globalization.CultureInfo.InvariantCulture);
        return length == 1 ? CodePoints.Of(digits[0]) : new string(digits[..length]);
    }

    /// <summary>
    /// Appends to a long string without copying it. For any other operands, it leaves a plain value on the left.
    /// </summary>
    public static bool TryGrow(ValueMachine machine, Op* op)
    {
        ref Value left = ref machine.Register(op->B);
        if (machine.Register(op->C).Ref is not string part)
        {
            GrowingString.Finish(ref left, machine.Meter);
            return false;
        }
        if (left.Ref is string { Length: >= GrowingString.MinLength } head)
        {
            machine.Meter.Take(ValueMachine.IteratorBytes);
            machine.Register(op->A) = new GrowingString(head).Append(machine.Meter, part);
        }
        else if (left.Ref is GrowingString growing)
            machine.Register(op->A) = growing.Append(machine.Meter, part);
        else
            return false;
        return true;
    }

    public static bool Join(ValueMachine machine, Op* op, string left, string right)
    {
        long length = (long)left.Length + right.Length;
        bool allocates = left.Length > 0 && right.Length > 0;
        if (
            allocates
            && (!machine.Meter.TryTake(ValueMachine.StringBytes(length)) || length > ValueMachine.MaxStringLength)
        )
            return machine.ThrowMemory();
        machine.Register(op->A) = left + right;
        return true;
    }
}
