using Iridium.Vm.Isa;

namespace Iridium.Vm.Values;

/// <summary>Describes objects and frames for programs, debuggers and tracebacks.</summary>
internal sealed unsafe class Introspector(ValueMachine machine)
{
    /// <summary>Whether the host is running native code on the program's values.</summary>
    public bool IsInspected;

    private Meter Meter => machine.Meter;

    private Heap Heap => machine.Heap;

    private ProgramCode Program => machine.Program;

    /// <summary>The depth of the innermost frame that is not the library's, or 0.</summary>
    public int UserDepth
    {
        get
        {
            int depth = machine.Stack.Depth;
            while (depth > 0 && Program.Modules[machine.FrameAt(depth).Body.Code.Module].IsLibrary)
            {
                Meter.Work(1);
                depth--;
            }
            return depth;
        }
    }

    /// <summary>Whether the next instruction is an unconditional jump.</summary>
    public bool IsAtJump => machine.Next->Plain == Opcode.Jump;

    /// <summary>The name of the user module that called the library.</summary>
    public string CallerModule
    {
        get
        {
            int depth = UserDepth;
            if (depth == 0)
                return Program.Modules[0].Name;
            FunctionCode code = machine.FrameAt(depth).Body.Code;
            return code.FindsGlobalsByName
                ? ModuleNameIn(NamespaceOf(depth)).String ?? "builtins"
                : Program.Modules[code.Module].Name;
        }
    }

    /// <summary>Returns the global namespace of an active frame: its module, or what <c>exec</c> was given.</summary>
    public Value NamespaceOf(int depth)
    {
        if (depth == 0)
            return machine.Modules.Main;
        FunctionBody body = machine.FrameAt(depth).Body;
        if (!body.Code.FindsGlobalsByName)
            return machine.Modules.At(body.Code.Module);
        int register = body.Code.IsTopLevel ? 0 : body.FirstCell;
        // Before its first instruction, top-level code has not put its parameter into a cell.
        return machine.Stack.RegisterOf(depth, register) is var variable && variable.Ref is CellObject cell
            ? cell.Content
            : variable;
    }

    /// <summary>Returns the local namespace of top-level code, or an unbound value for any other frame.</summary>
    public Value TopLevelNamespaceOf(int depth) =>
        depth == 0 ? machine.Modules.Main
        : machine.FrameAt(depth).Body.Code is not { IsTopLevel: true } code ? default
        : code.FindsGlobalsByName ? machine.Stack.RegisterOf(depth, ValueMachine.LocalsRegister)
        : machine.Modules.At(code.Module);

    /// <summary>Returns the <c>__name__</c> in a global namespace.</summary>
    public Value ModuleNameIn(Value space) =>
        Namespaces.Unwrap(space).Ref switch
        {
            ModuleObject module => module.Name,
            DictObject names when names.Get("__name__") is { IsBound: true } name => name,
            _ => "builtins",
        };

    /// <summary>Implements <c>id()</c>. Objects are numbered on first use.</summary>
    public long IdentityOf(Value value)
    {
        if (IsInspected)
            return 0;
        if (value.Ref is HeapObject item and not (TupleObject { IsPlainEmpty: true } or BytesObject { Count: 0 }))
            return (PlainData.HashIdentity(Heap, item) << 4) + (1L << 32);
        long content = value.Ref is HeapObject ? 0 : value.Bits;
        if (value.Ref is string)
            PlainData.TryHash(Heap, value, Heap.Seed, out content);
        // 1, 1.0 and True have the same hash but are distinct objects.
        return PlainData.Combine(PlainData.HashString(Classes.Of(value).Name, 0), content) & long.MaxValue;
    }

    /// <summary>
    /// Implements <c>type()</c>. A bound native method appears as a built-in function. A library type that has the name
    /// of its base, such as the type of very long ranges, is only another representation and appears as the base.
    /// </summary>
    public ClassObject TypeOf(Value value) =>
        value.Ref switch
        {
            BoundMethod { Function.Ref: NativeFunction } => Classes.NativeFunction,
            LibraryObject { Class: { IsBuiltIn: true, Bases: [var parent] } own } when own.Name == parent.Name =>
                parent,
            _ => Classes.Of(value),
        };

    public bool IsCallable(Value value) =>
        value.Ref
            is FunctionObject
                or NativeFunction
                or ClassObject
                or BoundMethod
                or MethodWrapper { BindsClass: false }
        || machine.Members.FindMember(value, "__call__").IsBound;

