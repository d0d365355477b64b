namespace Iridium.Vm.Values;

/// <summary>Built-in functions that need access to the machine. A library includes them in its built-ins.</summary>
internal static class CoreFunctions
{
    public static MemberTable Table { get; } =
        new()
        {
            { "aiter", "iterable, /", static (ref call) => call.Defer("async_iter", call[0]) },
            {
                "anext",
                "iterator, default=, /",
                static (ref call) =>
                    call.Has(1) ? call.Defer("async_next_or", call[0], call[1]) : call.Defer("async_next", call[0])
            },
            { "getattr", "object, name, default=, /", GetAttribute },
            {
                "setattr",
                "object, name, value, /",
                static (ref call) => call.Machine.Attributes.SetAttribute(call[0], NameAt(ref call), call[2])
            },
            {
                "delattr",
                "object, name, /",
                static (ref call) => call.Machine.Attributes.DeleteAttribute(call[0], NameAt(ref call))
            },
            { "hasattr", "object, name, /", HasAttribute },
            { "isinstance", "object, class_or_tuple, /", static (ref call) => IsInstance(ref call, call[1]) },
            { "issubclass", "cls, class_or_tuple, /", IsSubclass },
            { "callable", "object, /", static (ref call) => call.Machine.Introspection.IsCallable(call[0]) },
            { "iter", "object, sentinel=, /", Iterate },
            { "next", "iterator, default=, /", Next },
            { "hash", "object, /", Hash },
            { "id", "object, /", static (ref call) => call.Machine.Introspection.IdentityOf(call[0]) },
            { "vars", "object=, /", Variables },
            { "dir", "object=, /", Names },
            { "exit", "code=None", Exit },
            { "quit", "code=None", Exit },
            { "globals", "", Globals },
            { "locals", "", Locals },
        };

    private static Value Exit(ref NativeCall call) =>
        call.Raise(new ExceptionObject(Classes.Of(ErrorKind.SystemExit), call[0]));

    internal static string NameAt(ref NativeCall call)
    {
        string name = PlainData.Unwrap(call[1]).String
            ?? throw ProgramErrors.Type($"attribute name must be string, not '{call[1].TypeName}'");
        call.Work(name.Length / 16);
        return name;
    }

    private static Value GetAttribute(ref NativeCall call)
    {
        string name = NameAt(ref call);
        if (!call.Has(2))
            return call.Machine.Attributes.GetAttribute(call[0], name);
        Value found = call.Machine.Attributes.FindAttribute(call[0], name);
        // An AttributeError raised by user code also counts as missing.
        if (call.Machine.Outcome == NativeOutcome.Deferred)
            return call.Machine.TryDeferred("attribute_or", call[2]);
        return found.IsBound || !call.Machine.Continuation.IsMissing() ? found : call[2];
    }

    private static Value HasAttribute(ref NativeCall call)
    {
        Value found = call.Machine.Attributes.FindAttribute(call[0], NameAt(ref call));
        if (call.Machine.Outcome == NativeOutcome.Deferred)
            return call.Machine.TryDeferred("attribute_exists");
        return found.IsBound ? true
            : call.Machine.Continuation.IsMissing() ? false
            : default(Value);
    }

    private static Value IsInstance(ref NativeCall call, Value wanted, int depth = 0)
    {
        // Leave deeply nested tuples to the prelude, whose call depth is limited.
        call.Work(depth / 4);
        if (depth > 20)
            return call.Defer("is_instance_of_any", call[0], new TupleObject(wanted));
        if ((wanted.Ref as TupleObject ?? (wanted.Object as LibraryObject)?.Alternatives) is { } several)
        {
            foreach (Value one in several.Items)
            {
                call.Work(1);
                Value reply = IsInstance(ref call, one, depth + 1);
                if (!reply.IsBound)
                    return call.Defer("is_instance_of_any", call[0], several);
                if (reply.Bits != 0)
                    return true;
            }
            return false;
        }
        if (wanted.Ref is ClassObject type && (type.Class == Classes.Type || Classes.Of(call[0]) == type))
            // A user's __getattribute__ must not observe lookups that CPython performs in C.
            return
                Classes.Of(call[0]).OverridesClass
                && call.Machine.Prelude.Has("is_or_feigns")
                && (
                    call.Machine.IsInUserCode
                    || call.Machine.Members.FindUserMember(Classes.Of(call[0]), "__class__").IsBound
                )
                ? call.Defer("is_or_feigns", call[0], type)
                : call.Machine.Introspection.TypeOf(call[0]).IsSubclassOf(type);
        if (
            wanted.Ref is ClassObject special
            && InstanceChecks.TryDecide(call.Machine, call[0], special) is { } isInstance
        )
            return isInstance;
        return call.Machine.Members.FindMember(wanted, "__instancecheck__") is { IsBound: true } check
            ? call.Defer("truth_of_call", check, wanted, call[0])
            : call.TypeError("isinstance() arg 2 must be a type, a tuple of types, or a union");
    }

