using System.Numerics;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary><c>"%s has %5.2f" % (name, price)</c>, for strings and bytes.</summary>
internal ref struct PercentFormat
{
    private const string NotEnoughArguments = "not enough arguments for format string";

    private readonly ValueMachine _machine;
    private readonly string _text;
    private readonly bool _isBytes;

    /// <summary>The right operand; a tuple holds several values.</summary>
    private readonly Value _values;
    private readonly bool _isMapping;
    private int _index;
    private int _taken;
    private bool _hasFailed;

    private PercentFormat(ValueMachine machine, string text, Value values, bool isBytes)
    {
        _machine = machine;
        _text = text;
        _values = values;
        _isBytes = isBytes;
        _isMapping =
            values.Object is not (null or TupleObject)
            && !(isBytes && values.Ref is BytesObject or ByteArrayObject)
            && machine.Members.FindMember(values, "__getitem__").IsBound;
    }

    public static Value Format(ref NativeCall call) =>
        TryWrite(call.Machine, call.String(0), call[1], isBytes: false, out PendingText result)
            ? result.Finish(ref call, "fill_percent")
            : default;

    /// <param name="text">The left operand. Bytes are passed as Latin-1 characters.</param>
    /// <param name="values">The right operand.</param>
    /// <param name="result">The text, if there is no error.</param>
    /// <returns>False after raising an error in the machine.</returns>
    public static bool TryWrite(ValueMachine machine, string text, Value values, bool isBytes, out PendingText result)
    {
        var format = new PercentFormat(machine, text, values, isBytes);
        result = new PendingText(machine.Heap);
        format.WriteAll(ref result);
        if (format._hasFailed)
            result.Buffer.Release();
        return !format._hasFailed;
    }

    /// <summary>Raises an error without a .NET exception, which would take longer than most formats.</summary>
    /// <returns>An unbound value.</returns>
    private Value Fail(ErrorKind kind, ErrorText message)
    {
        _hasFailed = true;
        return _machine.Raise(kind, message);
    }

    private void WriteAll(ref PendingText result)
    {
        // One field may be as long as the whole text, and end in an error.
        _machine.Meter.WorkInBulk(_text.Length / 16);
        while (_index < _text.Length && !_hasFailed)
        {
            int percent = _text.IndexOf('%', _index);
            if (percent < 0)
                percent = _text.Length;
            result.Buffer.Append(_text.AsSpan(_index, percent - _index));
            _machine.Meter.Work(1 + (percent - _index) / 32);
            _index = percent + 1;
            if (percent == _text.Length)
                break;
            if (_index < _text.Length && _text[_index] == '%')
            {
                result.Buffer.Append('%');
                _index++;
            }
            else
                WriteField(ref result);
        }
        bool isLeft = _values.Ref is TupleObject tuple ? _taken < tuple.Count : _taken == 0 && !_isMapping;
        if (isLeft && !_hasFailed)
            Fail(
                ErrorKind.TypeError,
                $"not all arguments converted during {(_isBytes ? "bytes" : "string")} formatting"
            );
    }

    private void WriteField(ref PendingText result)
    {
        _machine.Meter.Work(2);
        Value value = default;
        Value key = default;
        if (Current() == '(')
            value = TakeNamed(out key);
        if (_hasFailed)
            return;
        var specification = new FormatSpecification { Align = '>' };
        bool hasZeros = false;
        bool isLeft = false;
        for (; Current() is '-' or '+' or ' ' or '#' or '0'; _index++)
        {
            switch (Current())
            {
                case '-':
                    isLeft = true;
                    break;
                case '0':
                    hasZeros = true;
                    break;
                case '#':
                    specification = specification with { IsAlternate = true };
                    break;
                case '+' or ' ' when specification.Sign != '+':
                    specification = specification with { Sign = Current() };
                    break;
            }
        }
        int width = TakeInteger("width") ?? 0;
        if (width < 0)
            isLeft = true;
        int precision = -1;
        if (Current() == '.')
        {
            _index++;
            precision = Math.Max(0, TakeInteger("precision") ?? 0);
        }
        if (Current() is 'h' or 'l' or 'L')
            _index++;
        if (_index >= _text.Length)
        {
            Fail(ErrorKind.ValueError, "incomplete format");
            return;
        }
        char type = _text[_index++];
        if (!value.IsBound)
            value = Take();
        if (!value.IsBound)
        {
            Fail(ErrorKind.TypeError, NotEnoughArguments);
            return;
        }
        bool isNumber = type is 'd' or 'i' or 'u' or 'o' or 'x' or 'X' or 'e' or 'E' or 'f' or 'F' or 'g' or 'G';
        bool isText = type is 's' or 'r' or 'a' or 'c' || type == 'b' && _isBytes;
        if (!isNumber && !isText)
        {
            char shown = type is >= ' ' and < '\x7F' ? type : '?';
            Fail(
                ErrorKind.ValueError,
                $"unsupported format character '{shown}' (0x{(int)type:x}) at index {_index - 1}"
            );
            return;
        }
        specification = specification with
        {
            Width = Math.Abs(width),
            Precision = precision,
            Align = isLeft ? '<' : '>',
        };
        if (isNumber && hasZeros && !isLeft)
            specification = specification with { Fill = '0', Align = '=' };
        if (!key.IsBound)
        {
            bool isWritten = isNumber
                ? TryWriteNumber(ref result.Buffer, value, type, specification)
                : TryWriteText(ref result.Buffer, value, type, specification);
            if (isWritten || _hasFailed)
                return;
        }
        Value source = Describe(specification, isNumber ? type : 's');
        Value letter = CodePoints.Of(type);
        _machine.Meter.TakeWithoutFuel(ValueMachine.StringBytes(source.String!.Length));
        result.AddPlaceholder(
            key.IsBound ? new TupleObject([source, letter, value, key]) : new TupleObject([source, letter, value])
        );
    }

    private readonly char Current() => _index < _text.Length ? _text[_index] : '\0';

    /// <summary>Returns the value for <c>%(key)s</c>. The key can contain parentheses.</summary>
    /// <param name="left">
    /// A key that the prelude must look up in the mapping, which is returned instead of the value.
    /// </param>
    [ChargedByCaller("The characters of the field.")]
    private Value TakeNamed(out Value left)
    {
        left = default;
        if (!_isMapping)
            return Fail(ErrorKind.TypeError, "format requires a mapping");
        int start = ++_index;
        for (int open = 1; open > 0; _index++)
        {
            if (_index >= _text.Length)
                return Fail(ErrorKind.ValueError, "incomplete format key");
            if (_text[_index] == '(')
                open++;
            else if (_text[_index] == ')')
                open--;
        }
        string name = TemplateField.Cut(_machine.Meter, _text.AsSpan(start..(_index - 1)));
        Value key = _isBytes ? new BytesObject(_machine.Meter.CopyLatin1(name)) : name;
        _taken++;
        if (_values.Ref is DictObject { Class.IsBuiltIn: true } dict && dict.TryFind(_machine.Heap, key, out int index))
        {
            _hasFailed = index < 0;
            return _hasFailed
                ? _machine.Raise(new ExceptionObject(Classes.Of(ErrorKind.KeyError), key))
                : dict.ItemAt(index);
        }
        // User code can keep the key.
        _machine.Meter.Take(ValueMachine.StringBytes(name.Length));
        left = key;
        return _values;
    }

    /// <returns>The next value, or an unbound one if all have been used.</returns>
    private Value Take()
    {
        int index = _taken++;
        if (_values.Ref is TupleObject tuple && index < tuple.Count)
            return tuple[index];
        return _values.Ref is not TupleObject && index == 0 ? _values : default;
    }

    /// <summary>Digits, or a <c>*</c> for the next value; null if there is neither.</summary>
    private int? TakeInteger(string what)
    {
        if (Current() == '*')
        {
            _index++;
            Value value = Take();
            if (!value.IsBound)
                throw ProgramErrors.Type(NotEnoughArguments);
            if (value.Ref is BigIntegerObject)
                throw ProgramErrors.Overflow("Python int too large to convert to C ssize_t");
            if (!value.IsIntegral)
                throw ProgramErrors.Type("* wants int");
            // An oversized result fails at the memory limit, and only if all its values are present.
            return (int)Math.Clamp(value.Bits, -int.MaxValue + 1, int.MaxValue - 1);
        }
        int start = _index;
        long number = 0;
        for (; char.IsAsciiDigit(Current()); _index++)
        {
            number = 10 * number + Current() - '0';
            if (number > int.MaxValue)
                throw ProgramErrors.Value($"{what} too big");
        }
        return _index == start ? null : (int)number;
    }

    private readonly bool TryWriteText(
        ref TextBuffer buffer,
        Value value,
        char type,
        in FormatSpecification specification
    )
    {
        if (type == 'c')
        {
            NumberText.AppendAligned(ref buffer, Character(value), specification);
            return true;
        }
        if (_isBytes && type is 's' or 'b')
        {
            if (PlainData.Unwrap(value).Ref is not (BytesObject or ByteArrayObject))
                throw ProgramErrors.Type(
                    "%b requires a bytes-like object, or an object that implements __bytes__, not "
                        + $"'{value.TypeName}'"
                );
            string bytes = buffer.Heap.Meter.ScratchLatin1(PlainData.Bytes(PlainData.Unwrap(value)));
            ValueFormat.AppendText(ref buffer, bytes, specification);
            return true;
        }
        bool isPlain = specification is { Width: 0, Precision: < 0 };
        if (isPlain && type is 's' or 'r' && !_isBytes)
        {
            int start = buffer.Length;
            if (TryShow(ref buffer, value, type))
                return true;
            buffer.Truncate(start);
            return false;
        }
        var text = new TextBuffer(buffer.Heap);
        if (!TryShow(ref text, value, type))
        {
            text.Release();
            return false;
        }
        string written = text.Finish();
        if (type == 'a' || type == 'r' && _isBytes)
            written = Literals.ToAscii(buffer.Heap, written);
        ValueFormat.AppendText(ref buffer, written, specification with { Sign = '\0', IsAlternate = false });
        return true;
    }

    private readonly string Character(Value value)
    {
        Value plain = PlainData.Unwrap(value);
        if (!_isBytes && plain.Ref is string text && _machine.Heap.CodePoints.Length(text) == 1)
            return text;
        if (_isBytes && plain.Ref is BytesObject { Count: 1 } or ByteArrayObject { Count: 1 })
            return ((char)PlainData.Bytes(plain)[0]).ToString();
        if (plain.Ref is BigIntegerObject)
            plain = -1;
        if (!plain.IsIntegral)
            throw ProgramErrors.Type(
                _isBytes
                    ? $"%c requires an integer in range(256) or a single byte, not {value.TypeName}"
                    : "%c requires int or char"
            );
        if (plain.Bits < 0 || plain.Bits > (_isBytes ? 255 : 0x10FFFF))
            throw ProgramErrors.Overflow(_isBytes ? "%c arg not in range(256)" : "%c arg not in range(0x110000)");
        return plain.Bits < 0x10000 ? ((char)plain.Bits).ToString() : char.ConvertFromUtf32((int)plain.Bits);
    }

    private readonly bool TryShow(ref TextBuffer buffer, Value value, char type) =>
        type == 's'
            ? Representation.TryAppendText(ref buffer, _machine, value)
            : Representation.TryAppend(ref buffer, _machine, value);

    /// <returns>False after an error, or if a method of the value must first convert it to a number.</returns>
    private bool TryWriteNumber(ref TextBuffer buffer, Value value, char type, in FormatSpecification specification)
    {
        Value plain = PlainData.Unwrap(value);
        bool isInteger = plain.IsIntegral || plain.Ref is BigIntegerObject;
        if (type is 'e' or 'E' or 'f' or 'F' or 'g' or 'G')
        {
            if (!isInteger && !plain.IsFloat)
            {
                if (!_machine.Members.FindMember(value, "__float__").IsBound)
                    Fail(ErrorKind.TypeError, $"must be real number, not {value.TypeName}");
                return false;
            }
            double number = plain.IsFloat ? plain.Float : PlainData.ToFloat(PlainData.Integer(plain));
            NumberText.Append(ref buffer, number, specification with { Type = type });
            return true;
        }
        bool isHexadecimal = type is 'o' or 'x' or 'X';
        if (!isInteger && (isHexadecimal || !plain.IsFloat))
        {
            if (_machine.Members.FindMember(value, "__index__").IsBound)
                return false;
            if (!isHexadecimal && _machine.Members.FindMember(value, "__int__").IsBound)
                return false;
            string wanted = isHexadecimal ? "an integer" : "a real number";
            Fail(ErrorKind.TypeError, $"%{CodePoints.Of(type)} format: {wanted} is required, not {value.TypeName}");
            return false;
        }
        if (plain.IsIntegral && !isHexadecimal && specification.Precision < 0)
        {
            NumberText.Append(ref buffer, plain.Bits, specification);
            return true;
        }
        BigInteger integer = plain.IsFloat ? NumberText.ToInteger(plain.Float) : PlainData.Integer(plain);
        FormatSpecification ofInteger = specification with { Type = isHexadecimal ? type : 'd', Precision = -1 };
        NumberText.Append(ref buffer, integer, ofInteger, least: specification.Precision);
        return true;
    }

    /// <summary>Rebuilds the field's source text, for the prelude to apply to a plain value.</summary>
    private static string Describe(in FormatSpecification specification, char type)
    {
        string flags =
            (specification.Align == '<' ? "-" : "")
            + (specification.Fill == '0' ? "0" : "")
            + (specification.IsAlternate ? "#" : "")
            + (specification.Sign == 0 ? "" : specification.Sign.ToString());
        string width = specification.Width > 0 ? $"{specification.Width}" : "";
        return $"%{flags}{width}{(specification.Precision < 0 ? "" : $".{specification.Precision}")}{type}";
    }
}
