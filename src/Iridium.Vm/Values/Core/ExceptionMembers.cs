namespace Iridium.Vm.Values;

/// <summary>The attributes of exceptions. The library formats them.</summary>
internal static class ExceptionMembers
{
    private const int NoArgument = int.MaxValue;

    /// <summary>The fields in the second argument of a SyntaxError.</summary>
    private static readonly string[] LocationFields =
    [
        "filename",
        "lineno",
        "offset",
        "text",
        "end_lineno",
        "end_offset",
    ];

    private static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, *args, **kwargs", New },
            { "__init__", "self, *args, **kwargs", Initialize },
            { "args", static (ref call) => Self(ref call).Arguments, SetArguments },
            { "__cause__", static (ref call) => OrNone(Self(ref call).Cause), SetCause },
            { "__context__", static (ref call) => OrNone(Self(ref call).Context), SetContext },
            {
                "__suppress_context__",
                static (ref call) => Self(ref call).SuppressContext,
                static (ref call) =>
                {
                    Self(ref call).SuppressContext = call.Truth(1);
                    return Value.None;
                }
            },
            {
                "__traceback__",
                static (ref call) =>
                    Self(ref call) is { Traceback.Count: > 0 } raised ? new TracebackObject(raised) : Value.None,
                SetTraceback
            },
            { "with_traceback", "self, traceback, /", SetTraceback },
            { "add_note", "self, note, /", AddNote },
        };

    private static MemberTable UnicodeErrorTable { get; } =
        Details(("encoding", 0), ("object", 1), ("start", 2), ("end", 3), ("reason", 4));

    /// <summary>The members that each type of exception adds to those of its bases.</summary>
    public static (ErrorKind Kind, MemberTable Members)[] Tables { get; } =
    [
        (ErrorKind.BaseException, Table),
        (ErrorKind.NameError, Details(("name", NoArgument))),
        (ErrorKind.AttributeError, Details(("name", NoArgument), ("obj", NoArgument))),
        (ErrorKind.ImportError, Details(("msg", 0), ("name", NoArgument), ("path", NoArgument))),
        (ErrorKind.SyntaxError, Details([("msg", 0), .. LocationFields.Select(name => (name, NoArgument))])),
        (
            ErrorKind.OSError,
            Details(("errno", 0), ("strerror", 1), ("filename", NoArgument), ("filename2", NoArgument))
        ),
        (ErrorKind.UnicodeDecodeError, UnicodeErrorTable),
        (ErrorKind.UnicodeEncodeError, UnicodeErrorTable),
        (
            ErrorKind.UnicodeTranslateError,
            Details(("encoding", NoArgument), ("object", 0), ("start", 1), ("end", 2), ("reason", 3))
        ),
        // Show the key's repr, because an empty string would be invisible.
        (ErrorKind.KeyError, new() { { "__str__", "self, /", DescribeKey } }),
        (ErrorKind.StopIteration, Details(("value", 0))),
        (ErrorKind.SystemExit, Details(("code", 0))),
    ];

    /// <summary>
    /// The <c>__new__</c> of an exception type with a native <c>__init__</c>, which the machine would call only for a
    /// user-defined subclass.
    /// </summary>
    public static Value Construct(ref NativeCall call)
    {
        ClassObject type = call.Object<ClassObject>(0);
        var error = new ExceptionObject(type) { Arguments = call.Object<TupleObject>(1) };
        if (!type.IsBuiltIn)
            return error;
        Value[] arguments = call.Meter.Concat<Value>([error], error.Arguments.Items);
        Value initializer = call.Machine.Members.FindMember(type, "__init__");
        return call.Machine.Continuation.CallWith(initializer, call.Object<DictObject>(2), arguments);
    }

    private static ExceptionObject Self(ref NativeCall call) => call.Object<ExceptionObject>(0);

    /// <summary>Defines attributes that default to one of the arguments, or to None.</summary>
    [Bounded("It builds a static table.")]
    private static MemberTable Details(params ReadOnlySpan<(string Name, int Argument)> details)
    {
        var table = new MemberTable();
        foreach ((string name, int argument) in details)
            table.Add(
                name,
                (ref call) => Detail(Self(ref call), name, argument),
                (ref call) => call.Machine.With(Self(ref call), name, call[1])
            );
        return table;
    }

    private static Value Detail(ExceptionObject exception, string name, int argument) =>
        exception.Detail(name) is { IsBound: true } set
            ? set
            : (name, exception.Arguments.Count) switch
            {
                // The arguments are errno and strerror only when there are two.
                ("errno", 1) => Value.None,
                ("msg", > 1) when exception.Class.IsSubclassOf(Classes.Of(ErrorKind.ImportError)) => Value.None,
                ("code", > 1) => exception.Arguments,
                (_, var count) => argument < count ? exception.Arguments[argument] : Value.None,
            };

    private static Value New(ref NativeCall call)
    {
        var type = call.Object<ClassObject>(0);
        ReadOnlySpan<Value> arguments = call.Object<TupleObject>(1).Items;
        if (type == Classes.Of(ErrorKind.OSError) && arguments is [{ IsInteger: true } number, _, ..])
            type = Classes.Of(KindOf(number.Bits));
        var exception = new ExceptionObject(type) { Arguments = call.Object<TupleObject>(1) };
        if (type.IsBuiltIn)
            Fill(ref call, exception);
        return exception;
    }

    /// <summary>Uses Linux error numbers.</summary>
    private static ErrorKind KindOf(long errno) =>
        errno switch
        {
            1 or 13 => ErrorKind.PermissionError,
            2 => ErrorKind.FileNotFoundError,
            3 => ErrorKind.ProcessLookupError,
            4 => ErrorKind.InterruptedError,
            10 => ErrorKind.ChildProcessError,
            11 or 114 or 115 => ErrorKind.BlockingIOError,
            17 => ErrorKind.FileExistsError,
            20 => ErrorKind.NotADirectoryError,
            21 => ErrorKind.IsADirectoryError,
            32 or 108 => ErrorKind.BrokenPipeError,
            103 => ErrorKind.ConnectionAbortedError,
            104 => ErrorKind.ConnectionResetError,
            110 => ErrorKind.TimeoutError,
            111 => ErrorKind.ConnectionRefusedError,
            _ => ErrorKind.OSError,
        };

    private static void Fill(ref NativeCall call, ExceptionObject exception)
    {
        ReadOnlySpan<Value> arguments = (exception.Arguments = call.Object<TupleObject>(1)).Items;
        ClassObject type = exception.Class;
        if (arguments is [_, _, { IsNone: false } file, ..] && type.IsSubclassOf(Classes.Of(ErrorKind.OSError)))
        {
            call.Machine.With(exception, "filename", file).Arguments = new TupleObject(arguments[0], arguments[1]);
            if (arguments.Length == 5)
                call.Machine.With(exception, "filename2", arguments[4]);
        }
        if (arguments is [_, { Ref: TupleObject place }] && type.IsSubclassOf(Classes.Of(ErrorKind.SyntaxError)))
        {
            if (place.Count is not (4 or 6))
                throw InvalidArgumentCount(place.Count < 4 ? "at least 4" : "4 or 6", place.Count);
            SetLocation(call.Machine, exception, place);
        }
        if (!arguments.IsEmpty && type.IsBuiltIn && type.Bases[0] == Classes.Of(ErrorKind.UnicodeError))
            CheckUnicodeError(type, arguments);
        if (exception.Details is not null && type.IsSubclassOf(Classes.Of(ErrorKind.ImportError)))
            exception.Details = null;
        var named = call.Object<DictObject>(2);
        for (int index = 0; index < named.End; index++)
        {
            string name = named.KeyAt(index).String!;
            if (
                name is not ("name" or "obj" or "path")
                || call.Machine.Members.FindMember(type, name).Ref is not PropertyObject
            )
                throw call.Machine.Members.FindMember(type, "name").Ref is PropertyObject
                    ? ProgramErrors.Type($"{type.Name}() got an unexpected keyword argument '{name}'")
                    : ProgramErrors.Type($"{type.Name}() takes no keyword arguments");
            call.Machine.With(exception, name, named.ItemAt(index));
        }
    }

    private static void CheckUnicodeError(ClassObject type, ReadOnlySpan<Value> arguments)
    {
        ClassObject subject = type == Classes.Of(ErrorKind.UnicodeDecodeError) ? Classes.Bytes : Classes.Str;
        ReadOnlySpan<ClassObject> wanted = [Classes.Str, subject, Classes.Int, Classes.Int, Classes.Str];
        if (type == Classes.Of(ErrorKind.UnicodeTranslateError))
            wanted = wanted[1..];
        if (arguments.Length != wanted.Length)
            throw InvalidArgumentCount($"exactly {wanted.Length}", arguments.Length);
        for (int index = 0; index < wanted.Length; index++)
        {
            ClassObject given = arguments[index].Ref is ByteArrayObject ? Classes.Bytes : Classes.Of(arguments[index]);
            if (!given.IsSubclassOf(wanted[index]))
                throw ProgramErrors.Type($"argument {index + 1} must be {wanted[index].Name}, not {given.Name}");
        }
    }

    private static ProgramError InvalidArgumentCount(string wanted, int given) =>
        new(ErrorKind.TypeError, $"function takes {wanted} arguments ({given} given)");

    private static Value SetTraceback(ref NativeCall call)
    {
        if (!call[1].IsNone && call[1].Ref is not TracebackObject)
            return call.TypeError("__traceback__ must be a traceback or None");
        List<TracebackEntry>? given = (call[1].Ref as TracebackObject)?.Exception.Traceback;
        call.Meter.Take(ExceptionObject.EntryBytes * (given?.Count ?? 0));
        call.Work((given?.Count ?? 0) / 8);
        TracebackEntry[] entries = given is null ? [] : [.. given];
        Self(ref call).Traceback.Clear();
        // Only the entries are counted, so the list must not keep the room of a longer traceback.
        Self(ref call).Traceback.Capacity = entries.Length;
        Self(ref call).Traceback.AddRange(entries);
        Self(ref call).ChargedEntries = entries.Length;
        return call[0];
    }

    private static Value OrNone(ExceptionObject? exception) => exception is null ? Value.None : exception;

    private static Value Initialize(ref NativeCall call)
    {
        Fill(ref call, Self(ref call));
        return Value.None;
    }

    private static Value SetArguments(ref NativeCall call)
    {
        Value[]? items = Iteration.TryCollect(call.Machine, call[1]);
        if (items is null)
            return call.TypeError("args must be a tuple");
        call.Meter.Take(TupleObject.BytesFor(items.Length));
        Self(ref call).Arguments = new TupleObject(items);
        return Value.None;
    }

    private static Value SetCause(ref NativeCall call)
    {
        if (!call[1].IsNone && call[1].Ref is not ExceptionObject)
            return call.TypeError("exception cause must be None or derive from BaseException");
        Self(ref call).Cause = call[1].Ref as ExceptionObject;
        Self(ref call).SuppressContext = true;
        return Value.None;
    }

    private static Value SetContext(ref NativeCall call)
    {
        if (!call[1].IsNone && call[1].Ref is not ExceptionObject)
            return call.TypeError("exception context must be None or derive from BaseException");
        Self(ref call).Context = call[1].Ref as ExceptionObject;
        return Value.None;
    }

    private static Value AddNote(ref NativeCall call)
    {
        if (call[1].String is null)
            return call.TypeError($"note must be a str, not '{call[1].TypeName}'");
        DictObject attributes = call.Machine.Attributes.AttributesOf(Self(ref call));
        if (attributes.Get("__notes__").Ref is not (null or ListObject))
            return call.TypeError("Cannot add note: __notes__ is not a list");
        if (attributes.Get("__notes__").Ref is not ListObject notes)
            attributes.Set(call.Heap, "__notes__", notes = new ListObject(call.Meter));
        notes.Add(call.Heap, call.String(1));
        return Value.None;
    }

    private static Value DescribeKey(ref NativeCall call) =>
        Self(ref call).Arguments switch
        {
            { Count: 0 } => "",
            { Count: 1 } key => call.Call(call.Machine.BuiltIn("repr"), key[0]),
            var several => call.Call(Classes.Str, several),
        };

    /// <summary>Sets the fields of a SyntaxError from its second argument.</summary>
    internal static void SetLocation(ValueMachine machine, ExceptionObject exception, TupleObject place)
    {
        for (int index = 0; index < place.Count; index++)
            machine.With(exception, LocationFields[index], place[index]);
    }
}
