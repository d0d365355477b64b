using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Json;

/// <summary>Native support for the Python module <c>json</c>.</summary>
internal static class JsonModule
{
    private static readonly NativeFunction ContinueReading = new("_continue_reading", "reader, /", Read);
    private static readonly NativeFunction ContinueWriting = new("_continue_writing", "writer, /", Write);
    private static readonly NativeFunction RunningReader = new("_run_reader", "reader, /", RunReader);
    private static readonly NativeFunction RunningWriter = new("_run_writer", "writer, /", RunWriter);

    public static NativeModule Module { get; } =
        new(
            "_json",
            new MemberTable
            {
                { "JSONDecodeError", JsonError.Class },
                {
                    "loads",
                    "s, *, cls=None, object_hook=None, parse_float=None, parse_int=None, parse_constant=None, "
                        + "object_pairs_hook=None, strict=True, **kw",
                    Load
                },
                {
                    "dumps",
                    "obj, *, skipkeys=False, ensure_ascii=True, check_circular=True, allow_nan=True, cls=None, "
                        + "indent=None, separators=None, default=None, sort_keys=False, **kw",
                    Dump
                },
                { "read_at", "text, position, strict=True", ReadAt },
                { "_continue_reading", ContinueReading },
                { "_continue_writing", ContinueWriting },
                { "_run_reader", RunningReader },
                { "_run_writer", RunningWriter },
            }
        )
        {
            Price = 8,
            Types =
            {
                [JsonError.Class] = new()
                {
                    { "__new__", "cls, /, *args, **kwargs", ExceptionMembers.Construct },
                    { "__init__", "self, msg, doc, pos", FillError },
                },
                [JsonReader.Type] = new()
                {
                    { "run", RunningReader },
                    { "give", "self, value, /", (ref call) => call.Object<JsonReader>(0).AcceptHookResult(call[1]) },
                    { "value", (ref call) => call.Object<JsonReader>(0).Value },
                },
                [JsonWriter.Type] = new()
                {
                    { "run", RunningWriter },
                    {
                        "give",
                        "self, value, /",
                        (ref call) => call.Object<JsonWriter>(0).AcceptDefault(call.Meter, call[1])
                    },
                    { "value", (ref call) => call.Object<JsonWriter>(0).Value },
                    { "finish", "self, /", (ref call) => call.Object<JsonWriter>(0).Finish() },
                },
            },
        };

    private static Value FillError(ref NativeCall call)
    {
        string text = call.String(2);
        int within = (int)Math.Clamp(call.Integer(3), 0, call.Heap.CodePoints.Length(text));
        int offset = call.Heap.CodePoints.OffsetOf(text, within);
        call.Work(offset / 16);
        ExceptionObject made = JsonError.At(call.Heap, call.String(1), text, offset, call.Integer(3) - within).Raised;
        var self = call.Object<ExceptionObject>(0);
        self.Arguments = made.Arguments;
        self.Attributes ??= new DictObject(call.Heap);
        foreach (int index in made.Attributes!.Indexes)
            self.Attributes.Set(call.Heap, made.Attributes.KeyAt(index).String!, made.Attributes.ItemAt(index));
        return self.Class.IsBuiltIn ? self : Value.None;
    }

    private static Value Load(ref NativeCall call)
    {
        if (!call[1].IsNone)
        {
            // Pass only the options that were given, so that a class can have its own defaults.
            DictObject options = call.Object<DictObject>(8);
            for (int hook = 2; hook <= 6; hook++)
                if (!call[hook].IsNone)
                    options.Set(call.Heap, call.Function!.Parameters.Names[hook], call[hook]);
            if (!call.Truth(7))
                options.Set(call.Heap, "strict", false);
            return call.Defer("json_load_by_class", call[0], call[1], options);
        }
        RejectOtherOptions(call.Object<DictObject>(8), "JSONDecoder");
        Value source = PlainData.Unwrap(call[0]);
        if (source.Ref is BytesObject or ByteArrayObject)
        {
            ReadOnlySpan<byte> bytes = PlainData.Bytes(source);
            source = Encodings.Decode(ref call, bytes, FindEncoding(bytes), "strict");
            if (!source.IsBound)
                return default;
        }
        else if (source.String?.StartsWith('\uFEFF') == true)
            throw JsonError.At(call.Heap, "Unexpected UTF-8 BOM (decode using utf-8-sig)", source.String, 0);
        if (source.Ref is not string text)
        {
            throw ProgramErrors.Type(
                $"the JSON object must be str, bytes or bytearray, not {Classes.Of(call[0]).Name}"
            );
        }
        JsonHooks hooks =
            (call[2].IsNone ? 0 : JsonHooks.Object)
            | (call[3].IsNone ? 0 : JsonHooks.Float)
            | (call[4].IsNone ? 0 : JsonHooks.Integer)
            | (call[5].IsNone ? 0 : JsonHooks.Constant)
            | (call[6].IsNone ? 0 : JsonHooks.Pairs);
        bool isStrict = call.Truth(7);
        var reader = new JsonReader(text, 0, hooks, isStrict);
        call.Meter.Take(reader.Bytes);
        return hooks == JsonHooks.None
            ? Read(ref call, reader)
            : call.Defer("json_load_with_hooks", reader, call[2], call[3], call[4], call[5], call[6]);
    }

