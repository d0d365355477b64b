using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Built-in functions that format or print values, and <c>input</c>.</summary>
internal static class OutputFunctions
{
    public static MemberTable Table { get; } =
        new()
        {
            { "repr", "obj, /", (ref call) => Repr(ref call, isOwn: false) },
            { "ascii", "obj, /", Ascii },
            { "format", "value, format_spec='', /", Format },
            { "print", "*args, sep=None, end=None, file=None, flush=False", Print },
            { "input", "prompt='', /", Input },
            { "_read_line", "", (ref call) => call.RequestFromHost(HostRequestKind.Line) },
            { "_to_ascii", "text, /", (ref call) => Literals.ToAscii(call.Heap, call.String(0)) },
            { "_make_instance", "cls, value, /", Payloads.Wrap },
            { "_parts", "value, /", Parts },
        };

    /// <summary>The default formatting of objects.</summary>
    public static MemberTable ObjectMembers { get; } =
        new()
        {
            { "__repr__", "self, /", (ref call) => Repr(ref call, isOwn: true) },
            { "__str__", "self, /", (ref call) => Text(ref call, call[0], isOwn: true) },
            {
                "__format__",
                "self, format_spec, /",
                (ref call) => Format(ref call, call[0], call.String(1), isOwn: true)
            },
        };

    private static Value Repr(ref NativeCall call, bool isOwn)
    {
        var buffer = new TextBuffer(call.Heap);
        if (Representation.TryAppend(ref buffer, call.Machine, call[0], isOwn))
            return buffer.Finish();
        buffer.Release();
        return DeferRepr(ref call, call[0], isOwn);
    }

    /// <summary>Defers to the prelude for values that only user code can format.</summary>
    private static Value DeferRepr(ref NativeCall call, Value value, bool isOwn = false)
    {
        if (call.Machine.Outcome != NativeOutcome.Nothing)
            return default;
        if (!isOwn && Representation.HasUserFormatting(call.Machine, value))
            return CallFormatter(ref call, value, "__repr__", "repr_by_method");
        // Either a part of the value needs user code, or its own native method does.
        return NativeFormatter(ref call, value, "__repr__") is { } native
            ? call.Call(native, value)
            : call.Defer("repr_by_parts", value);
    }

    private static NativeFunction? NativeFormatter(ref NativeCall call, Value value, string method) =>
        value.Ref is LibraryObject item
        && !CompoundText.IsCompound(item)
        && call.Machine.Members.FindMember(value, method).Ref is NativeFunction { Owner: not "object" } native
            ? native
            : null;

    /// <summary>A plain function needs no binding, which takes longer than most of these methods.</summary>
    private static Value CallFormatter(ref NativeCall call, Value value, string method, string prelude) =>
        call.Machine.Members.FindMember(value, method) is { Ref: FunctionObject } function
            ? call.Defer("text_by_function", function, value, method)
            : call.Defer(prelude, value);

    /// <summary>Implements <c>str</c>, deferring to user code if necessary.</summary>
    /// <param name="isOwn">Whether to bypass a user-defined <c>__str__</c> of the value itself.</param>
    public static Value Text(ref NativeCall call, Value value, bool isOwn = false)
    {
        if (value.Ref is string)
            return value;
        var buffer = new TextBuffer(call.Heap);
        if (Representation.TryAppendText(ref buffer, call.Machine, value, isOwn))
            return buffer.Finish();
        buffer.Release();
        return DeferStr(ref call, value, isOwn);
    }

    private static Value DeferStr(ref NativeCall call, Value value, bool isOwn = false)
    {
        if (call.Machine.Outcome != NativeOutcome.Nothing)
            return default;
        if (NativeFormatter(ref call, value, "__str__") is { } native)
            return call.Call(native, value);
        if (!isOwn && Representation.HasUserFormatting(call.Machine, value, "__str__"))
            return CallFormatter(ref call, value, "__str__", "str_by_method");
        if (value.Ref is not ExceptionObject { Arguments.Count: > 0 } exception)
            return DeferRepr(ref call, value.Ref is MappingProxy proxy ? proxy.Dict : value);
        if (exception.Arguments.Count > 1)
            return call.Defer("repr_by_parts", exception.Arguments);
        bool isKey = exception.Class.IsSubclassOf(Classes.Of(ErrorKind.KeyError));
        return call.Call(isKey ? Table.Members["repr"] : Classes.Str, exception.Arguments[0]);
    }

    private static Value Ascii(ref NativeCall call)
    {
        var buffer = new TextBuffer(call.Heap);
        if (Representation.TryAppend(ref buffer, call.Machine, call[0]))
            return Literals.ToAscii(call.Heap, buffer.Finish());
        buffer.Release();
        return call.DeferIfNeeded("ascii_by_program", call[0]);
    }

    private static Value Format(ref NativeCall call)
    {
        if (PlainData.Unwrap(call[1]).Ref is not string specification)
            return call.TypeError($"format() argument 2 must be str, not {call[1].TypeName}");
        return Format(ref call, call[0], specification);
    }

