using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// Implements <c>repr</c> and <c>str</c> for values that need no user code. Nested structures use an explicit stack
/// instead of the native one.
/// </summary>
internal static class Representation
{
    /// <summary>As in CPython.</summary>
    private const int MaxDepth = 10_000;

    /// <summary>Appends the result of <c>repr</c>.</summary>
    /// <param name="isOwn">Whether to bypass a user-defined <c>__repr__</c> of the value itself.</param>
    /// <returns>
    /// False if the value or a nested one needs user code, or if an exception was raised. The buffer then holds partial
    /// output.
    /// </returns>
    [Bounded("It opens at most MaxDepth levels, and charges for each search of them.")]
    public static bool TryAppend(ref TextBuffer buffer, ValueMachine machine, Value value, bool isOwn = false)
    {
        if (!isOwn && HasUserFormatting(machine, value))
            return false;
        if (value.Object is not { } first || !CompoundText.IsCompound(first))
            return TryAppendSimple(ref buffer, machine, value);
        var levels = new Stack<CompoundText>();
        levels.Push(new CompoundText(ref buffer, first));
        while (levels.Count > 0)
        {
            CompoundText level = levels.Pop();
            while (level.MoveNext(ref buffer, out Value item))
            {
                buffer.Heap.Meter.Work(1);
                if (HasUserFormatting(machine, item))
                    return false;
                if (item.Object is not { } inner || !CompoundText.IsCompound(inner))
                {
                    if (!TryAppendSimple(ref buffer, machine, item))
                        return false;
                    continue;
                }
                levels.Push(level);
                buffer.Heap.Meter.Work(1 + levels.Count / 8);
                if (IsOpen(levels, inner))
                {
                    buffer.Append(CompoundText.RecursiveRepr(inner));
                    levels.Pop();
                    continue;
                }
                if (levels.Count > MaxDepth)
                    throw new ProgramError(
                        ErrorKind.RecursionError,
                        "maximum recursion depth exceeded while getting the repr of an object"
                    );
                level = new CompoundText(ref buffer, inner);
            }
        }
        return true;
    }

    /// <summary>Appends the result of <c>str</c>. See <see cref="TryAppend"/>.</summary>
    public static bool TryAppendText(ref TextBuffer buffer, ValueMachine machine, Value value, bool isOwn = false)
    {
        while (true)
        {
            if (value.Ref is string text)
            {
                buffer.Append(text);
                return true;
            }
            if (value.Object is not { } item)
                return TryAppendSimple(ref buffer, machine, value);
            if (!isOwn && HasUserFormatting(machine, value, "__str__"))
                return EnumText.TryAppend(ref buffer, machine, value);
            isOwn = false;
            switch (item)
            {
                case InstanceObject { Payload.Ref: string payload }:
                    buffer.Append(payload);
                    return true;
                case ExceptionObject exception:
                    if (ExceptionText.TryAppend(ref buffer, exception))
                        return true;
                    if (exception.Arguments.Count != 1)
                        return TryAppend(ref buffer, machine, exception.Arguments);
                    value = exception.Arguments[0];
                    if (exception.Class.IsSubclassOf(Classes.Of(ErrorKind.KeyError)))
                        return TryAppend(ref buffer, machine, value);
                    buffer.Heap.Meter.Work(1);
                    continue;
                case MappingProxy proxy:
                    return TryAppend(ref buffer, machine, proxy.Dict);
                case LibraryObject
                    when machine.Members.FindMember(value, "__str__").Ref
                        is NativeFunction { Owner: not "object" } native:
                    return TryAppendResult(ref buffer, machine, native, value);
                default:
                    return TryAppend(ref buffer, machine, value);
            }
        }
    }

    /// <summary>Whether the value's formatting method is user-defined.</summary>
    public static bool HasUserFormatting(ValueMachine machine, Value value, string method = "__repr__") =>
        value.Object is { Class.IsBuiltIn: false }
        && (machine.Members.FindMember(value, method).Ref as NativeFunction)?.Name != method;

    private static bool TryAppendSimple(ref TextBuffer buffer, ValueMachine machine, Value value)
    {
        if (value.Object is { } item)
            return TryAppendObject(ref buffer, machine, item);
        if (value.Ref is string text)
            Literals.Append(ref buffer, text);
        else if (value.IsInteger)
            buffer.Append(value.Bits);
        else if (value.IsFloat)
            Literals.Append(ref buffer, value.Float);
        else if (value.IsNone)
            buffer.Append("None");
        else
            buffer.Append(value.Bits != 0 ? "True" : "False");
        return true;
    }

