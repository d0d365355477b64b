using System.Globalization;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary><c>str.format</c> and <c>str.format_map</c>.</summary>
internal ref struct TextTemplate(ValueMachine machine, ReadOnlySpan<Value> positional, Value named)
{
    private readonly ValueMachine _machine = machine;
    private readonly ReadOnlySpan<Value> _positional = positional;
    private readonly Value _named = named;

    /// <summary>The next automatic field number, or -1 after manual numbering.</summary>
    private int? _next;

    private readonly bool HasRaised => _machine.Outcome == NativeOutcome.Raised;

    public static Value Format(ref NativeCall call)
    {
        var template = new TextTemplate(call.Machine, call.Object<TupleObject>(1).Items, call[2]);
        return template.Fill(ref call);
    }

    public static Value FormatMap(ref NativeCall call)
    {
        var template = new TextTemplate(call.Machine, [], call[1]);
        return template.Fill(ref call);
    }

    private Value Fill(ref NativeCall call)
    {
        PendingText result = Write(call.String(0), 2);
        if (!HasRaised)
            return result.Finish(ref call, "fill_template");
        result.Buffer.Release();
        return default;
    }

    private PendingText Write(string text, int depth)
    {
        if (depth == 0)
            throw ProgramErrors.Value("Max string recursion exceeded");
        // One field may be as long as the whole text, and end in an error.
        _machine.Meter.WorkInBulk(text.Length / 16);
        var result = new PendingText(_machine.Heap);
        for (int index = 0; index < text.Length && !HasRaised; )
        {
            TemplateField field = TemplateField.Read(_machine.Meter, text, ref index);
            ReadOnlySpan<char> literal = text.AsSpan(field.Literal);
            result.Buffer.Append(literal);
            _machine.Meter.Work(1 + literal.Length / 32);
            if (field.Name is not null)
                WriteField(ref result, field, depth);
        }
        return result;
    }

    private void WriteField(ref PendingText result, in TemplateField field, int depth)
    {
        _machine.Meter.Work(2);
        Value value = Find(field.Name!, out ListObject? path);
        if (HasRaised)
            return;
        Value specification = field.Specification;
        if (field.Specification.AsSpan().ContainsAny('{', '}'))
            specification = Write(field.Specification, depth - 1).Finish();
        if (HasRaised)
            return;
        if (field.Conversion is not ('\0' or 'r' or 's' or 'a'))
            throw ProgramErrors.Value($"Unknown conversion specifier {field.Conversion}");
        if (path is null && specification.Ref is string plain)
        {
            bool isWritten = TryWrite(ref result.Buffer, value, field.Conversion, plain);
            if (isWritten || HasRaised)
                return;
        }
        // User code can keep the keys and the specification, which were cut from the template.
        _machine.Meter.Take(
            ValueMachine.StringBytes(field.Name!.Length) + ValueMachine.StringBytes(field.Specification.Length)
        );
        string conversion = field.Conversion == '\0' ? "" : field.Conversion.ToString();
        result.AddPlaceholder(new TupleObject([value, path is null ? Value.None : path, conversion, specification]));
    }

    /// <returns>False if user code must format the value. The buffer is then unchanged.</returns>
    private readonly bool TryWrite(ref TextBuffer buffer, Value value, char conversion, string specification)
    {
        int start = buffer.Length;
        bool done;
        if (conversion == '\0')
            done = ValueFormat.TryAppend(ref buffer, _machine, value, specification);
        else if (specification.Length > 0 || conversion == 'a')
            done = false;
        else
            done =
                conversion == 'r'
                    ? Representation.TryAppend(ref buffer, _machine, value)
                    : Representation.TryAppendText(ref buffer, _machine, value);
        _machine.Continuation.WithdrawCall();
        if (!done)
            buffer.Truncate(start);
        return done;
    }

    /// <summary>Resolves a field name as far as possible without user code.</summary>
    /// <param name="name">The field name, such as <c>0.name[key]</c>.</param>
    /// <param name="path">The remaining lookups as (is attribute, name), or null if there are none.</param>
    /// <returns>An unbound value if it has raised an exception.</returns>
    [ChargedByCaller("The characters of the name.")]
    private Value Find(string name, out ListObject? path)
    {
        path = null;
        int end = name.AsSpan().IndexOfAny('.', '[');
        string first = end < 0 ? name : TemplateField.Cut(_machine.Meter, name.AsSpan(0, end));
        Value value;
        if (TryNumber(first, out int number))
        {
            if (number >= _positional.Length)
                return _machine.Raise(
                    ErrorKind.IndexError,
                    $"Replacement index {number} out of range for positional args tuple"
                );
            value = _positional[number];
        }
        else if (_named.Ref is DictObject { Class.IsBuiltIn: true } dict)
        {
            value = dict.Get(first);
            if (!value.IsBound)
                return _machine.Raise(new ExceptionObject(Classes.Of(ErrorKind.KeyError), first));
        }
        else
        {
            value = _named;
            path = new ListObject(_machine.Meter, [new TupleObject([false, first])]);
        }
        for (int index = end; index >= 0 && index < name.Length; )
        {
            path ??= new ListObject(_machine.Meter);
            _machine.Meter.Take(TupleObject.BytesFor(5));
            path.Add(_machine.Heap, ReadStep(_machine.Meter, name, ref index));
        }
        return value;
    }

    private bool TryNumber(string name, out int number)
    {
        bool isAutomatic = name.Length == 0;
        if (isAutomatic)
        {
            number = _next ?? 0;
            if (number < 0)
                throw ProgramErrors.Value("cannot switch from manual field specification to automatic field numbering");
            _next = number + 1;
            return true;
        }
        if (!int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out number))
            return !name.AsSpan().ContainsAnyExceptInRange('0', '9')
                ? throw ProgramErrors.Value("Too many decimal digits in format string")
                : false;
        if (_next >= 0)
            throw ProgramErrors.Value("cannot switch from automatic field numbering to manual field specification");
        _next = -1;
        return true;
    }

    /// <summary><c>.name</c> or <c>[key]</c>, where a key of digits is an integer.</summary>
    [ChargedByCaller("The characters of the name.")]
    private static TupleObject ReadStep(Meter meter, string name, ref int index)
    {
        bool isAttribute = name[index++] == '.';
        if (!isAttribute && name[index - 1] != '[')
            throw ProgramErrors.Value("Only '.' or '[' may follow ']' in format field specifier");
        ReadOnlySpan<char> rest = name.AsSpan(index);
        int length = isAttribute ? rest.IndexOfAny('.', '[') : rest.IndexOf(']');
        if (length < 0 && !isAttribute)
            throw ProgramErrors.Value("Missing ']' in format string");
        if (length < 0)
            length = rest.Length;
        if (length == 0)
            throw ProgramErrors.Value("Empty attribute in format string");
        string key = TemplateField.Cut(meter, rest[..length]);
        index += isAttribute ? length : length + 1;
        bool isNumber = !isAttribute && long.TryParse(key, NumberStyles.None, CultureInfo.InvariantCulture, out _);
        return new TupleObject([isAttribute, isNumber ? long.Parse(key, CultureInfo.InvariantCulture) : key]);
    }
}
