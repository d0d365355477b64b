using System.Buffers;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Json;

/// <summary>The user-defined hooks to call while reading JSON.</summary>
[Flags]
internal enum JsonHooks
{
    None = 0,
    Object = 1,
    Pairs = 2,
    Float = 4,
    Integer = 8,
    Constant = 16,
}

/// <summary>
/// Reads JSON. Open arrays and objects are on an explicit stack, so no document can overflow the native one, and
/// reading can pause after any value to call a hook or to yield to the machine.
/// </summary>
/// <param name="hooks">The hooks that <see cref="Step"/> stops for.</param>
/// <param name="isStrict">Whether control characters in strings are an error.</param>
/// <param name="isWhole">Whether trailing data is an error.</param>
internal sealed partial class JsonReader(string text, int position, JsonHooks hooks, bool isStrict, bool isWhole = true)
    : LibraryObject(Type)
{
    /// <summary>CPython rejects the same depth.</summary>
    private const int MaxDepth = 9998;

    /// <summary>Bounds how long a large document holds the thread before the machine can pause.</summary>
    private const int ValuesPerStep = 20_000;

    /// <summary>A shorter document repeats too few values to pay for <see cref="_words"/>.</summary>
    private const int MinLengthForWords = 16 << 10;

    private static readonly SearchValues<char> EndsOfPlainText = SearchValues.Create(
        "\"\\\0\x01\x02\x03\x04\x05\x06\a\b\t\n"
            + "\v\f\r\x0E\x0F\x10\x11\x12\x13\x14\x15\x16\x17\x18\x19\x1A\e\x1C\x1D\x1E\x1F"
    );

    /// <summary>
    /// Keys that this step has read, by a hash. A short document has a small table, which takes less time to allocate.
    /// </summary>
    private string?[]? _keysSeen;

    /// <summary>Short values that this step has read. Records repeat them: categories, codes and tags.</summary>
    private WordCache _words;
    private string? _text = text;
    private int _position = position;
    private int _hooks = (int)hooks;
    private bool _isStrict = isStrict;
    private bool _isWhole = isWhole;
    private int _depth;

    /// <summary>The open lists and dicts, each with the key of the member being read.</summary>
    private Value[]? _open = new Value[8];

    private Value _value;
    private bool _hasValue;

    public static ClassObject Type { get; } =
        new("_JsonReader", "_json", Classes.Object, () => new JsonReader("", 0, JsonHooks.None, isStrict: true));

    /// <summary>The value that was read, or the argument for a hook.</summary>
    public Value Value => _value;

    /// <summary>The position after the value, once it is complete.</summary>
    public int Position => _position;

    public override long Bytes => 2300 + 16 * _open!.Length;

    /// <summary>Accepts the result of a hook.</summary>
    public void AcceptHookResult(Value value)
    {
        _value = value;
        _hasValue = true;
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _text);
        fields.Visit(ref _position);
        fields.Visit(ref _hooks);
        fields.Visit(ref _isStrict);
        fields.Visit(ref _isWhole);
        fields.Visit(ref _depth);
        fields.Visit(ref _open);
        fields.Visit(ref _value);
        fields.Visit(ref _hasValue);
    }

    /// <summary>
    /// Why the last step has ended, if the document is invalid. Programs try to parse any text, and a .NET exception
    /// takes far longer than reading it.
    /// </summary>
    public ExceptionObject? Failure { get; private set; }

    /// <summary>Continues reading.</summary>
    /// <param name="hook">The hook to call with <see cref="Value"/>, if any.</param>
    /// <returns>
    /// False if reading only paused. True if the value is complete, a hook must be called, or there is a
    /// <see cref="Failure"/>.
    /// </returns>
    /// <exception cref="ProgramError">The document is nested too deeply, or an integer is too long.</exception>
    public bool Step(Heap heap, out JsonHooks hook)
    {
        // Each hook ends a step, and a table would not last.
        bool sharesWords = _hooks == 0 && _isWhole && _text!.Length > MinLengthForWords;
        _words = new WordCache(sharesWords ? _text!.Length : 0);
        try
        {
            return ReadValues(heap, out hook);
        }
        finally
        {
            // A restored reader has no such tables, and must be charged the same.
            _keysSeen = null;
            _words = default;
        }
    }

    private bool ReadValues(Heap heap, out JsonHooks hook)
    {
        hook = JsonHooks.None;
        Failure = null;
        int before = _position;
        for (int count = 0; count < ValuesPerStep; count++)
        {
            // Charged as it goes, since an error may end the step at any point.
            heap.Meter.Work(1 + _position / 8 - before / 8);
            before = _position;
            if (!_hasValue)
            {
                SkipBlank(heap.Meter);
                hook = ReadValue(heap);
                if (hook != JsonHooks.None || Failure is not null)
                    break;
                if (!_hasValue)
                    continue;
            }
            if (_depth == 0)
            {
                Charge(heap.Meter, before);
                if (!_isWhole)
                    return true;
                SkipBlank(heap.Meter);
                if (_position != _text!.Length)
                    Fail(heap, "Extra data");
                return true;
            }
            _hasValue = false;
            hook = AddToOpen(heap);
            if (hook != JsonHooks.None || Failure is not null)
                break;
        }
        Charge(heap.Meter, before);
        return hook != JsonHooks.None || Failure is not null;
    }

    private void Charge(Meter meter, int before) => meter.Work(1 + (_position - before) / 8);

    private char Next => _position < _text!.Length ? _text[_position] : '\0';

    private void SkipBlank(Meter meter)
    {
        string text = _text!;
        int position = _position;
        while (position < text.Length && text[position] is <= ' ' and (' ' or '\n' or '\r' or '\t'))
            position++;
        // An error of another kind than invalid JSON can follow, and then the step is not charged for its distance.
        if (position - _position >= 64)
            meter.Scan<char>(position - _position);
        _position = position;
    }

    private JsonHooks Fail(Heap heap, string message) => Fail(heap, message, _position);

    private JsonHooks Fail(Heap heap, string message, int offset)
    {
        // Charge for the input that was read before the error.
        heap.Meter.Work(
            (_position + (message.StartsWith("Unterminated", StringComparison.Ordinal) ? _text!.Length : (long)offset))
                / 16
        );
        Failure = JsonError.At(heap, message, _text!, offset).Raised;
        return JsonHooks.None;
    }

    /// <summary>Reads a value, or the beginning of an array or object.</summary>
    [ChargedByCaller("The distance that it advances.")]
    private JsonHooks ReadValue(Heap heap)
    {
        switch (Next)
        {
            case '"':
                AcceptHookResult(ReadString(heap));
                return JsonHooks.None;
            case '{':
                _position++;
                SkipBlank(heap.Meter);
                bool wantsPairs = (_hooks & (int)JsonHooks.Pairs) != 0;
                Open(heap.Meter, wantsPairs ? new ListObject(heap.Meter) : NewDict(heap), "object");
                if (Next == '}')
                    return CloseObject(heap);
                return ReadKey(heap);
            case '[':
                _position++;
                SkipBlank(heap.Meter);
                Open(heap.Meter, new ListObject(heap.Meter), "array");
                if (Next == ']')
                    Close();
                return JsonHooks.None;
            case '-' or (>= '0' and <= '9'):
                return ReadNumber(heap);
            default:
                return ReadWord(heap);
        }
    }

    /// <summary>
    /// The objects in an array usually have the same members, so each gets room for as many as the one before it.
    /// </summary>
    private DictObject NewDict(Heap heap)
    {
        var dict = new DictObject(heap);
        if (_depth > 0 && _open![2 * _depth - 2].Ref is ListObject { Items: [.., { Ref: DictObject previous }] })
            dict.Reserve(heap.Meter, Math.Min(previous.Count, TableKeys.MaxReserved));
        return dict;
    }

    private void Open(Meter meter, HeapObject container, string what)
    {
        if (_depth >= MaxDepth)
        {
            throw new ProgramError(
                ErrorKind.RecursionError,
                $"maximum recursion depth exceeded while decoding a JSON {what} from a unicode string"
            );
        }
        if (2 * _depth == _open!.Length)
            meter.Grow(ref _open, 2 * _open.Length);
        _open[2 * _depth] = container;
        _open[2 * _depth++ + 1] = default;
    }

    private void Close()
    {
        _position++;
        AcceptHookResult(_open![2 * --_depth]);
        _open[2 * _depth] = default;
    }

    private JsonHooks CloseObject(Heap heap)
    {
        Close();
        (_value.Ref as DictObject)?.ShareRecentKeys(heap);
        JsonHooks hook = (JsonHooks)_hooks & (JsonHooks.Pairs | JsonHooks.Object);
        if (hook == JsonHooks.None)
            return hook;
        _hasValue = false;
        return (hook & JsonHooks.Pairs) != 0 ? JsonHooks.Pairs : JsonHooks.Object;
    }

    /// <summary>Reads a member's name and its colon.</summary>
    [ChargedByCaller("The distance that it advances.")]
    private JsonHooks ReadKey(Heap heap)
    {
        if (Next != '"')
            return Fail(heap, "Expecting property name enclosed in double quotes");
        _open![2 * _depth - 1] = ReadString(heap, isKey: true);
        if (Failure is not null)
            return JsonHooks.None;
        SkipBlank(heap.Meter);
        if (Next != ':')
            return Fail(heap, "Expecting ':' delimiter");
        _position++;
        return JsonHooks.None;
    }

    /// <summary>Adds the value to the enclosing array or object and reads the next delimiter.</summary>
    private JsonHooks AddToOpen(Heap heap)
    {
        Value key = _open![2 * _depth - 1];
        object container = _open[2 * _depth - 2].Ref!;
        if (container is DictObject dict)
            dict.Set(heap, (string)key.Ref!, _value);
        else if (!key.IsBound)
            ((ListObject)container).Add(heap, _value);
        else
        {
            heap.Meter.Take(TupleObject.BytesFor(2));
            ((ListObject)container).Add(heap, new TupleObject(key, _value));
        }
        char end = key.IsBound ? '}' : ']';
        SkipBlank(heap.Meter);
        if (Next == ',')
        {
            int comma = _position++;
            SkipBlank(heap.Meter);
            if (Next == end)
                return Fail(heap, $"Illegal trailing comma before end of {(key.IsBound ? "object" : "array")}", comma);
            return key.IsBound ? ReadKey(heap) : JsonHooks.None;
        }
        if (Next != end)
            return Fail(heap, "Expecting ',' delimiter");
        if (key.IsBound)
            return CloseObject(heap);
        Close();
        return JsonHooks.None;
    }

    private JsonHooks ReadWord(Heap heap)
    {
        ReadOnlySpan<char> rest = _text.AsSpan(_position);
        if (rest.StartsWith("true"))
            return Word(4, true);
        if (rest.StartsWith("false"))
            return Word(5, false);
        if (rest.StartsWith("null"))
            return Word(4, Value.None);
        if (rest.StartsWith("NaN"))
            return Constant("NaN", double.NaN);
        if (rest.StartsWith("Infinity"))
            return Constant("Infinity", double.PositiveInfinity);
        return Fail(heap, "Expecting value");
    }

    private JsonHooks Word(int length, Value value)
    {
        _position += length;
        AcceptHookResult(value);
        return JsonHooks.None;
    }

    private JsonHooks Constant(string name, double number)
    {
        _position += name.Length;
        if ((_hooks & (int)JsonHooks.Constant) != 0)
            return RequestHook(name, JsonHooks.Constant);
        AcceptHookResult(number);
        return JsonHooks.None;
    }

    private JsonHooks RequestHook(Value value, JsonHooks hook)
    {
        _value = value;
        return hook;
    }
}