    /// <summary>Returns the sorted names for <c>dir()</c>.</summary>
    public ListObject ListNames(Value value)
    {
        Value[] names = CollectNames(value, Heap);
        Meter.Work(4L * names.Length);
        return new ListObject(Meter, names);
    }

    /// <summary>
    /// Returns candidate names for a suggestion. This is not metered, so a very long list is truncated.
    /// </summary>
    public Value[] NamesOf(Value value) => CollectNames(value, payer: null);

    /// <summary>
    /// Returns the names of a user module's variables that are short enough to be suggested. Unlike their values, they
    /// need no copy.
    /// </summary>
    [Bounded("Only the host calls it, for a suggestion, and it copies nothing.")]
    public IEnumerable<string> VariableNamesOf(ModuleObject module)
    {
        IEnumerable<string> declared =
            from variable in Program.Modules[module.Number].Globals
            where machine.Globals[variable.Slot].IsBound
            select variable.Name;
        IEnumerable<string> added = DictObject.NamedIn(module.Attributes).Select(variable => variable.Name);
        return declared.Concat(added).Where(name => name.Length <= 2 * Suggestion.MaxNameLength);
    }

    [Bounded(
        "It charges for each class and each table of names. "
            + "Without a payer, it takes at most MaxCandidates from tables."
    )]
    private Value[] CollectNames(Value value, Heap? payer)
    {
        ClassObject[] order = value.Ref is ModuleObject ? [] : (value.Ref as ClassObject ?? Classes.Of(value)).Mro;
        payer?.Meter.Work(4 * order.Length);
        var names = new SortedSet<string>(StringComparer.Ordinal);
        if (value.Ref is InstanceObject { Attributes: null } instance)
            names.UnionWith(instance.Shape.Names);
        else if (payer is null && value.Ref is ModuleObject { IsLibrary: false, Number: not ModuleObject.Dynamic } own)
            names.UnionWith(VariableNamesOf(own).Take(Suggestion.MaxCandidates));
        else if (payer is null && value.Ref is ModuleObject native)
            AddNativeNames(names, native);
        else if (value.Ref is ModuleObject module)
            AddKeys(names, payer?.Meter, machine.Modules.GlobalsOf(module, payer));
        else if (value.Ref is DictObject record && record.Class == Classes.Record)
            AddKeys(names, payer?.Meter, record);
        else if (value.Ref is HeapObject { Attributes: { } attributes })
            AddKeys(names, payer?.Meter, attributes);
        else if (value.Ref is BoundMethod { Function.Ref: FunctionObject { Attributes: { } marks } })
            AddKeys(names, payer?.Meter, marks);
        bool listsAll = Array.TrueForAll(OptionalAttributes.OfAllObjects, machine.Attributes.HasOptional);
        foreach (ClassObject type in order)
        {
            if (type == Classes.Object)
                names.UnionWith(["__class__", "__doc__"]);
            if (type == Classes.Object && listsAll)
                names.UnionWith(OptionalAttributes.OfAllObjects);
            if (type.Allows("__weakref__") && listsAll)
                names.Add("__weakref__");
            if (type is { IsBuiltIn: false, Slots: null } || type == Classes.Function)
                names.Add("__dict__");
            if (type.IsBuiltIn)
                payer?.Meter.Work(machine.LibraryIndex.Of(type).Count);
            if (type.IsBuiltIn)
                names.UnionWith(machine.LibraryIndex.Of(type).Keys);
            else
                AddKeys(names, payer?.Meter, type.Attributes!);
        }
        return [.. names.Select(name => (Value)name)];
    }

    /// <summary>
    /// For a suggestion. A copy of the module's variables would hash their names, however long those are.
    /// </summary>
    [Bounded("The library decides the members, and AddKeys takes at most MaxCandidates short names.")]
    private void AddNativeNames(SortedSet<string> names, ModuleObject module)
    {
        names.UnionWith(
            machine
                .Modules.MembersOf(module)
                .Keys.Where(name => !ModuleTable.IsIntrinsic(module, name))
                .Append("__name__")
        );
        if (module.Attributes is { } attributes)
            AddKeys(names, payer: null, attributes);
    }