    private static void RejectOtherOptions(DictObject options, string type)
    {
        if (options.Count > 0)
            throw ProgramErrors.Type(
                $"{type}.__init__() got an unexpected keyword argument '{options.KeyAt(0).String}'"
            );
    }

    private static string FindEncoding(ReadOnlySpan<byte> bytes) =>
        bytes switch
        {
            [0xEF, 0xBB, 0xBF, ..] => "utf-8-sig",
            [0xFF, 0xFE, 0, 0, ..] or [0, 0, 0xFE, 0xFF, ..] => "utf-32",
            [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] => "utf-16",
            [0, 0, _, _, ..] => "utf-32-be",
            [0, _, ..] => "utf-16-be",
            [_, 0, 0, 0, ..] => "utf-32-le",
            [_, 0, ..] => "utf-16-le",
            _ => "utf-8",
        };

    private static Value Read(ref NativeCall call) => Read(ref call, call.Object<JsonReader>(0));

    private static Value Read(ref NativeCall call, JsonReader reader)
    {
        if (!reader.Step(call.Heap, out _))
            return call.Call(ContinueReading, reader);
        return reader.Failure is { } failure ? call.Raise(failure) : reader.Value;
    }

    /// <summary>Reads one value starting at an index, and returns where it ends.</summary>
    private static Value ReadAt(ref NativeCall call)
    {
        string text = call.String(0);
        int start = call.Heap.CodePoints.OffsetOf(
            text,
            (int)Math.Clamp(call.Integer(1), 0, call.Heap.CodePoints.Length(text))
        );
        var reader = new JsonReader(text, start, JsonHooks.None, call.Truth(2), isWhole: false);
        while (!reader.Step(call.Heap, out _))
            call.Work(1);
        if (reader.Failure is { } failure)
            return call.Raise(failure);
        return new TupleObject(reader.Value, call.Heap.CodePoints.IndexOf(text, reader.Position));
    }

    private static Value RunReader(ref NativeCall call)
    {
        var reader = call.Object<JsonReader>(0);
        if (!reader.Step(call.Heap, out JsonHooks hook))
            return call.Call(RunningReader, reader);
        return reader.Failure is { } failure ? call.Raise(failure) : (int)hook;
    }

    private static Value Dump(ref NativeCall call)
    {
        if (!call[5].IsNone)
            return DumpByClass(ref call);
        RejectOtherOptions(call.Object<DictObject>(10), "JSONEncoder");
        Value separators = call[7];
        string? indent = PlainData.Unwrap(call[6]) switch
        {
            { IsNone: true } => null,
            { Ref: string text } => text,
            _ => Spaces(call.Meter, call.Integer(6)),
        };
        var style = new JsonStyle
        {
            SkipsKeys = call.Truth(1),
            AsciiOnly = call.Truth(2),
            ChecksCycles = call.Truth(3),
            AllowsNotFinite = call.Truth(4),
            Indent = indent,
            SortsKeys = call.Truth(9),
            ItemSeparator = Separator(separators, 0) ?? (indent is null ? ", " : ","),
            KeySeparator = Separator(separators, 1) ?? ": ",
        };
        var writer = new JsonWriter(call.Heap, call[0], style);
        call.Meter.Take(writer.Bytes);
        return call[8].IsNone ? Write(ref call, writer) : call.Defer("json_dump_with_default", writer, call[8]);
    }

    [Bounded("The count is clamped.")]
    private static string Spaces(Meter meter, long count) =>
        meter.NewString(Math.Clamp(count, 0, 1000), ' ', static (text, space) => text.Fill(space));

    private static Value DumpByClass(ref NativeCall call)
    {
        DictObject options = call.Object<DictObject>(10);
        // The options are the parameters between the object and the other keywords.
        for (int index = 1; index < call.Count - 1; index++)
            if (call.Function!.Parameters.Names[index] is not "cls" and var name)
                options.Set(call.Heap, name, call[index]);
        return call.Defer("json_dump_by_class", call[0], call[5], options);
    }

    private static string? Separator(Value separators, int index) =>
        separators.Ref switch
        {
            TupleObject { Count: 2 } pair => StringOf(pair[index]),
            ListObject { Count: 2 } pair => StringOf(pair[index]),
            string { Length: 2 } pair => CodePoints.Of(pair[index]),
            _ => separators.IsNone ? null : throw ProgramErrors.Value("separators must be a pair of strings"),
        };

    private static string StringOf(Value separator) =>
        PlainData.Unwrap(separator).String
        ?? throw ProgramErrors.Type($"separators must be str, not {separator.TypeName}");

    private static Value Write(ref NativeCall call) => Write(ref call, call.Object<JsonWriter>(0));

    private static Value Write(ref NativeCall call, JsonWriter writer)
    {
        if (!writer.Step(call.Machine, out bool asks))
            return call.Call(ContinueWriting, writer);
        if (asks && writer.Value.Ref is DictObject or ListObject or TupleObject)
            return call.Defer("json_dump_rest", writer);
        return !asks
            ? writer.Finish()
            : call.TypeError($"Object of type {Classes.Of(writer.Value).Name} is not JSON serializable");
    }

    private static Value RunWriter(ref NativeCall call) =>
        call.Object<JsonWriter>(0).Step(call.Machine, out bool asks) ? asks : call.Call(RunningWriter, call[0]);
}
