using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Json;

/// <summary>
/// Writes JSON. Open lists and dicts are on an explicit stack, so writing can pause after any value to call
/// <c>default</c> for an unsupported object or to yield to the machine.
/// </summary>
internal sealed partial class JsonWriter : LibraryObject
{
    /// <summary>CPython rejects the same depth.</summary>
    private const int MaxDepth = 9998;

    /// <summary>Bounds how long a large document holds the thread before the machine can pause.</summary>
    private const int ValuesPerStep = 20_000;

    /// <summary>
    /// The slots per level in <see cref="_open"/>: the object, the source of its items, and the next index.
    /// </summary>
    private const int Slots = 3;

    private JsonStyle _style = new();
    private TextBuffer _text;
    private Value[]? _open = new Value[8 * Slots];
    private int _depth;

    /// <summary>The number of levels that are results of <c>default</c>, which are not indented.</summary>
    private int _results;

    private Value _value;
    private bool _hasValue = true;

    private JsonWriter()
        : base(Type) { }

    public JsonWriter(Heap heap, Value value, JsonStyle style)
        : base(Type)
    {
        _text = new TextBuffer(heap);
        _style = style;
        _value = value;
    }

    public static ClassObject Type { get; } = new("_JsonWriter", "_json", Classes.Object, () => new JsonWriter());

    /// <summary>The object to pass to <c>default</c>.</summary>
    public Value Value => _value;

    public override long Bytes => 240 + 16 * _open!.Length + _text.Bytes;

    public override void VisitFields(IFieldVisitor fields)
    {
        Value[]? style = _style.ToValues();
        fields.Visit(ref style);
        _text.Visit(fields);
        fields.Visit(ref _open);
        fields.Visit(ref _depth);
        fields.Visit(ref _results);
        fields.Visit(ref _value);
        fields.Visit(ref _hasValue);
        _style = JsonStyle.Of(style!);
    }

    /// <summary>Accepts the result of <c>default</c> for <see cref="Value"/>.</summary>
    public void AcceptDefault(Meter meter, Value reply)
    {
        Open(meter, _value, default);
        _results++;
        _value = reply;
        _hasValue = true;
    }

    public Value Finish() => _text.Finish();

    /// <summary>Continues writing.</summary>
    /// <param name="asks">Whether <c>default</c> must be called for <see cref="Value"/>.</param>
    /// <returns>False if writing only paused. True if it is complete or <c>default</c> must be called.</returns>
    public bool Step(ValueMachine machine, out bool asks)
    {
        Meter meter = machine.Meter;
        asks = false;
        int before = _text.Length;
        for (int count = 0; count < ValuesPerStep; count++)
        {
            meter.Work(1);
            if (_hasValue)
            {
                _hasValue = false;
                if (!Write(machine, _value))
                {
                    asks = true;
                    break;
                }
            }
            if (_depth == 0)
                break;
            Continue(meter);
        }
        meter.Work(1 + (_text.Length - before) / 16);
        return asks || _depth == 0 && !_hasValue;
    }

    /// <summary>Writes a value or the start of a list or dict.</summary>
    /// <returns>False if JSON cannot represent the value.</returns>
    private bool Write(ValueMachine machine, Value value)
    {
        Heap heap = machine.Heap;
        switch (value.Ref)
        {
            case string text:
                WriteText(text);
                return true;
            case ListObject { Class.IsBuiltIn: false }
            or TupleObject { Class.IsBuiltIn: false } when Overrides(machine, value, "__iter__"):
            case DictObject { Class.IsBuiltIn: false, Count: > 0 } when Overrides(machine, value, "items"):
                return false;
            case ListObject list:
                return Begin(heap.Meter, value, list, list.Count, '[', ']');
            case TupleObject tuple:
                return Begin(heap.Meter, value, tuple, tuple.Count, '[', ']');
            case DictObject dict:
                return Begin(heap.Meter, value, _style.SortsKeys ? Sort(heap, dict) : dict, dict.Count, '{', '}');
            case InstanceObject { Payload: { IsBound: true } payload }
                when payload.Ref is string || PlainData.IsNumber(payload):
                return Write(machine, payload);
            case HeapObject and not BigIntegerObject:
                return false;
            default:
                WriteScalar(value);
                return true;
        }
    }

    private static bool Overrides(ValueMachine machine, Value value, string method) =>
        machine.Members.FindUserMember(Classes.Of(value), method).IsBound;

    private bool Begin(Meter meter, Value value, HeapObject items, int count, char begin, char end)
    {
        _text.Append(begin);
        if (count == 0)
            _text.Append(end);
        else
            Open(meter, value, items);
        return true;
    }

    private void Open(Meter meter, Value value, Value items)
    {
        if (_depth >= MaxDepth)
        {
            throw new ProgramError(
                ErrorKind.RecursionError,
                "maximum recursion depth exceeded while encoding a JSON object"
            );
        }
        if (_style.ChecksCycles)
        {
            meter.Work(_depth / 16);
            for (int level = 0; level < _depth; level++)
                if (ReferenceEquals(_open![Slots * level].Ref, value.Ref))
                    throw ProgramErrors.Value("Circular reference detected");
        }
        if (Slots * _depth == _open!.Length)
            meter.Grow(ref _open, 2 * _open.Length);
        _open[Slots * _depth] = value;
        _open[Slots * _depth + 1] = items;
        _open[Slots * _depth++ + 2] = 0;
    }

    /// <summary>Begins the next item of the innermost list or dict, or ends it.</summary>
    private void Continue(Meter meter)
    {
        Span<Value> level = _open.AsSpan(Slots * (_depth - 1), Slots);
        // Twice the index of the next item, plus 1 once an item has been written.
        int index = (int)(level[2].Bits >> 1);
        bool hasItems = (level[2].Bits & 1) != 0;
        switch (level[1].Ref)
        {
            case null:
                _results--;
                _depth--;
                return;
            case ListObject list when index < list.Count:
                Separate(hasItems);
                Take(list[index], level, index);
                return;
            case TupleObject tuple when index < tuple.Count:
                Separate(hasItems);
                Take(tuple[index], level, index);
                return;
            case DictObject dict:
                int first = index;
                while (index < dict.End && IsSkipped(dict, index))
                    index++;
                meter.Work((index - first) / 8);
                if (index < dict.End)
                {
                    WriteKey(dict.KeyAt(index), hasItems);
                    Take(dict.ItemAt(index), level, index);
                }
                else
                    End('}');
                return;
            default:
                End(']');
                return;
        }
    }

    private bool IsSkipped(DictObject dict, int index) =>
        !dict.IsAt(index) || _style.SkipsKeys && !IsKey(PlainData.Unwrap(dict.KeyAt(index)));

    private void Take(Value item, Span<Value> level, int index)
    {
        level[2] = 2L * (index + 1) + 1;
        _value = item;
        _hasValue = true;
    }

    private void Separate(bool hasItems)
    {
        if (hasItems)
            _text.Append(_style.ItemSeparator);
        if (_style.Indent is not null)
            BeginLine(_depth - _results);
    }

    private void End(char bracket)
    {
        _depth--;
        if (_style.Indent is not null)
            BeginLine(_depth - _results);
        _text.Append(bracket);
    }

    private void BeginLine(int levels)
    {
        _text.Heap.Meter.Loop(levels);
        _text.Append('\n');
        for (int level = 0; level < levels; level++)
            _text.Append(_style.Indent);
    }
}
