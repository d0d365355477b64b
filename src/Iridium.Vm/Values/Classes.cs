using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using static Iridium.Vm.Values.ErrorKind;

namespace Iridium.Vm.Values;

/// <summary>The built-in types that the VM defines. The library supplies their methods.</summary>
internal static class Classes
{
    public static ClassObject Object { get; } = new("object");
    public static ClassObject Type { get; } = MakeType();
    public static ClassObject Int { get; } = new("int", @base: Object);
    public static ClassObject Bool { get; } = new("bool", @base: Int);
    public static ClassObject Float { get; } = new("float", @base: Object);
    public static ClassObject Complex { get; } = new("complex", @base: Object);
    public static ClassObject None { get; } = new("NoneType", "types", Object);
    public static ClassObject Ellipsis { get; } = new("ellipsis", "types", Object);
    public static ClassObject NotImplemented { get; } = new("NotImplementedType", "types", Object);
    public static ClassObject Str { get; } = new("str", @base: Object);
    public static ClassObject Bytes { get; } = new("bytes", @base: Object);
    public static ClassObject ByteArray { get; } = new("bytearray", @base: Object);
    public static ClassObject Tuple { get; } = new("tuple", @base: Object);
    public static ClassObject List { get; } = new("list", @base: Object);
    public static ClassObject Dict { get; } = new("dict", @base: Object);

    /// <summary>
    /// The type of a dict that the host created from an object. Its items can also be read as attributes.
    /// </summary>
    public static ClassObject Record { get; } = new("Record", "host", Dict);
    public static ClassObject Set { get; } = new("set", @base: Object);
    public static ClassObject FrozenSet { get; } = new("frozenset", @base: Object);
    public static ClassObject Slice { get; } = new("slice", @base: Object);
    public static ClassObject Range { get; } = new("range", @base: Object);
    public static ClassObject Iterator { get; } = new("iterator", @base: Object);
    public static ClassObject Function { get; } = new("function", "types", Object);
    public static ClassObject NativeFunction { get; } = new("builtin_function_or_method", "types", Object);
    public static ClassObject Method { get; } = new("method", "types", Object);
    public static ClassObject Generator { get; } = new("generator", "types", Object);
    public static ClassObject Coroutine { get; } = new("coroutine", "types", Object);
    public static ClassObject AsyncGenerator { get; } = new("async_generator", "types", Object);
    public static ClassObject Module { get; } = new("module", "types", Object);
    public static ClassObject Cell { get; } = new("cell", "types", Object);
    public static ClassObject Property { get; } = new("property", @base: Object);
    public static ClassObject StaticMethod { get; } = new("staticmethod", @base: Object);
    public static ClassObject ClassMethod { get; } = new("classmethod", @base: Object);
    public static ClassObject Super { get; } = new("super", @base: Object);

    private static readonly ClassObject[] Errors = MakeErrors();

    /// <summary>All built-in types by name, including exceptions.</summary>
    public static FrozenDictionary<string, ClassObject> ByName { get; } =
        typeof(Classes)
            .GetProperties()
            .Where(property => property.PropertyType == typeof(ClassObject))
            .Select(property => (ClassObject)property.GetValue(null)!)
            .Concat(Errors)
            .ToFrozenDictionary(type => type.Name);

    public static ClassObject Of(ErrorKind kind) => Errors[(int)kind];

    /// <summary>Returns the type of a value, like <c>type(value)</c>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ClassObject Of(Value value) => value.Object is { } item ? item.Class : OfInline(value.Ref);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ClassObject OfInline(object? tag) =>
        tag is string ? Str
        : tag == Value.IntegerTag ? Int
        : tag == Value.FloatTag ? Float
        : tag == Value.BooleanTag ? Bool
        : None;

    private static ClassObject MakeType()
    {
        var type = new ClassObject("type", @base: Object);
        type.Shape.Class = type;
        Object.Shape.Class = type;
        return type;
    }

    [Bounded("It builds a static table.")]
    private static ClassObject[] MakeErrors()
    {
        var classes = new ClassObject[Enum.GetValues<ErrorKind>().Length];
        foreach (ErrorKind kind in Enum.GetValues<ErrorKind>())
        {
            ClassObject parent = kind == BaseException ? Object : classes[(int)ParentOf(kind)];
            classes[(int)kind] = new ClassObject(kind.ToString(), @base: parent);
        }
        return classes;
    }

    /// <summary>Defines the exception hierarchy. A parent precedes its children in <see cref="ErrorKind"/>.</summary>
    private static ErrorKind ParentOf(ErrorKind kind) =>
        kind switch
        {
            ErrorKind.Exception or SystemExit or KeyboardInterrupt or GeneratorExit => BaseException,
            FloatingPointError or OverflowError or ZeroDivisionError => ArithmeticError,
            ModuleNotFoundError => ImportError,
            IndexError or KeyError => LookupError,
            UnboundLocalError => NameError,
            BlockingIOError
            or ConnectionError
            or FileExistsError
            or FileNotFoundError
            or InterruptedError
            or IsADirectoryError
            or NotADirectoryError
            or PermissionError
            or ErrorKind.TimeoutError
            or ChildProcessError
            or ProcessLookupError => OSError,
            BrokenPipeError or ConnectionAbortedError or ConnectionRefusedError or ConnectionResetError =>
                ConnectionError,
            NotImplementedError or RecursionError => RuntimeError,
            IndentationError => SyntaxError,
            TabError => IndentationError,
            UnicodeError => ValueError,
            UnicodeDecodeError or UnicodeEncodeError or UnicodeTranslateError => UnicodeError,
            DeprecationWarning
            or PendingDeprecationWarning
            or RuntimeWarning
            or SyntaxWarning
            or UserWarning
            or FutureWarning
            or ImportWarning
            or UnicodeWarning
            or BytesWarning
            or ResourceWarning
            or EncodingWarning => Warning,
            _ => ErrorKind.Exception,
        };
}
