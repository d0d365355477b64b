namespace Iridium.Vm.Values;

/// <summary>The methods of generators and coroutines.</summary>
internal static class GeneratorMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "__iter__", "self, /", static (ref call) => call[0] },
            { "__next__", "self, /", static (ref call) => Resume(ref call, Value.None) },
            { "send", "self, value, /", static (ref call) => Resume(ref call, call[1]) },
            { "throw", "self, type, value=None, traceback=None, /", Throw },
            { "close", "self, /", Close },
            { "__name__", static (ref call) => call.Object<GeneratorObject>(0).Body.Code.Name },
            { "__qualname__", static (ref call) => call.Object<GeneratorObject>(0).Body.Code.QualifiedName },
            { "gi_suspended", IsSuspended },
            { "gi_code", Code },
            { "gi_yieldfrom", Awaited },
            { "gi_running", static (ref call) => call.Object<GeneratorObject>(0).IsRunning },
            { "__repr__", "self, /", Represent },
        };

    public static MemberTable CoroutineTable { get; } =
        new()
        {
            { "__await__", "self, /", static (ref call) => Step(ref call, default) },
            { "cr_code", Code },
            { "cr_suspended", IsSuspended },
            { "cr_await", Awaited },
            { "cr_running", static (ref call) => call.Object<GeneratorObject>(0).IsRunning },
            { "send", "self, value, /", static (ref call) => Resume(ref call, call[1]) },
            { "throw", "self, type, value=None, traceback=None, /", Throw },
            { "close", "self, /", Close },
            { "__name__", static (ref call) => call.Object<GeneratorObject>(0).Body.Code.Name },
            { "__qualname__", static (ref call) => call.Object<GeneratorObject>(0).Body.Code.QualifiedName },
            { "__repr__", "self, /", Represent },
        };

    public static MemberTable AsyncTable { get; } =
        new()
        {
            { "__aiter__", "self, /", static (ref call) => call[0] },
            { "__anext__", "self, /", static (ref call) => Step(ref call, Value.None) },
            { "ag_code", Code },
            { "ag_await", Awaited },
            { "ag_suspended", IsSuspended },
            {
                "ag_running",
                static (ref call) => call.Object<GeneratorObject>(0).IsRunning || !Awaited(ref call).IsNone
            },
            { "asend", "self, value, /", static (ref call) => Step(ref call, call[1]) },
            {
                "athrow",
                "self, type, value=None, traceback=None, /",
                static (ref call) => Step(ref call, Value.None, ToRaise(ref call))
            },
            { "aclose", "self, /", static (ref call) => call.Defer("close_async_generator", call[0]) },
            { "__name__", static (ref call) => call.Object<GeneratorObject>(0).Body.Code.Name },
            { "__qualname__", static (ref call) => call.Object<GeneratorObject>(0).Body.Code.QualifiedName },
            { "__repr__", "self, /", Represent },
        };

    public static MemberTable IteratorTable { get; } =
        new()
        {
            { "__iter__", "self, /", static (ref call) => call[0] },
            { "__length_hint__", "self, /", static (ref call) => call.Object<IteratorObject>(0).CountRest(call.Meter) },
            {
                "__next__",
                "self, /",
                static (ref call) =>
                    call.Object<IteratorObject>(0).TryNext(call.Meter, out Value item)
                        ? item
                        : call.Raise(new ExceptionObject(Classes.Of(ErrorKind.StopIteration)))
            },
        };

    /// <summary>The members of <see cref="NativeIterator"/> types, and of generators that act as those types.</summary>
    public static MemberTable NativeIteratorTable { get; } =
        new()
        {
            { "__iter__", "self, /", static (ref call) => call[0] },
            { "__next__", "self, /", static (ref call) => call.Call(call.Machine.BuiltIn("next"), call[0]) },
        };

    private static Value Resume(ref NativeCall call, Value sent) =>
        call.Machine.Continuation.ResumeWith(call.Object<GeneratorObject>(0), sent);

    private static Value IsSuspended(ref NativeCall call) =>
        call.Object<GeneratorObject>(0) is { HasStarted: true, IsCompleted: false, IsRunning: false };

    private static Value Code(ref NativeCall call) => new CodeObject(call.Object<GeneratorObject>(0).Body);

    private static Value Awaited(ref NativeCall call) => call.Object<GeneratorObject>(0).Awaited;

    private static Value Throw(ref NativeCall call) =>
        call[1].Ref is ClassObject { IsBuiltIn: false } type && !Classes.Of(call[2]).IsSubclassOf(type)
            ? call.Defer("throw_new", call[0], type, ArgumentsOf(call[2]))
            : call.Machine.Continuation.ResumeWith(call.Object<GeneratorObject>(0), Value.None, ToRaise(ref call));

    private static TupleObject ArgumentsOf(Value value) =>
        value.IsNone ? TupleObject.Empty : value.Ref as TupleObject ?? new TupleObject(value);

    private static Value Step(ref NativeCall call, Value sent, ExceptionObject? exception = null) =>
        new AsyncStepObject(call.Object<GeneratorObject>(0), sent, exception);

    internal static ExceptionObject ToRaise(ref NativeCall call)
    {
        if (!call[3].IsNone && call[3].Ref is not TracebackObject)
            throw ProgramErrors.Type("throw() third argument must be a traceback object");
        if (call[1].Ref is ExceptionObject && !call[2].IsNone)
            throw ProgramErrors.Type("instance exception may not have a separate value");
        Value what = call[1];
        if (what.Ref is ClassObject type && type.IsSubclassOf(Classes.Of(ErrorKind.BaseException)))
        {
            call.Meter.Take(ExceptionObject.Bytes + TupleObject.BytesFor(ArgumentsOf(call[2]).Count));
            what = Classes.Of(call[2]).IsSubclassOf(type)
                ? call[2]
                : new ExceptionObject(type, ArgumentsOf(call[2]).Items);
        }
        return what.Ref as ExceptionObject
            ?? throw ProgramErrors.Type(
                $"exceptions must be classes or instances deriving from BaseException, not {what.TypeName}"
            );
    }

    private static Value Close(ref NativeCall call)
    {
        var generator = call.Object<GeneratorObject>(0);
        if (generator.IsCompleted)
            return Value.None;
        return call.Machine.Continuation.ResumeWith(
            generator,
            default,
            new ExceptionObject(Classes.Of(ErrorKind.GeneratorExit))
        );
    }

    private static Value Represent(ref NativeCall call)
    {
        var generator = call.Object<GeneratorObject>(0);
        return call.NewString(
            $"<{generator.Noun} object {generator.Body.Code.QualifiedName} at "
                + $"0x{call.Machine.Introspection.IdentityOf(generator):x}>"
        );
    }
}
