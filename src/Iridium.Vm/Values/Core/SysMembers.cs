using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>The <c>_sys</c> module: VM support for the library's <c>sys</c> and <c>traceback</c>.</summary>
internal static class SysMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "write", "text, /", static (ref call) => Write(ref call, isError: false) },
            { "write_error", "text, /", static (ref call) => Write(ref call, isError: true) },
            { "log", "level, logger, message, /", Log },
            {
                "read_line",
                "with_end=False",
                static (ref call) => call.RequestFromHost(HostRequestKind.Line, (int)call.Integer(0))
            },
            // Argument 0 is the program's name. Returns None past the last argument.
            {
                "argument",
                "index, /",
                static (ref call) => call.RequestFromHost(HostRequestKind.Argument, (int)call.Integer(0))
            },
            {
                "exception",
                "",
                static (ref call) => call.Machine.Exceptions.Handled is { } exception ? exception : Value.None
            },
            {
                "trace",
                "exception, /",
                static (ref call) => Lines(ref call, call.Machine.Introspection.TraceOf(ChargeForTraceback(ref call)))
            },
            { "stack", "", Stack },
            {
                "module",
                "name, /",
                static (ref call) => call.Machine.Modules.Find(call.Name(0)) is { } module ? module : Value.None
            },
            { "modules", "", Modules },
            { "can_import", "name, even_internal=False, /", ImportMembers.CanImport },
            {
                "note_on_module",
                "name, /",
                static (ref call) => call.Machine.Library.NoteOnModule(call.Machine.Program.Files, call.Name(0)) ?? ""
            },
            { "is_package", "name, /", ImportMembers.IsPackage },
            {
                "is_library",
                "name, /",
                static (ref call) => call.Machine.Modules.KindOf(call.Name(0)).HasFlag(ModuleKind.Library)
            },
            { "begin_import", "name, again, /", ImportMembers.Begin },
            { "cancel_import", "name, /", ImportMembers.Cancel },
            { "variables", "module, /", Variables },
            { "calls", "source=None, /", Calls },
            { "globals_at", "index, /", static (ref call) => NamespaceAt(ref call, isLocal: false) },
            { "locals_at", "index, /", static (ref call) => NamespaceAt(ref call, isLocal: true) },
            { "special", "value, name, /", Special },
            {
                "copy_iterator",
                "value, /",
                static (ref call) => call[0].Ref is IteratorObject iterator ? iterator.Copy() : Value.None
            },
            { "suggestion", "name, owner, /", Suggest },
            { "arithmetic_context", "replacement=, /", ArithmeticContext },
            { "caller", "", static (ref call) => call.Machine.Introspection.CallerModule },
            { "recursion_limit", "", static (ref call) => (long)call.Machine.Stack.RecursionLimit },
            { "set_recursion_limit", "limit, /", SetRecursionLimit },
        };

    /// <summary>
    /// Returns the decimal context or None, and replaces it if there is an argument. Each task has its own.
    /// </summary>
    private static Value ArithmeticContext(ref NativeCall call)
    {
        HeapObject? current = call.Heap.ArithmeticContext;
        if (call.Has(0))
            call.Heap.ArithmeticContext = call[0].Ref as LibraryObject;
        return current ?? Value.None;
    }

    /// <summary>
    /// Finds a special method. The machine's own prelude functions are in no snapshot, so the program gets a copy of
    /// one.
    /// </summary>
    private static Value Special(ref NativeCall call)
    {
        Value member = call.Machine.Members.FindMember(call[0], call.Name(1));
        if (member.Ref is not BoundMethod { Function.Ref: FunctionObject function } method)
            return member.IsBound ? member : Value.None;
        return new BoundMethod(call.Meter.TakeObject(new FunctionObject(function.Body, function.Cells)), method.Self);
    }

    /// <summary>Returns a dict of the imported modules, by the names that they were imported as.</summary>
    private static Value Modules(ref NativeCall call)
    {
        call.Meter.Loop(call.Machine.Program.Modules.Length);
        var modules = new DictObject(call.Heap);
        foreach (ModuleObject module in call.Machine.Modules.Imported)
            modules.Set(call.Heap, module.Name, module);
        return modules;
    }

    private static Value Stack(ref NativeCall call)
    {
        call.Work(call.Machine.Stack.Depth);
        return Lines(ref call, call.Machine.Introspection.TraceCalls());
    }

    private static Value Write(ref NativeCall call, bool isError)
    {
        call.Meter.Scan<char>(call.String(0).Length);
        call.Machine.Print(call.String(0), isError);
        return Value.None;
    }

    [Bounded("It copies at most MaxLoggerLength and MaxMessageLength characters.")]
    private static Value Log(ref NativeCall call)
    {
        // These bound what one record of an untrusted program adds to the host's log.
        const int MaxLoggerLength = 200,
            MaxMessageLength = 8192;
        (string logger, string message) = (call.String(1), call.String(2));
        logger = logger[..Math.Min(logger.Length, MaxLoggerLength)];
        message = message[..Math.Min(message.Length, MaxMessageLength)];
        call.Work(16 + logger.Length + message.Length);
        call.Machine.Log(new VmEffect.Log((int)Math.Clamp(call.Integer(0), 0, 100), logger, message));
        return Value.None;
    }

    /// <summary>
    /// Returns (file, line, function, source line or "", start column, end column) for each frame, outermost first.
    /// </summary>
    private static ListObject Lines(ref NativeCall call, IEnumerable<TraceLine> trace)
    {
        var lines = new ListObject(call.Meter);
        foreach (TraceLine line in trace)
        {
            call.Work(4 + line.Function.Length / 32);
            call.Meter.Take(TupleObject.BytesFor(6) + ValueMachine.StringBytes(line.Function.Length));
            CodePosition position = line.Position;
            long end = position.EndLine == position.Line ? position.EndColumn - 1 : line.Source.Length;
            lines.Add(
                call.Heap,
                new TupleObject(
                    line.File,
                    (long)position.Line,
                    line.Function[(line.Function.LastIndexOf('.') + 1)..],
                    call.Meter.CopyString(line.Source),
                    position.Column - 1L,
                    end
                )
            );
        }
        return lines;
    }

    private static ExceptionObject ChargeForTraceback(ref NativeCall call)
    {
        ExceptionObject exception = call[0].Ref is TracebackObject traceback
            ? traceback.Exception
            : call.Object<ExceptionObject>(0);
        call.Meter.Loop(exception.Traceback.Count);
        return exception;
    }

    private static Value Variables(ref NativeCall call)
    {
        DictObject variables = call.Machine.Modules.GlobalsOf(call.Object<ModuleObject>(0));
        call.Work(variables.Count);
        return variables;
    }

    /// <summary>Returns (code, line, source line) for each frame of user code, innermost first.</summary>
    private static Value Calls(ref NativeCall call)
    {
        if (call[0].Ref is not (TracebackObject or GeneratorObject))
            call.Meter.Loop(call.Machine.Stack.Depth);
        var calls = new ListObject(call.Meter);
        foreach ((int function, int instruction) in call.Machine.Introspection.CallsOf(call[0]))
        {
            call.Work(4);
            FunctionBody body = call.Machine.Program.Functions[function];
            ModuleCode module = call.Machine.Program.SourceOf(body.Code);
            if (module.IsLibrary)
                continue;
            int line = body.PositionOf(instruction).Line;
            call.Meter.Take(TupleObject.BytesFor(3) + ValueMachine.IteratorBytes);
            calls.Add(
                call.Heap,
                new TupleObject(new CodeObject(body), line, call.Meter.CopyString(module.LineOf(line)))
            );
        }
        return calls;
    }

    /// <summary>
    /// Returns a namespace of an active frame of user code, by its index among the <see cref="Calls"/>.
    /// </summary>
    private static Value NamespaceAt(ref NativeCall call, bool isLocal)
    {
        ValueMachine machine = call.Machine;
        long left = call.Integer(0);
        call.Meter.Loop(machine.Stack.Depth);
        for (int depth = machine.Stack.Depth; depth > 0; depth--)
        {
            if (machine.Program.SourceOf(machine.FrameAt(depth).Body.Code).IsLibrary)
                continue;
            if (left == 0)
                return isLocal ? Namespaces.LocalsOf(machine, depth) : machine.Introspection.NamespaceOf(depth);
            left--;
        }
        return Value.None;
    }

    private static Value Suggest(ref NativeCall call)
    {
        ListObject names = call.Machine.Introspection.ListNames(call[1]);
        call.Work(Suggestion.WorkFor(call.String(0), names.Count));
        return Suggestion.For(call.String(0), names.Array.Take(names.Count).Select(name => name.String!)) is { } near
            ? near
            : Value.None;
    }

    private static Value SetRecursionLimit(ref NativeCall call)
    {
        long limit = call.Integer(0);
        if (limit < 1)
            return call.ValueError("recursion limit must be greater or equal than 1");
        call.Work(call.Machine.Stack.Depth / 4);
        Recursion.SetLimit(call.Machine, (int)Math.Min(limit, CallStack.MaxRecursion));
        return Value.None;
    }
}