    /// <summary>Implements <c>format</c>, deferring to user code if necessary.</summary>
    private static Value Format(ref NativeCall call, Value value, string specification, bool isOwn = false)
    {
        if (value.Ref is string && specification.Length == 0)
            return value;
        var buffer = new TextBuffer(call.Heap);
        if (ValueFormat.TryAppend(ref buffer, call.Machine, value, specification, isOwn))
            return buffer.Finish();
        buffer.Release();
        bool mayCallMethod = call.Machine.Outcome == NativeOutcome.Nothing && !isOwn;
        if (mayCallMethod && Representation.HasUserFormatting(call.Machine, value, "__format__"))
            return call.Defer("format_by_method", value, specification);
        return DeferStr(ref call, value);
    }

    private static Value Print(ref NativeCall call)
    {
        if (
            StringOption(ref call, 1, "sep", " ") is not { } separator
            || StringOption(ref call, 2, "end", "\n") is not { } end
        )
            return default;
        Value file = call[3].IsNone ? RedirectedOutput(call.Machine) : call[3];
        Value write = file.IsBound ? FindPlainWrite(ref call, file) : default;
        if (file.IsBound && !write.IsBound)
            return call.Defer("print_to", file, call[0], separator, end, call[4]);
        var buffer = new TextBuffer(call.Heap);
        ReadOnlySpan<Value> values = ((TupleObject)call[0].Ref!).Items;
        call.Meter.WorkInBulk(values.Length);
        for (int index = 0; index < values.Length; index++)
        {
            if (index > 0)
                buffer.Append(separator);
            if (Representation.TryAppendText(ref buffer, call.Machine, values[index]))
                continue;
            buffer.Release();
            if (call.Machine.Outcome != NativeOutcome.Nothing)
                return default;
            return file.IsBound
                ? call.Defer("print_to", file, call[0], separator, end, call[4])
                : call.Defer("print_by_program", call[0], separator, end);
        }
        buffer.Append(end);
        if (file.IsBound)
            return call.Defer("print_line_to", write, file, buffer.Finish());
        call.Print(buffer.Finish());
        return Value.None;
    }

    /// <summary>
    /// Returns the <c>write</c> method of a plain <c>StringIO</c>, for which one call has the same effect as one for
    /// each part of the line. Otherwise returns an unbound value.
    /// </summary>
    private static Value FindPlainWrite(ref NativeCall call, Value file)
    {
        bool mayJoin =
            call[4] is { IsBoolean: true, Bits: 0 }
            && file.Ref is InstanceObject stream
            && stream.GetAttribute("_translates") is { IsBoolean: true, Bits: 0 }
            && !stream.GetAttribute("write").IsBound;
        Value write = mayJoin ? call.Machine.Members.FindMember(file, "write") : default;
        return call.Machine.IsLibraryFunction(write, "StringIO.write") ? write : default;
    }

    /// <returns>Null if the argument is not a string, after raising a TypeError.</returns>
    private static string? StringOption(ref NativeCall call, int index, string name, string none)
    {
        if (call[index].IsNone)
            return none;
        if (PlainData.Unwrap(call[index]).Ref is string text)
            return text;
        call.TypeError($"{name} must be None or a string, not {call[index].TypeName}");
        return null;
    }

    /// <summary>
    /// Returns the replacement for <c>sys.stdout</c>, or an unbound value if the program has not set one.
    /// </summary>
    private static Value RedirectedOutput(ValueMachine machine)
    {
        if (machine.Modules.Find("sys") is not { } sys)
            return default;
        Value now = machine.Modules.GetVariable(sys, "stdout");
        return ReferenceEquals(now.Ref, machine.Modules.GetVariable(sys, "__stdout__").Ref) ? default : now;
    }

    private static Value Input(ref NativeCall call)
    {
        Value prompt = call[0];
        if (Representation.HasUserFormatting(call.Machine, prompt, "__str__"))
            return call.Defer("input_by_program", prompt);
        Value text = Text(ref call, prompt);
        if (!text.IsBound)
            return default;
        if (RedirectedOutput(call.Machine).IsBound)
            return call.Defer("prompt_and_read", text);
        call.Meter.Scan<char>(text.String!.Length);
        if (text.String!.Length > 0)
            call.Print(text.String!);
        return call.Defer("read_line");
    }

    /// <summary>
    /// For the prelude: returns a list with strings at even indexes and the values to format at odd ones. If an outer
    /// call is already formatting the object, the list holds only its recursion placeholder.
    /// </summary>
    private static Value Parts(ref NativeCall call)
    {
        if (call[0].Object is not { } container || !CompoundText.IsCompound(container))
            return call.TypeError("expected a container");
        var parts = new ListObject(call.Meter);
        if (call.Machine.Introspection.IsInProgress("repr_by_parts", container))
        {
            parts.Add(call.Heap, CompoundText.RecursiveRepr(container));
            return parts;
        }
        var buffer = new TextBuffer(call.Heap);
        var text = new CompoundText(ref buffer, container);
        while (text.MoveNext(ref buffer, out Value value))
        {
            call.Work(1);
            parts.Add(call.Heap, call.Meter.CopyString(buffer.Written));
            parts.Add(call.Heap, value);
            buffer.Truncate(0);
        }
        parts.Add(call.Heap, buffer.Finish());
        return parts;
    }
}