    [Bounded("It charges for each name and its length.")]
    private static void AddKeys(SortedSet<string> names, Meter? payer, DictObject from)
    {
        int end = payer is null ? Math.Min(from.End, Suggestion.MaxCandidates - names.Count) : from.End;
        // Sorting costs about eight instructions per name. Many classes can repeat the same few names, so none is free.
        payer?.Work(8L * end);
        for (int index = 0; index < end; index++)
        {
            if (!from.IsAt(index) || from.KeyAt(index).String is not { } name)
                continue;
            payer?.Work(name.Length / 32);
            if (payer is not null || name.Length <= 2 * Suggestion.MaxNameLength)
                names.Add(name);
        }
    }

    /// <summary>Returns an exception's traceback, outermost first, without library frames.</summary>
    public IEnumerable<TraceLine> TraceOf(ExceptionObject exception) => LinesOf(exception.Traceback);

    /// <summary>Returns the active calls, outermost first, without library frames.</summary>
    [ChargedByCaller("The depth.")]
    public List<TraceLine> TraceCalls() => [.. LinesOf(CallsOf(default))];

    /// <summary>Returns the frames of a traceback or generator, or else the active frames, innermost first.</summary>
    [ChargedByCaller("The depth, for the active frames.")]
    public List<TracebackEntry> CallsOf(Value source, int limit = int.MaxValue)
    {
        if (source.Ref is TracebackObject traceback)
            return traceback.Exception.Traceback;
        if (source.Ref is GeneratorObject generator)
            return generator.IsCompleted ? [] : [new TracebackEntry(generator.Body.Number, generator.Instruction)];
        var calls = new List<TracebackEntry>();
        Op* at = machine.Next;
        for (int depth = machine.Stack.Depth; depth > 0 && calls.Count < limit; at = machine.Stack.Frames[depth--].Call)
        {
            FunctionBody body = Program.FunctionAt(at);
            calls.Add(new TracebackEntry(body.Number, (int)(at - body.Start)));
        }
        return calls;
    }

    /// <summary>Returns the lines of calls in reverse order, without those of library code.</summary>
    private IEnumerable<TraceLine> LinesOf(List<TracebackEntry> calls)
    {
        for (int index = calls.Count - 1; index >= 0; index--)
        {
            (int number, int instruction) = calls[index];
            FunctionBody body = Program.Functions[number];
            ModuleCode module = Program.SourceOf(body.Code);
            if (module.IsLibrary)
                continue;
            CodePosition position = body.PositionOf(instruction);
            yield return new TraceLine(module.File, position, body.Code.QualifiedName, module.LineOf(position.Line));
        }
    }

    /// <summary>Returns the bound variables of an active frame by name.</summary>
    public DictObject LocalsOf(int depth, Heap? payer = null)
    {
        Op* at = depth == machine.Stack.Depth ? machine.Next : machine.Stack.Frames[depth + 1].Call;
        FunctionBody body = Program.FunctionAt(at);
        if ((body.Code.Kind & FunctionKind.Module) != 0)
        {
            return Namespaces.Unwrap(TopLevelNamespaceOf(depth)).Ref switch
            {
                ModuleObject module => machine.Modules.GlobalsOf(module, payer),
                DictObject names => names,
                _ => new DictObject(payer ?? Heap),
            };
        }
        if (
            (body.Code.Kind & FunctionKind.ClassBody) != 0
            && machine.Stack.RegisterOf(depth, 0).Ref is DictObject space
        )
            return space;
        (payer?.Meter ?? Meter).Work(body.Code.Variables.Length / 16);
        var locals = new DictObject(payer ?? Heap);
        foreach ((string name, byte register) in body.Code.Variables)
        {
            Value value = machine.Modules.Read(ref machine.Stack.RegisterOf(depth, register), payer?.Meter ?? Meter);
            if (value.Ref is CellObject cell)
                value = cell.Content;
            if (value.IsBound && name != ValueMachine.GlobalsVariable)
                locals.Set(payer ?? Heap, name, value);
        }
        return locals;
    }

    /// <summary>
    /// Whether an outer call of a prelude function is already processing an object. This lets <c>repr</c> detect a list
    /// that contains itself without extra state in snapshots.
    /// </summary>
    public bool IsInProgress(string prelude, HeapObject first)
    {
        if (Program.FindPrelude(prelude) is not { } body)
            return false;
        Meter.Work(machine.Stack.Depth / 4);
        for (int depth = machine.Stack.Depth; depth > 0; depth--)
        {
            if (
                Program.FunctionAt(machine.Stack.Frames[depth].Call) == body
                && ReferenceEquals(machine.Stack.RegisterOf(depth - 1, 0).Ref, first)
            )
                return true;
        }
        return false;
    }
}
