using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// Implements <c>format(value, specification)</c> and <c>f"{value:…}"</c> for values that need no user code.
/// </summary>
internal static class ValueFormat
{
    /// <summary>Appends the text; the result is that of <see cref="Representation.TryAppend"/>.</summary>
    public static bool TryAppend(
        ref TextBuffer buffer,
        ValueMachine machine,
        Value value,
        string specification,
        bool isOwn = false
    )
    {
        if (!isOwn && Representation.HasUserFormatting(machine, value, "__format__"))
            return EnumText.TryAppend(ref buffer, machine, value, specification);
        if (
            value.Object is LibraryObject
            && machine.Members.FindMember(value, "__format__").Ref is NativeFunction { Owner: not "object" } native
        )
            return Representation.TryCall(ref buffer, machine, native, value, specification);
        if (specification.Length == 0)
            return Representation.TryAppendText(ref buffer, machine, value);
        buffer.Heap.Meter.Work(2 + specification.Length / 16);
        Value plain = PlainData.Unwrap(value);
        switch (plain.Ref)
        {
            case string text:
                FormatSpecification ofText = FormatSpecification.Parse(specification, "str", '<');
                if (ofText.Type is not ('\0' or 's'))
                    return Fail(machine, ErrorKind.ValueError, ofText.DescribeUnknownType());
                AppendText(ref buffer, text, ofText);
                return true;
            case BigIntegerObject big:
                NumberText.Append(ref buffer, big.Number, FormatSpecification.Parse(specification, "int", '>'));
                return true;
            case ComplexObject complex:
                NumberText.Append(ref buffer, complex.Number, FormatSpecification.Parse(specification, "complex", '>'));
                return true;
        }
        if (plain.IsFloat)
        {
            FormatSpecification ofFloat = FormatSpecification.Parse(specification, "float", '>');
            if (ofFloat.Type is 'd' or 's')
                return Fail(machine, ErrorKind.ValueError, ofFloat.DescribeUnknownType());
            NumberText.Append(ref buffer, plain.Float, ofFloat);
        }
        else if (plain.IsIntegral)
            NumberText.Append(ref buffer, plain.Bits, FormatSpecification.Parse(specification, plain.TypeName, '>'));
        else
            return Fail(
                machine,
                ErrorKind.TypeError,
                $"unsupported format string passed to {value.TypeName}.__format__"
            );
        return true;
    }

    /// <summary>Raises an error that the type of a value causes. Programs catch these to format mixed data.</summary>
    private static bool Fail(ValueMachine machine, ErrorKind kind, ErrorText message)
    {
        machine.Raise(kind, message);
        return false;
    }

    public static void AppendText(ref TextBuffer buffer, string text, in FormatSpecification specification)
    {
        if (specification.Type is not ('\0' or 's'))
            throw specification.UnknownType();
        if (specification.Sign != 0)
            throw ProgramErrors.Value(
                $"{(specification.Sign == ' ' ? "Space" : "Sign")} not allowed in string format specifier"
            );
        if (specification.DropsNegativeZero)
            throw ProgramErrors.Value("Negative zero coercion (z) not allowed in string format specifier");
        if (specification.IsAlternate)
            throw ProgramErrors.Value("Alternate form (#) not allowed in string format specifier");
        if (specification.Align == '=')
            throw ProgramErrors.Value("'=' alignment not allowed in string format specifier");
        ReadOnlySpan<char> shown = text;
        if (specification.Precision >= 0 && specification.Precision < text.Length)
        {
            CodePoints points = buffer.Heap.CodePoints;
            shown = text.AsSpan(0, points.OffsetOf(text, Math.Min(specification.Precision, points.Length(text))));
        }
        NumberText.AppendAligned(ref buffer, shown, specification);
    }
}
