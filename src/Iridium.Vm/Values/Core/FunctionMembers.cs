namespace Iridium.Vm.Values;

/// <summary>The attributes of functions and methods.</summary>
internal static class FunctionMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            {
                "__name__",
                static (ref call) => Self(ref call).Name,
                static (ref call) => Done(Self(ref call).Name = call.String(1))
            },
            {
                "__qualname__",
                static (ref call) => Self(ref call).QualifiedName,
                static (ref call) => Done(Self(ref call).QualifiedName = call.String(1))
            },
            { "__module__", ModuleOf, static (ref call) => Keep(ref call, "__module__") },
            { "__doc__", Documentation, static (ref call) => Keep(ref call, "__doc__") },
            {
                "__defaults__",
                static (ref call) => Self(ref call).Defaults is { Count: > 0 } defaults ? defaults : Value.None,
                static (ref call) =>
                {
                    if (!call[1].IsNone && call[1].Ref is not TupleObject)
                        return call.TypeError("__defaults__ must be set to a tuple object");
                    Self(ref call).Defaults = call[1].Ref as TupleObject ?? TupleObject.Empty;
                    return Value.None;
                }
            },
            {
                "__kwdefaults__",
                static (ref call) => Self(ref call).KeywordDefaults is { } defaults ? defaults : Value.None,
                static (ref call) =>
                {
                    Self(ref call).KeywordDefaults = call[1].Ref as DictObject;
                    return Value.None;
                }
            },
            { "__closure__", Closure },
            { "__globals__", Globals },
            { "__code__", static (ref call) => new CodeObject(Self(ref call).Body), SetCode },
            { "__new__", "cls, code, globals, name=None, argdefs=None, closure=None, kwdefaults=None", New },
            { "__annotations__", Annotations, SetAnnotate },
            {
                "__annotate__",
                static (ref call) => Self(ref call).Annotate is { IsBound: true } annotate ? annotate : Value.None,
                SetAnnotate
            },
            {
                "__type_params__",
                static (ref call) =>
                    Self(ref call).Details?.Get("__type_params__") is { IsBound: true } set ? set : TupleObject.Empty,
                static (ref call) =>
                    call[1].Ref is TupleObject
                        ? Keep(ref call, "__type_params__")
                        : call.TypeError("__type_params__ must be set to a tuple")
            },
            { "__parameters__", Parameters },
            { "__get__", "self, instance, owner=None, /", Get },
            { "__call__", "self, /, *args, **kwargs", Call },
            {
                "__repr__",
                "self, /",
                static (ref call) =>
                    call.Meter.Interpolate(
                        $"<function {Self(ref call).QualifiedName} "
                            + $"at 0x{call.Machine.Introspection.IdentityOf(call[0]):x}>"
                    )
            },
        };

    public static MemberTable CellTable { get; } =
        new()
        {
            { "__new__", "cls, contents=, /", static (ref call) => new CellObject(call[1]) },
            {
                "cell_contents",
                static (ref call) =>
                    call.Object<CellObject>(0).Content is { IsBound: true } content
                        ? content
                        : call.ValueError("Cell is empty"),
                static (ref call) => call.Object<CellObject>(0).Content = call[1]
            },
        };

    public static MemberTable MethodTable { get; } =
        new()
        {
            {
                "__new__",
                "cls, function, instance, /",
                static (ref call) =>
                    call.Machine.Introspection.IsCallable(call[1])
                        ? new BoundMethod(call[1], call[2])
                        : call.TypeError("first argument must be callable")
            },
            { "__call__", "self, /, *args, **kwargs", Call },
            { "__func__", static (ref call) => call.Object<BoundMethod>(0).Function },
            { "__self__", static (ref call) => call.Object<BoundMethod>(0).Self },
            { "__get__", "self, instance, owner=None, /", static (ref call) => call[0] },
            // A method forwards unknown attributes to its function.
            {
                "__getattr__",
                "self, name, /",
                static (ref call) =>
                    call.Machine.Attributes.GetAttribute(call.Object<BoundMethod>(0).Function, call.Name(1))
            },
            { "__repr__", "self, /", RepresentMethod },
        };

    public static MemberTable NativeTable { get; } =
        new()
        {
            { "__call__", "self, /, *args, **kwargs", Call },
            { "__name__", static (ref call) => call.Object<NativeFunction>(0).Name },
            {
                "__qualname__",
                static (ref call) =>
                    call.Object<NativeFunction>(0) is var method
                    && (method.IsMethod || Classes.ByName.ContainsKey(method.Owner))
                        ? $"{method.Owner}.{method.Name}"
                        : method.Name
            },
            {
                "__module__",
                static (ref call) =>
                    call.Object<NativeFunction>(0).Owner is var owner && call.Machine.Library.Modules.ContainsKey(owner)
                        ? owner
                        : "builtins"
            },
            {
                "__objclass__",
                static (ref call) =>
                    call.Object<NativeFunction>(0) is { IsMethod: true } method
                        ? method.Receiver ?? Classes.Object
                        : call.Machine.Attributes.RaiseNoAttribute(call[0], "__objclass__")
            },
            {
                "__get__",
                static (ref call) =>
                    call.Object<NativeFunction>(0).IsMethod
                        ? call.Defer("method_getter", call[0])
                        : call.Machine.Attributes.RaiseNoAttribute(call[0], "__get__")
            },
            { "__doc__", static (ref call) => Value.None },
            { "__repr__", "self, /", static (ref call) => call.NewString(call[0].ToString()) },
        };

    public static MemberTable StaticMethodTable { get; } = WrapperTable(bindsClass: false);

    public static MemberTable ClassMethodTable { get; } = WrapperTable(bindsClass: true);

    private static MemberTable WrapperTable(bool bindsClass) =>
        new()
        {
            {
                "__new__",
                "cls, function, /",
                (ref call) => new MethodWrapper(call[1], bindsClass, call.Object<ClassObject>(0))
            },
            { "__func__", static (ref call) => call.Object<MethodWrapper>(0).Function },
            { "__wrapped__", static (ref call) => call.Object<MethodWrapper>(0).Function },
            { "__get__", "self, instance, owner=None, /", GetWrapped },
            {
                "__getattr__",
                "self, name, /",
                static (ref call) =>
                    call.String(1)
                        is "__name__"
                            or "__qualname__"
                            or "__doc__"
                            or "__module__"
                            or "__annotations__"
                            or "__isabstractmethod__"
                        ? call.Machine.Attributes.GetAttribute(call.Object<MethodWrapper>(0).Function, call.String(1))
                        : call.Machine.Attributes.RaiseNoAttribute(call[0], call.String(1))
            },
        };

    private static FunctionObject Self(ref NativeCall call) => call.Object<FunctionObject>(0);

    private static Value Call(ref NativeCall call) =>
        call.Machine.Continuation.CallWith(call[0], call.Object<DictObject>(2), call.Object<TupleObject>(1).Items);

    private static Value Done(string set) => Value.None;

    private static Value SetAnnotate(ref NativeCall call)
    {
        Self(ref call).Annotate = call[1];
        return Value.None;
    }

    private static Value Keep(ref NativeCall call, string name)
    {
        (Self(ref call).Details ??= new DictObject(call.Heap)).Set(call.Heap, name, call[1]);
        return Value.None;
    }

    private static Value ModuleOf(ref NativeCall call)
    {
        FunctionObject function = Self(ref call);
        if (function.Details?.Get("__module__") is { IsBound: true } set)
            return set;
        return function.Code.FindsGlobalsByName
            ? call.Machine.Introspection.ModuleNameIn(function.Cells[0].Content)
            : function.Body.Program.Modules[function.Code.Module].Name;
    }

    /// <summary>The cells of the library's functions hold objects that the VM caches and trusts.</summary>
    private static Value Closure(ref NativeCall call)
    {
        FunctionObject function = Self(ref call);
        bool isHidden = call.Machine.Program.Modules[function.Code.Module] is { IsLibrary: true, Name: not "types" };
        return ClosureOf(function).Length == 0 || isHidden
            ? Value.None
            : call.Meter.TakeObject(new TupleObject([.. ClosureOf(function).Select(cell => (Value)cell)]));
    }

    /// <summary>Like their cells, the variables of the library's functions are hidden.</summary>
    private static Value Globals(ref NativeCall call)
    {
        FunctionObject function = Self(ref call);
        if (call.Machine.Program.Modules[function.Code.Module].IsLibrary)
            return new DictObject(call.Heap);
        return CoreFunctions.AsMapping(ref call, NamespaceOf(call.Machine, function));
    }

    private static Value Documentation(ref NativeCall call)
    {
        FunctionObject function = Self(ref call);
        if (function.Details?.Get("__doc__") is { IsBound: true } set)
            return set;
        return function.Code.Documentation >= 0
            ? function.Body.Program.Constants[function.Code.Documentation]
            : Value.None;
    }

    /// <summary>Computes the annotations dict on first access.</summary>
    private static Value Annotations(ref NativeCall call)
    {
        FunctionObject function = Self(ref call);
        if (function.Annotate.Ref is DictObject known)
            return known;
        if (function.Annotate.IsBound && !function.Annotate.IsNone)
            return call.Defer("function_annotations", function);
        var none = new DictObject(call.Heap);
        function.Annotate = none;
        return none;
    }

    /// <summary>
    /// Supports signature inspection. Returns (name, kind as numbered by inspect, has default, default) for each
    /// parameter.
    /// </summary>
    private static Value Parameters(ref NativeCall call)
    {
        FunctionObject function = Self(ref call);
        FunctionCode code = function.Code;
        var parameters = new ListObject(call.Meter);
        int firstDefault = code.Positional - function.Defaults.Count;
        for (int place = 0; place < code.Parameters.Length; place++)
        {
            bool isLast = place == code.Parameters.Length - 1;
            int kind =
                place < code.PositionalOnly ? 0
                : place < code.Positional ? 1
                : code.TakesRest && place == code.Positional ? 2
                : code.TakesKeywords && isLast ? 4
                : 3;
            Value @default =
                kind < 2 && place >= firstDefault ? function.Defaults[place - firstDefault]
                : kind == 3 ? function.KeywordDefaults?.Get(code.Parameters[place]) ?? default
                : default;
            parameters.Add(
                call.Heap,
                call.Meter.TakeObject(
                    new TupleObject(
                        code.Parameters[place],
                        (long)kind,
                        @default.IsBound,
                        @default.IsBound ? @default : Value.None
                    )
                )
            );
        }
        return parameters;
    }

    private static Value Get(ref NativeCall call) => call[1].IsNone ? call[0] : new BoundMethod(call[0], call[1]);

    private static Value GetWrapped(ref NativeCall call)
    {
        ClassObject type = call[2].Ref as ClassObject ?? Classes.Of(call[1]);
        return call.Machine.Attributes.BindBuiltIn(call[0], call[1].IsNone ? default : call[1], type);
    }

    private static Value RepresentMethod(ref NativeCall call)
    {
        var method = call.Object<BoundMethod>(0);
        if (method.Function.Ref is NativeFunction native)
            return call.NewString(
                $"<built-in method {native.Name} of {method.Self.TypeName} object at "
                    + $"0x{call.Machine.Introspection.IdentityOf(method.Self):x}>"
            );
        string name = method.Function.Ref is FunctionObject function ? function.QualifiedName : "?";
        return call.Defer("represent_method", name, method.Self);
    }

    private static Value New(ref NativeCall call)
    {
        FunctionBody body = call.Object<CodeObject>(1).Body;
        ReadOnlySpan<Value> closure = call[5].IsNone ? [] : call.Object<TupleObject>(5).Items;
        if (call[2].Ref is not DictObject || closure.Length > byte.MaxValue)
            return call.TypeError("function() needs a dict of globals and at most 255 cells");
        CellObject[] cells = call.Meter.NewArray<CellObject>(closure.Length);
        call.Meter.Loop(closure.Length);
        for (int index = 0; index < cells.Length; index++)
            cells[index] =
                closure[index].Ref as CellObject ?? throw ProgramErrors.Type("arg 5 (closure) expected cell");
        return new FunctionObject(body, CellsFor(call.Machine, body, call[2], cells))
        {
            Name = call[3].IsNone ? body.Code.Name : call.String(3),
            Defaults = call[4].IsNone ? TupleObject.Empty : call.Object<TupleObject>(4),
            KeywordDefaults = call[6].IsNone ? null : call.Object<DictObject>(6),
        };
    }

    private static Value SetCode(ref NativeCall call)
    {
        FunctionObject function = Self(ref call);
        if (call[1].Ref is not CodeObject { Body: var body })
            return call.TypeError("__code__ must be set to a code object");
        if (call.Machine.Program.Modules[function.Code.Module].IsLibrary)
            return call.TypeError("the code of the library's functions cannot be changed");
        CellObject[] cells = CellsFor(call.Machine, body, NamespaceOf(call.Machine, function), ClosureOf(function));
        // These come from the code until they are set, and must not change with it.
        function.Details ??= new DictObject(call.Heap);
        function.Details.Set(call.Heap, "__doc__", Documentation(ref call));
        function.Name = function.Name;
        function.QualifiedName = function.QualifiedName;
        function.Body = body;
        function.Cells = cells;
        return Value.None;
    }

    /// <summary>Returns the cells with which some code runs in a namespace.</summary>
    /// <exception cref="ProgramError">The code cannot run there, or with that closure.</exception>
    private static CellObject[] CellsFor(ValueMachine machine, FunctionBody body, Value space, CellObject[] closure)
    {
        FunctionCode code = body.Code;
        // A module's code has its variables in slots, and the VM trusts the library's code.
        bool fits = code.FindsGlobalsByName || (Namespaces.Unwrap(space).Ref as ModuleObject)?.Number == code.Module;
        if (!fits || code.Kind >= FunctionKind.ClassBody || machine.Program.Modules[code.Module].IsLibrary)
            throw ProgramErrors.Type("only the code of a function from compile() can run with other globals");
        int free = code.Captures.Length - (code.FindsGlobalsByName ? 1 : 0);
        if (closure.Length != free)
            throw ProgramErrors.Value($"{code.Name} requires closure of length {free}, not {closure.Length}");
        machine.Meter.Take(ValueMachine.IteratorBytes + 8 * code.Captures.Length);
        return code.FindsGlobalsByName ? [new CellObject(space), .. closure] : closure;
    }

    [Bounded("A function has at most 255 cells.")]
    private static CellObject[] ClosureOf(FunctionObject function) =>
        function.Code.FindsGlobalsByName ? [.. function.Cells.Skip(1)] : function.Cells;

    private static Value NamespaceOf(ValueMachine machine, FunctionObject function) =>
        function.Code.FindsGlobalsByName ? function.Cells[0].Content : machine.Modules.At(function.Code.Module);
}
