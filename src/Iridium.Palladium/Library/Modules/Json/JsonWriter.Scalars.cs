using System.Buffers;
using System.Globalization;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Json;

/// <summary>Strings, numbers and keys.</summary>
internal sealed partial class JsonWriter
{
    private static readonly SearchValues<char> PlainAscii = SearchValues.Create([
        .. Enumerable.Range(0x20, 0x5F).Select(code => (char)code).Where(character => character is not ('"' or '\\')),
    ]);

    private static readonly SearchValues<char> Escaped = SearchValues.Create([
        .. Enumerable.Range(0, 32).Select(code => (char)code),
        '"',
        '\\',
    ]);

    private void WriteText(ReadOnlySpan<char> text)
    {
        _text.Append('"');
        while (true)
        {
            int plain = _style.AsciiOnly ? text.IndexOfAnyExcept(PlainAscii) : text.IndexOfAny(Escaped);
            if (plain < 0)
                break;
            _text.Heap.Meter.Work(1);
            _text.Append(text[..plain]);
            WriteEscaped(text[plain]);
            text = text[(plain + 1)..];
        }
        _text.Append(text);
        _text.Append('"');
    }

    private void WriteEscaped(char character)
    {
        _text.Append('\\');
        int index = "\"\\\b\f\n\r\t".IndexOf(character);
        if (index >= 0)
        {
            _text.Append("\"\\bfnrt"[index]);
            return;
        }
        _text.Append('u');
        ((int)character).TryFormat(_text.Reserve(4), out _, "x4", CultureInfo.InvariantCulture);
    }

    /// <summary>Writes a number, a boolean or None.</summary>
    private void WriteScalar(Value value)
    {
        if (value.IsInteger)
            _text.Append(value.Bits);
        else if (value.IsFloat)
            WriteFloat(value.Float);
        else if (value.Ref is BigIntegerObject big)
            _text.Append(NumberText.Of(_text.Heap.Meter, big.Number));
        else if (value.IsNone)
            _text.Append("null");
        else
            _text.Append(value.Bits != 0 ? "true" : "false");
    }

    private void WriteFloat(double number)
    {
        if (!double.IsFinite(number))
        {
            string name =
                double.IsNaN(number) ? "NaN"
                : number > 0 ? "Infinity"
                : "-Infinity";
            if (!_style.AllowsNotFinite)
                throw ProgramErrors.Value($"Out of range float values are not JSON compliant: {Literals.Of(number)}");
            _text.Append(name);
            return;
        }
        _text.Heap.Meter.Work(3);
        double size = Math.Abs(number);
        if (size is >= 1e-4 and < 1e15)
        {
            // In this range .NET formats like Python, except for the `.0` of whole numbers.
            Span<char> room = stackalloc char[32];
            number.TryFormat(room, out int length, default, CultureInfo.InvariantCulture);
            _text.Append(room[..length]);
            if (size == Math.Floor(size))
                _text.Append(".0");
            return;
        }
        if (double.IsNegative(number))
            _text.Append('-');
        FloatText.AppendShortest(ref _text, number);
    }

    private static bool IsKey(Value plain) => plain.Ref is string || plain.IsNone || PlainData.IsNumber(plain);

    private void WriteKey(Value key, bool hasItems)
    {
        Value plain = PlainData.Unwrap(key);
        if (!IsKey(plain))
            throw ProgramErrors.Type($"keys must be str, int, float, bool or None, not {key.TypeName}");
        Separate(hasItems);
        if (plain.Ref is string text)
            WriteText(text);
        else
        {
            _text.Append('"');
            WriteScalar(plain);
            _text.Append('"');
        }
        _text.Append(_style.KeySeparator);
    }

    private static DictObject Sort(Heap heap, DictObject dict)
    {
        heap.Meter.Work(4 + dict.Count);
        Value[] keys = heap.Meter.NewArray<Value>(dict.Count);
        Value[] places = heap.Meter.Scratch<Value>(dict.Count);
        dict.ChargeForDeletedEntries(heap.Meter);
        int count = 0;
        foreach (int index in dict.Indexes)
        {
            keys[count] = dict.KeyAt(index);
            places[count++] = index;
        }
        if (!Sorting.TrySort(heap, keys, places, isReversed: false, raises: true))
            throw ProgramErrors.Type("keys that compare by code of the program cannot be sorted in Iridium");
        var sorted = new DictObject(heap);
        sorted.Reserve(heap.Meter, dict.Count);
        foreach (Value place in places)
            sorted.AddFrom(heap.Meter, dict, (int)place.Bits, dict.ItemAt((int)place.Bits));
        return sorted;
    }
}
