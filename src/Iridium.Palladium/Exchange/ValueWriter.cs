using System.Buffers;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules.Collections;
using Iridium.Palladium.Library.Modules.Dates;
using Iridium.Palladium.Library.Modules.Decimals;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>Copies Python values into .NET objects. Uncommon types go through the host's JSON serializer.</summary>
internal sealed class ValueWriter(JsonSerializerOptions options)
{
    /// <summary>Protects the thread's stack from deep data, and is how a cycle is detected.</summary>
    private const int MaxDepth = 64;

    /// <summary>
    /// Shared objects are copied once per occurrence, so forty small lists can expand beyond any memory.
    /// </summary>
    private const long MaxBytes = 64 << 20;

    /// <summary>
    /// A box and its reference. With <see cref="MaxBytes"/> it also bounds the number of values, and so the time.
    /// </summary>
    private const int ValueBytes = 48;

    /// <summary>The buffer doubles, and the serializer makes a second copy of all that is in it.</summary>
    private const long MaxJsonBytes = 24 << 20;

    /// <summary>Keeps an error message short, because a path can contain keys of any length.</summary>
    private const int MaxPathLength = 500;

    private static readonly JsonWriterOptions PlainOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
        MaxDepth = 2 * MaxDepth,
    };

    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Json)? _spare;

    public JsonSerializerOptions Options => options;

    public ValueConverter Converter => field ??= new ValueConverter(options);

    private readonly record struct Walk(int Depth, StrongBox<long> BytesLeft)
    {
        public Walk Deeper => this with { Depth = Depth + 1 };

        /// <summary>Charges for a value and returns the content to copy.</summary>
        public Value Enter(Value value)
        {
            if (Depth == MaxDepth)
                throw new InvalidCastException($"The result is more than {MaxDepth} objects deep, or contains itself.");
            value = FieldsOrContentOf(value);
            if (value.Ref is InstanceObject instance && PublicText(instance) is { } text)
                value = text;
            BytesLeft.Value -= ValueBytes + (value.String?.Length ?? value.Object?.Size ?? 0);
            if (value.Ref is InstanceObject { Attributes: { } attributes })
                BytesLeft.Value -= attributes.Size + KeyLengths(attributes);
            if (value.Ref is DecimalObject number)
                ChargeDigits(number);
            if (value.Ref is DictObject dict)
                BytesLeft.Value -= KeyLengths(dict);
            return BytesLeft.Value >= 0
                ? value
                : throw new InvalidCastException($"The copy would be larger than {MaxBytes} bytes.");
        }

        public string? PublicText(InstanceObject instance)
        {
            string? text = PublicForm.TextOf(instance);
            if (text is not null)
                BytesLeft.Value -= (long)text.Length * text.Length / 256;
            return text;
        }

        public DecimalObject ChargeDigits(DecimalObject number)
        {
            BytesLeft.Value -= CheckDigits(number).Size * (8L + number.Size / 64);
            return number;
        }
    }

    /// <param name="value">A function's result or a variable's value.</param>
    /// <exception cref="InvalidCastException">The value cannot be converted to the type.</exception>
    public T Write<T>(Value value)
    {
        if (typeof(T) == typeof(Value))
            return (T)(object)value;
        // Whoever asks for JSON gets all that can be written as that, such as bytes in Base64.
        if (typeof(T) == typeof(JsonElement) || typeof(T) == typeof(JsonNode) || typeof(T) == typeof(JsonDocument))
            return (T)Copy(value, typeof(T))!;
        object? copy = Write(value, typeof(T), nullability: null, out Mismatch? mismatch);
        return mismatch is null ? (T)copy! : throw new InvalidCastException($"{mismatch.Describe("The result")}.");
    }

    /// <summary>Converts an argument or a result.</summary>
    /// <param name="mismatch">Null if .NET gets exactly that value. Otherwise the copy must not be used.</param>
    /// <exception cref="InvalidCastException">The value cannot be copied for another reason.</exception>
    public object? Write(Value value, Type type, NullabilityInfo? nullability, out Mismatch? mismatch)
    {
        mismatch = null;
        if (TryWriteDirectly(value, type) is { } exact)
            return exact;
        try
        {
            object? copy = Copy(value, type);
            // These two do not pass through JSON, so nothing in them can change.
            bool isDirect =
                type == typeof(object)
                || (value.Ref is Library.Modules.Programs.HostObject { Original: var own } && own == copy);
            if (!value.IsNone && !isDirect)
                mismatch = Converter.Find(value, type, nullability);
            return copy;
        }
        // The serializer's own message does not say what is wrong in Python's terms.
        catch (InvalidCastException wrong) when (wrong.InnerException is JsonException)
        {
            mismatch = Converter.Find(value, type, nullability);
            if (mismatch is null)
                throw;
            return null;
        }
    }

    /// <summary>Converts a value without checking that nothing is lost.</summary>
    /// <inheritdoc cref="Write{T}(Value)"/>
    public object? Copy(Value value, Type type)
    {
        try
        {
            return Convert(value, type);
        }
        catch (Exception invalid)
            when (invalid is ArgumentException or OverflowException or InvalidOperationException or ProgramError)
        {
            // Such as two keys that are equal in .NET, or a time zone offset that .NET cannot hold.
            throw new InvalidCastException(
                $"{Describe(value)} has no counterpart in .NET: "
                    + $"{(invalid is ProgramError raised ? DataWriter.ReasonOf(raised) : invalid.Message)}",
                invalid
            );
        }
    }

    private object? Convert(Value value, Type type)
    {
        if (type == typeof(object))
            return ToObject(value, new Walk(0, new StrongBox<long>(MaxBytes)));
        if (value.Ref is Library.Modules.Programs.HostObject { Original: var own } && type.IsInstanceOfType(own))
            return own;
        try
        {
            if (value.IsNone && (!type.IsValueType || Nullable.GetUnderlyingType(type) is not null))
                return null;
            if (type == typeof(DateTime) && value.Ref is DateTimeObject { Offset: not null } moment)
                return new DateTime(Ticks(moment.Utc), DateTimeKind.Utc);
            return ConvertThroughJson(value, type);
        }
        catch (JsonException wrong)
        {
            string where = wrong.Path is null or "$" ? "" : $" (at {PathOf(wrong)})";
            throw new InvalidCastException($"{Describe(value)}{where} cannot be converted to {Name(type)}.", wrong);
        }
    }

    /// <summary>
    /// The place of a mismatch inside a list or object. It contains the program's keys, so it is shortened.
    /// </summary>
    public static string PathOf(JsonException wrong) =>
        Excerpt.Of(wrong.Path.AsSpan(1).TrimStart('.').ToString(), MaxPathLength, "...");

    private object? ConvertThroughJson(Value value, Type type)
    {
        // Each thread keeps its spare buffer, so a large one is left to the garbage collector.
        const int maxSpareBytes = 16 << 10;
        // Taken while in use, because a converter might call another program.
        (ArrayBufferWriter<byte> buffer, Utf8JsonWriter json) = _spare ?? NewBuffer();
        _spare = null;
        WriteJson(json, value, new Walk(0, new StrongBox<long>(MaxBytes)));
        json.Flush();
        object? result = Converter.Deserialize(buffer.WrittenSpan, type);
        buffer.ResetWrittenCount();
        json.Reset();
        if (buffer.Capacity <= maxSpareBytes)
            _spare = (buffer, json);
        return result;

        static (ArrayBufferWriter<byte>, Utf8JsonWriter) NewBuffer()
        {
            var buffer = new ArrayBufferWriter<byte>(256);
            return (buffer, new Utf8JsonWriter(buffer, PlainOptions));
        }
    }

    /// <returns>Null if the value needs a conversion.</returns>
    private static object? TryWriteDirectly(Value value, Type type)
    {
        if (type == typeof(string))
            return value.String;
        if (type == typeof(bool))
            return value.IsBoolean ? value.Bits != 0 : null;
        if (type == typeof(long))
            return value.IsInteger ? value.Bits : null;
        if (type == typeof(int))
            return value.IsInteger && value.Bits == (int)value.Bits ? (int)value.Bits : null;
        if (type == typeof(double))
            return value.IsFloat ? value.Float : null;
        if (type != typeof(List<string>) || value.Ref is not ListObject list)
            return null;
        var strings = new List<string>(list.Count);
        foreach (Value item in list.Items)
        {
            if (item.String is not { } text)
                return null;
            strings.Add(text);
        }
        return strings;
    }

    /// <summary>
    /// Converts to plain objects when no type is specified: numbers, strings, lists and dictionaries.
    /// </summary>
    private static object? ToObject(Value value, Walk walk)
    {
        value = walk.Enter(value);
        switch (value.Ref)
        {
            case string text:
                return text;
            case BigIntegerObject big:
                return big.Number;
            case ListObject or TupleObject or DequeObject when TryGetItems(value, out ReadOnlySpan<Value> elements):
                return ToObjects(elements, walk);
            case BytesObject bytes:
                return bytes.Bytes.ToArray();
            case DateTimeObject { Offset: { } offset } time:
                return new DateTimeOffset(Ticks(time.Microseconds), new TimeSpan(Ticks(offset)));
            case DateTimeObject time:
                return new DateTime(Ticks(time.Microseconds));
            case DateObject date:
                return date.Date;
            case TimeObject time:
                return new TimeOnly(Ticks(time.Microseconds));
            case TimeDeltaObject duration:
                return DurationOf(duration);
            case SetObject set:
                var items = new HashSet<object?>(set.Count, SeededComparer<object?>.Instance);
                foreach (int index in set.Indexes)
                    items.Add(ToObject(set.KeyAt(index), walk.Deeper));
                return items;
            case DictObject dict when HasStringKeys(dict):
                var table = new Dictionary<string, object?>(dict.Count);
                foreach (int index in dict.Indexes)
                    table.Add(dict.KeyAt(index).String!, ToObject(dict.ItemAt(index), walk.Deeper));
                return table;
            case DictObject dict:
                var mixed = new Dictionary<object, object?>(dict.Count, SeededComparer<object>.Instance);
                foreach (int index in dict.Indexes)
                {
                    object key = ToObject(dict.KeyAt(index), walk.Deeper) ?? "None";
                    // The message of Add would contain the key, and writing the digits of a large integer takes
                    // minutes.
                    if (!mixed.TryAdd(key, ToObject(dict.ItemAt(index), walk.Deeper)))
                        throw new ArgumentException("Two of its keys are equal there.");
                }
                return mixed;
            case DecimalObject number:
                string digits = TextOf(number);
                bool fits = decimal.TryParse(
                    digits,
                    NumberStyles.Float,
                    CultureInfo.InvariantCulture,
                    out decimal exact
                );
                return fits ? exact : digits;
            case InstanceObject instance when HasContent(instance):
                return ToObject(value, walk.Deeper);
            case InstanceObject instance:
                var members = new Dictionary<string, object?>();
                foreach ((string name, Value member) in MembersOf(instance))
                    members.Add(name, ToObject(member, walk.Deeper));
                return members;
            case HeapObject:
                throw NotPlainData(value);
            // Without the casts an int would become a double.
            default:
                return value.IsNone ? null
                    : value.IsBoolean ? value.Bits != 0
                    : value.IsFloat ? (object)value.Float
                    : value.Bits;
        }
    }

    private static List<object?> ToObjects(ReadOnlySpan<Value> items, Walk walk)
    {
        var list = new List<object?>(items.Length);
        foreach (Value item in items)
            list.Add(ToObject(item, walk.Deeper));
        return list;
    }

    private static void WriteJson(Utf8JsonWriter json, Value value, Walk walk)
    {
        value = walk.Enter(value);
        CheckRoom(json, "");
        switch (value.Ref)
        {
            case string text:
                WriteString(json, CheckRoom(json, text));
                break;
            case BigIntegerObject big:
                json.WriteRawValue(DigitsOf(big, walk));
                break;
            case HeapObject when TryGetItems(value, out ReadOnlySpan<Value> items):
                WriteItems(json, items, walk);
                break;
            case BytesObject { Count: > (int)MaxJsonBytes / 2 }:
                throw new InvalidCastException($"A copy would take more than {MaxJsonBytes} bytes as JSON.");
            case BytesObject bytes:
                json.WriteBase64StringValue(bytes.Bytes);
                break;
            case DayObject day:
                json.WriteStringValue(TextOf(day));
                break;
            case TimeObject time:
                string clock = new TimeOnly(Ticks(time.Microseconds)).ToString("O", CultureInfo.InvariantCulture);
                json.WriteStringValue(time.Offset is { } offset ? clock + IsoText.Offset(offset) : clock);
                break;
            case TimeDeltaObject duration:
                json.WriteStringValue(DurationOf(duration).ToString("c", CultureInfo.InvariantCulture));
                break;
            case DecimalObject { IsFinite: true } number:
                json.WriteRawValue(TextOf(number));
                break;
            case DecimalObject number:
                json.WriteStringValue(TextOf(number));
                break;

            case DictObject dict:
                WriteEntries(json, dict, walk);
                break;
            case InstanceObject instance when HasContent(instance):
                WriteJson(json, value, walk.Deeper);
                break;
            case InstanceObject instance:
                json.WriteStartObject();
                foreach ((string name, Value member) in MembersOf(instance))
                {
                    json.WritePropertyName(CheckRoom(json, name));
                    WriteJson(json, member, walk.Deeper);
                }
                json.WriteEndObject();
                break;
            case HeapObject:
                throw NotPlainData(value);
            default:
                WritePlain(json, value);
                break;
        }
    }

    /// <summary>
    /// In segments, because the writer reserves room for the worst case of whatever it is given at once.
    /// </summary>
    private static void WriteString(Utf8JsonWriter json, ReadOnlySpan<char> text)
    {
        const int segment = 1 << 14;
        if (text.Length <= segment)
        {
            json.WriteStringValue(text);
            return;
        }
        for (; text.Length > segment; text = text[segment..])
            json.WriteStringValueSegment(text[..segment], isFinalSegment: false);
        json.WriteStringValueSegment(text, isFinalSegment: true);
    }

    private static void WritePlain(Utf8JsonWriter json, Value value)
    {
        if (value.IsNone)
            json.WriteNullValue();
        else if (value.IsBoolean)
            json.WriteBooleanValue(value.Bits != 0);
        else if (value.IsInteger)
            json.WriteNumberValue(value.Bits);
        else if (double.IsFinite(value.Float))
            json.WriteNumberValue(value.Float);
        else
            json.WriteStringValue(value.Float.ToString(CultureInfo.InvariantCulture));
    }

    private static void WriteItems(Utf8JsonWriter json, ReadOnlySpan<Value> items, Walk walk)
    {
        json.WriteStartArray();
        foreach (Value item in items)
            WriteJson(json, item, walk.Deeper);
        json.WriteEndArray();
    }

    private static void WriteEntries(Utf8JsonWriter json, DictObject dict, Walk walk)
    {
        HashSet<string>? names = HasStringKeys(dict) ? null : [];
        json.WriteStartObject();
        foreach (int index in dict.Indexes)
        {
            string name = CheckRoom(json, KeyOf(dict.KeyAt(index), walk));
            if (names?.Add(name) == false)
                throw PublicForm.EqualKeys();
            json.WritePropertyName(name);
            WriteJson(json, dict.ItemAt(index), walk.Deeper);
        }
        json.WriteEndObject();
    }

    private static string KeyOf(Value key, Walk walk)
    {
        key = ContentOf(key);
        return key.Ref switch
        {
            string text => text,
            BigIntegerObject big => DigitsOf(big, walk),
            DecimalObject number => TextOf(walk.ChargeDigits(number)),
            DayObject day => TextOf(day),
            InstanceObject instance when !HasContent(instance) && walk.PublicText(instance) is { } text => text,
            HeapObject => throw new InvalidCastException(
                $"A key that is a {key.TypeName} has no .NET equivalent: use a str or an int."
            ),
            _ when key.IsNone => "null",
            _ when key.IsBoolean => key.Bits != 0 ? "true" : "false",
            _ when key.IsFloat => KeyOf(key.Float),
            _ => key.ToString(),
        };
    }

    /// <summary>Spells a key as <c>json.dumps</c> does.</summary>
    private static string KeyOf(double number) =>
        double.IsFinite(number) ? Library.Literals.Of(number) : number.ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns an object's external representation, such as an enum member's value or a named tuple's fields.
    /// </summary>
    private static Value ContentOf(Value value)
    {
        if (value.Ref is InstanceObject member && member.GetAttribute("_value_") is { IsBound: true } content)
            return content;
        return PlainData.Unwrap(value);
    }

    private static Value FieldsOrContentOf(Value value) =>
        value.Ref switch
        {
            Library.Modules.Programs.HostObject item => item.Fields,
            Library.Modules.Programs.PendingTimer timer => timer.Fields,
            Library.Modules.Programs.WebhookRequest request => request.Fields,
            _ => ContentOf(value),
        };

    /// <summary>Returns what is copied in place of a value that has been written without an error.</summary>
    public static Value PlainOf(Value value)
    {
        if (value.Ref is not HeapObject)
            return value;
        value = FieldsOrContentOf(value);
        if (value.Ref is not InstanceObject instance)
            return value;
        return PublicForm.TextOf(instance) is { } text ? text
            : HasContent(instance) ? PlainOf(value)
            : value;
    }

    /// <summary>
    /// The content of an object can have content of its own. <see cref="HostCopyPrice"/> does not charge for its
    /// attributes.
    /// </summary>
    private static bool HasContent(InstanceObject instance) =>
        instance.Payload.IsBound || instance.GetAttribute("_value_").IsBound;

    /// <summary>Gets the items of a value that JSON has as an array.</summary>
    public static bool TryGetItems(Value value, out ReadOnlySpan<Value> items)
    {
        items = value.Ref switch
        {
            ListObject list => list.Items,
            TupleObject tuple => tuple.Items,
            DequeObject deque => deque.ToArray(Meter.Unlimited()),
            SetObject set => set.Indexes.Select(set.KeyAt).ToArray(),
            _ => default(ReadOnlySpan<Value>),
        };
        return value.Ref is ListObject or TupleObject or DequeObject or SetObject;
    }

    private static bool HasStringKeys(DictObject dict)
    {
        foreach (int index in dict.Indexes)
            if (dict.KeyAt(index).String is null)
                return false;
        return true;
    }

    /// <summary>Returns the public attributes of a dataclass or other instance.</summary>
    public static IEnumerable<(string Name, Value Value)> MembersOf(InstanceObject instance)
    {
        bool hasAny = false;
        bool hasPublic = false;
        foreach ((string name, Value value) in instance.ListAttributes())
        {
            hasAny = true;
            if (!PublicForm.IsPublic(name))
                continue;
            hasPublic = true;
            yield return (name, value);
        }
        if (hasAny && !hasPublic)
            throw PublicForm.Opaque(instance.Class.Name);
    }

    private static long KeyLengths(DictObject dict)
    {
        long total = dict.End - dict.Count;
        foreach (int index in dict.Indexes)
            total += dict.KeyAt(index).String?.Length ?? 0;
        return total;
    }

    private static T CheckDigits<T>(T number)
        where T : HeapObject =>
        number.Size <= PublicForm.MaxNumberBytes
            ? number
            : throw new InvalidCastException("A number has too many digits to be copied.");

    private static string DigitsOf(BigIntegerObject big, Walk walk)
    {
        walk.BytesLeft.Value -= CheckDigits(big).Size * (4 + (big.Size / 64));
        return big.Number.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the text if the document stays within <see cref="MaxJsonBytes"/> with it.</summary>
    private static string CheckRoom(Utf8JsonWriter json, string text)
    {
        // The longest JSON escape of one UTF-16 code unit is \uXXXX.
        const int escapeBytes = 6;
        long length = text.Length;
        if (length > 1 << 16)
            foreach (char unit in text)
                length += unit is < ' ' or > '~' or '"' or '\\' ? escapeBytes - 1 : 0;
        return json.BytesCommitted + json.BytesPending + length <= MaxJsonBytes
            ? text
            : throw new InvalidCastException($"A copy would take more than {MaxJsonBytes} bytes as JSON.");
    }

    private static long Ticks(long microseconds) => checked(microseconds * TimeSpan.TicksPerMicrosecond);

    private static TimeSpan DurationOf(TimeDeltaObject duration) => new(Ticks(checked((long)duration.Total)));

    private static string TextOf(DecimalObject number) => DecimalText.Of(Heap.Unlimited(), number);

    private static string TextOf(DayObject day) =>
        day is DateTimeObject time ? IsoText.Of(time, "T", "auto") : day.Text;

    private static string Describe(Value value) => value.Ref is HeapObject ? $"A {value.TypeName}" : value.ToString();

    private static string Name(Type type)
    {
        if (!type.IsGenericType)
            return type.Name;
        string name = type.Name[..type.Name.IndexOf('`', StringComparison.Ordinal)];
        return $"{name}<{string.Join(", ", type.GenericTypeArguments.Select(Name))}>";
    }

    private static InvalidCastException NotPlainData(Value value) =>
        new(
            $"A {value.TypeName} cannot be copied out of the program: return numbers, strings, "
                + $"lists, dicts or dataclasses."
        );
}