    private static Value IsSubclass(ref NativeCall call)
    {
        var type = call[0].Ref as ClassObject;
        if (type is null && call[1].Ref is not InstanceObject)
            return call.TypeError("issubclass() arg 1 must be a class");
        if (call[1].Ref is TupleObject)
            return call.Defer("is_subclass_of_any", call[0], call[1]);
        if (call[1].Ref is ClassObject { Class: var meta } wanted && meta == Classes.Type)
            return type!.IsSubclassOf(wanted);
        return call.Machine.Members.FindMember(call[1], "__subclasscheck__") is { IsBound: true } check
            ? call.Defer("truth_of_call", check, call[1], call[0])
            : call.TypeError("issubclass() arg 2 must be a class, a tuple of classes, or a union");
    }

    private static Value Iterate(ref NativeCall call)
    {
        if (call.Has(1) && !call.Machine.Introspection.IsCallable(call[0]))
            return call.TypeError("iter(v, w): v must be callable");
        if (call.Has(1))
            return call.Defer("iterate_calls", call[0], call[1]);
        Value iterator = Iteration.TryIterate(call.Machine, call[0]);
        if (call[0].Ref is string text && iterator.Ref is IteratorObject letters)
        {
            // Only an explicit iter() call can observe the iterator's type, so loops do not pay for this.
            call.Work(text.Length / 128);
            if (System.Text.Ascii.IsValid(text))
                letters.Shape = IteratorObject.Types[^1].EmptyShape;
        }
        if (iterator.IsBound)
            return iterator;
        Iteration.CallIterMethod(call.Machine, call[0]);
        return call.Machine.Outcome == NativeOutcome.Deferred
            ? call.Machine.TryDeferred("iterator_by_method")
            : default;
    }

    private static Value Next(ref NativeCall call)
    {
        if (call[0].Ref is GeneratorObject { IsCoroutine: true } or GeneratorObject { IsAsynchronous: true })
            return call.TypeError($"'{Classes.Of(call[0]).Name}' object is not an iterator");
        if (call[0].Ref is GeneratorObject { Identity: GeneratorObject.Anonymous })
            return call.Defer("next_and_close", call[0]);
        if (call[0].Ref is GeneratorObject generator)
            return call.Has(1)
                ? call.Defer("next_or", call[0], call[1])
                : call.Machine.Continuation.ResumeWith(generator, Value.None);
        if (Iteration.TryNext(call.Machine, call[0], out Value item))
            return item;
        if (call.Machine.Outcome == NativeOutcome.Nothing)
            return call.Has(1) ? call[1] : call.Raise(new ExceptionObject(Classes.Of(ErrorKind.StopIteration)));
        return call.Has(1) && call.Machine.Outcome == NativeOutcome.Deferred
            ? call.Machine.TryDeferred("item_or", call[1])
            : default;
    }

    private static Value Hash(ref NativeCall call)
    {
        if (PlainData.TryHash(call.Heap, call[0], call.Heap.Seed, out long hash))
            return hash;
        if (call[0].Object is { Class.Hashing: Hashing.Unhashable } item)
            return call.TypeError(PlainData.DescribeUnhashable(item));
        if (call[0].Object is not { Class.Hashing: Hashing.UserDefined or Hashing.ByName })
            return call.Defer("hash_items", call[0]);
        return call.Defer("hash_by_program", call.Machine.Members.FindMember(call[0], "__hash__"), call[0]);
    }

    private static Value Globals(ref NativeCall call) =>
        AsMapping(ref call, call.Machine.Introspection.NamespaceOf(call.Machine.Stack.Depth));

    public static Value AsMapping(ref NativeCall call, Value space) =>
        space.Ref is ModuleObject ? call.Machine.Attributes.GetAttribute(space, "__dict__") : space;

    private static Value Locals(ref NativeCall call) =>
        call.Machine.Introspection.TopLevelNamespaceOf(call.Machine.Stack.Depth) is { IsBound: true } space
            ? AsMapping(ref call, space)
            : CallerVariables(call.Machine);

    /// <summary>
    /// A program can pass <c>locals</c> to the library as a callback. The library's variables hold objects that the VM
    /// trusts.
    /// </summary>
    private static DictObject CallerVariables(ValueMachine machine) =>
        machine.Function.Code is var code
        && machine.Program.Modules[code.Module].IsLibrary
        && (code.Kind & FunctionKind.ClassBody) == 0
            ? new DictObject(machine.Heap)
            : machine.Introspection.LocalsOf(machine.Stack.Depth);

    private static Value Variables(ref NativeCall call)
    {
        if (!call.Has(0))
            return Locals(ref call);
        Value found = call.Machine.Attributes.FindAttribute(call[0], "__dict__");
        return found.IsBound || call.Machine.Outcome != NativeOutcome.Nothing
            ? found
            : call.TypeError("vars() argument must have __dict__ attribute");
    }

    private static Value Names(ref NativeCall call)
    {
        if (!call.Has(0))
            return call.Defer("sorted_keys", CallerVariables(call.Machine));
        Value own = call.Machine.Members.FindMember(call[0], "__dir__");
        return own.Ref is FunctionObject or BoundMethod
            ? call.Defer("names_by_method", own, call[0])
            : call.Machine.Introspection.ListNames(call[0]);
    }
}
