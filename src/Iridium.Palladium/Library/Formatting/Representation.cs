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
    /// <param name="buffer">Receives the text.</param>
    /// <param name="machine">Looks up the methods of types.</param>
    /// <param name="value">Any value.</param>
    /// <param name="isOwn">Whether to bypass a user-defined <c>__repr__</c> of the value itself.</param>
    /// <returns>
    /// False if the value or a nested one needs user code, or if an exception was raised. The buffer then holds partial
    /// output.
    /// </returns>
    public static bool TryAppend(ref TextBuffer buffer, ValueMachine machine, Value value, bool isOwn = false)
    {
        if (!isOwn && HasUserFormatting(machine, value)) return false;
        if (value.Object is not { } first || !CompoundText.IsCompound(first))
            return TryAppendSimple(ref buffer, machine, value);
        var levels = new Stack<CompoundText>();
        levels.Push(new CompoundText(ref buffer, first));
        while (levels.Count > 0)
        {
            CompoundText level = levels.Pop();
            while (true)
            {
                if (!level.MoveNext(ref buffer, out Value item)) break;
                buffer.Meter.Work(1);
                if (HasUserFormatting(machine, item)) return false;
                if (item.Object is not { } inner || !CompoundText.IsCompound(inner))
                {
                    if (!TryAppendSimple(ref buffer, machine, item)) return false;
                    continue;
                }
                levels.Push(level);
                buffer.Meter.Work(1 + levels.Count / 8);
                if (Contains(levels, inner))
                {
                    buffer.Append(CompoundText.RecursiveRepr(inner));
                    levels.Pop();
                    continue;
                }
                if (levels.Count > MaxDepth)
                    throw new ProgramError(
                        ErrorKind.RecursionError, "maximum recursion depth exceeded while getting the repr of an object");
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
            if (value.Object is not { } item) return TryAppendSimple(ref buffer, machine, value);
            if (!isOwn && HasUserFormatting(machine, value, "__str__")) return EnumText.TryAppend(ref buffer, machine, value);
            isOwn = false;
            switch (item)
            {
                case InstanceObject { Payload.Ref: string payload }:
                    buffer.Append(payload);
                    return true;
                case ExceptionObject exception:
                    if (ExceptionText.Of(buffer.Meter, exception) is { } known)
                    {
                        buffer.Append(known);
                        return true;
                    }
                    if (exception.Arguments.Count != 1) return TryAppend(ref buffer, machine, exception.Arguments);
                    value = exception.Arguments[0];
                    if (exception.Class.IsSubclassOf(Classes.Of(ErrorKind.KeyError))) return TryAppend(ref buffer, machine, value);
                    buffer.Meter.Work(1);
                    continue;
                case MappingProxy proxy:
                    return TryAppend(ref buffer, machine, proxy.Dict);
                case LibraryObject when machine.FindMember(value, "__str__").Ref is NativeFunction { Owner: not "object" } native:
                    return TryAppendResult(ref buffer, machine, native, value);
                default:
                    return TryAppend(ref buffer, machine, value);
            }
        }
    }

    /// <summary>Whether the value's formatting method is user-defined.</summary>
    public static bool HasUserFormatting(ValueMachine machine, Value value, string method = "__repr__") =>
        value.Object is { Class.IsBuiltIn: false }
        && (machine.FindMember(value, method).Ref as NativeFunction)?.Name != method;

    /// <summary>Returns the default <c>repr</c>, which shows an address.</summary>
    private static string Describe(ValueMachine machine, string what, HeapObject item) =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"<{what} at 0x{machine.IdentityOf(item):x}>");

    private static bool Contains(Stack<CompoundText> levels, HeapObject item)
    {
        foreach (CompoundText level in levels)
            if (ReferenceEquals(level.Container, item)) return true;
        return false;
    }

    private static bool TryAppendSimple(ref TextBuffer buffer, ValueMachine machine, Value value)
    {
        if (value.Object is { } item) return TryAppendObject(ref buffer, machine, item);
        if (value.Ref is string text) Literals.Append(ref buffer, text);
        else if (value.IsInteger) buffer.Append(value.Bits);
        else if (value.IsFloat) Literals.Append(ref buffer, value.Float);
        else buffer.Append(value.IsNone ? "None" : value.Bits != 0 ? "True" : "False");
        return true;
    }

    private static bool TryAppendObject(ref TextBuffer buffer, ValueMachine machine, HeapObject item)
    {
        switch (item)
        {
            case BigIntegerObject big:
                buffer.Append(NumberText.Of(buffer.Meter, big.Number));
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
            case LibraryObject or TupleObject
                when machine.FindMember(item, "__repr__").Ref is NativeFunction { Owner: not "object" } native:
                return TryAppendResult(ref buffer, machine, native, item);
        }
        buffer.Meter.Work(4);
        buffer.Append(item switch
        {
            RangeObject range => range.Step == 1 ? $"range({range.Start}, {range.Stop})"
                : $"range({range.Start}, {range.Stop}, {range.Step})",
            SingletonObject => item.ToString(),
            SuperObject super => $"<super: <class '{super.After.Name}'>, <{super.Start.Name} object>>",
            ClassObject type => $"<class '{FullName(type)}'>",
            MemoryView => Describe(machine, "memory", item),
            CellObject { Content: var content } => $"<cell at 0x{machine.IdentityOf(item):x}: " +
                (content.IsBound ? $"{Classes.Of(content).FullName} object at 0x{machine.IdentityOf(content):x}>" : "empty>"),
            ModuleObject module => $"<module '{module.Name}'>",
            FunctionObject function => Describe(machine, $"function {function.QualifiedName}", function),
            NativeFunction function when Classes.ByName.ContainsKey(function.Owner) =>
                $"<method '{function.Name}' of '{function.Owner}' objects>",
            NativeFunction function => $"<built-in function {function.Name}>",
            BoundMethod { Function.Ref: NativeFunction function } method =>
                Describe(machine, $"built-in method {function.Name} of {Classes.Of(method.Self).FullName} object", method),
            GeneratorObject { Class.Module: "types" } generator =>
                Describe(machine, $"{generator.Class.Name} object {generator.Body.Code.QualifiedName}", generator),
            _ => Describe(machine, $"{FullName(item.Class)} object", item),
        });
        return true;
    }

    /// <summary>Returns the name including the module, unless the type is a built-in.</summary>
    private static string FullName(ClassObject type) =>
        type is { Module: "builtins" or "" } or { Module: "types", IsBuiltIn: true, Name: not ("GenericAlias" or "UnionType") }
            ? type.QualifiedName : $"{type.Module}.{type.QualifiedName}";

    /// <summary>Appends the result of a native method that never needs user code.</summary>
    private static bool TryAppendResult(ref TextBuffer buffer, ValueMachine machine, NativeFunction method, Value self)
    {
        using Meter.NestingScope scope = machine.Meter.Nest(ValueMachine.LevelsOfCall);
        var call = new NativeCall(machine, ref self, 1, method);
        machine.Meter.Work(method.Price);
        if (method.Code(ref call).Ref is not string text) return false;
        buffer.Append(text);
        return true;
    }
}