    private static bool TryAppendObject(ref TextBuffer buffer, ValueMachine machine, HeapObject item)
    {
        switch (item)
        {
            case BigIntegerObject big:
                buffer.Append(NumberText.Of(buffer.Heap.Meter, big.Number));
                return true;
            case ComplexObject complex:
                NumberText.Append(ref buffer, complex.Number, new FormatSpecification());
                return true;
            case BytesObject bytes:
                Literals.Append(ref buffer, bytes.Bytes);
                return true;
            case ByteArrayObject bytes:
                buffer.Append(bytes.Class.Name);
                buffer.Append('(');
                Literals.Append(ref buffer, bytes.Bytes);
                buffer.Append(')');
                return true;
            case InstanceObject { Payload.IsBound: true } instance:
                return TryAppendSimple(ref buffer, machine, instance.Payload);
            case LibraryObject
            or TupleObject
                when machine.Members.FindMember(item, "__repr__").Ref is NativeFunction { Owner: not "object" } native:
                return TryAppendResult(ref buffer, machine, native, item);
        }
        buffer.Heap.Meter.Work(4);
        AppendDescription(ref buffer, machine, item);
        return true;
    }

    /// <remarks>
    /// The name of a function and the module of a class can be long, so they go straight to the buffer.
    /// </remarks>
    private static void AppendDescription(ref TextBuffer buffer, ValueMachine machine, HeapObject item)
    {
        buffer.AppendAll(
            item switch
            {
                RangeObject range =>
                [
                    range.Step == 1
                        ? $"range({range.Start}, {range.Stop})"
                        : $"range({range.Start}, {range.Stop}, {range.Step})",
                ],
                SingletonObject => [item.ToString()],
                SuperObject super => ["<super: <class '", super.After.Name, "'>, <", super.Start.Name, " object>>"],
                ClassObject type => ShowsModule(type)
                    ? ["<class '", type.Module, ".", type.QualifiedName, "'>"]
                    : ["<class '", type.QualifiedName, "'>"],
                MemoryView => ["<memory", Address(item), ">"],
                CellObject { Content: { IsBound: true } content } =>
                [
                    "<cell",
                    Address(item),
                    ": ",
                    content.TypeName,
                    " object",
                    Address(content),
                    ">",
                ],
                CellObject => ["<cell", Address(item), ": empty>"],
                ModuleObject module => ["<module '", module.Name, "'>"],
                FunctionObject function => ["<function ", function.QualifiedName, Address(item), ">"],
                NativeFunction function when Classes.ByName.ContainsKey(function.Owner) =>
                [
                    "<method '",
                    function.Name,
                    "' of '",
                    function.Owner,
                    "' objects>",
                ],
                NativeFunction function => ["<built-in function ", function.Name, ">"],
                BoundMethod { Function.Ref: NativeFunction function } method =>
                [
                    "<built-in method ",
                    function.Name,
                    " of ",
                    method.Self.TypeName,
                    " object",
                    Address(item),
                    ">",
                ],
                GeneratorObject { Class.Module: "types" } generator =>
                [
                    "<",
                    generator.Class.Name,
                    " object ",
                    generator.Body.Code.QualifiedName,
                    Address(item),
                    ">",
                ],
                _ when ShowsModule(item.Class) =>
                [
                    "<",
                    item.Class.Module,
                    ".",
                    item.Class.QualifiedName,
                    " object",
                    Address(item),
                    ">",
                ],
                _ => ["<", item.Class.QualifiedName, " object", Address(item), ">"],
            }
        );

        string Address(Value value) => $" at 0x{machine.Introspection.IdentityOf(value):x}";
    }

    /// <summary>Whether a type's name is shown with its module, which all but the built-ins are.</summary>
    private static bool ShowsModule(ClassObject type) =>
        type
            is not (
                { Module: "builtins" or "" }
                or { Module: "types", IsBuiltIn: true, Name: not ("GenericAlias" or "UnionType") }
            );

    /// <summary>
    /// Appends the result of a native method, unless that needs user code, as a time in a program's zone does.
    /// </summary>
    private static bool TryAppendResult(ref TextBuffer buffer, ValueMachine machine, NativeFunction method, Value self)
    {
        bool isWritten = TryCall(ref buffer, machine, method, self);
        machine.Continuation.WithdrawCall();
        return isWritten;
    }

    /// <summary>Calls a native method, and appends its result if that is a string.</summary>
    public static bool TryCall(
        ref TextBuffer buffer,
        ValueMachine machine,
        NativeFunction method,
        params Span<Value> arguments
    )
    {
        using Meter.NestingScope scope = machine.Meter.Nest(ValueMachine.LevelsOfCall);
        var call = new NativeCall(machine, arguments, method);
        machine.Meter.Work(method.Price);
        if (method.Code(ref call).Ref is not string text)
            return false;
        buffer.Append(text);
        return true;
    }

    private static bool IsOpen(Stack<CompoundText> levels, HeapObject container)
    {
        foreach (CompoundText level in levels)
            if (ReferenceEquals(level.Container, container))
                return true;
        return false;
    }
}
