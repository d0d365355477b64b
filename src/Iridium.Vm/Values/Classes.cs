using System.Runtime.CompilerServices;
using static Iridium.Vm.Values.ErrorKind;

namespace Iridium.Vm.Values;

/// <summary>The built-in types that the VM defines. The library supplies their methods.</summary>
internal static class Classes
{
    private static readonly Dictionary<string, ClassObject> Defined = [];

    public static ClassObject Object { get; } = Define("object");
    public static ClassObject Type { get; } = MakeType();
    public static ClassObject Int { get; } = Define("int", @base: Object);
    public static ClassObject Bool { get; } = Define("bool", @base: Int);
    public static ClassObject Float { get; } = Define("float", @base: Object);
    public static ClassObject Complex { get; } = Define("complex", @base: Object);
    public static ClassObject None { get; } = Define("NoneType", "types", Object);
    public static ClassObject Ellipsis { get; } = Define("ellipsis", "types", Object);
    public static ClassObject NotImplemented { get; } = Define("NotImplementedType", "types", Object);
    public static ClassObject Str { get; } = Define("str", @base: Object);
    public static ClassObject Bytes { get; } = Define("bytes", @base: Object);
    public static ClassObject ByteArray { get; } = Define("bytearray", @base: Object);
    public static ClassObject Tuple { get; } = Define("tuple", @base: Object);
    public static ClassObject List { get; } = Define("list", @base: Object);
    public static ClassObject Dict { get; } = Define("dict", @base: Object);

    /// <summary>
    /// The type of a dict that the host created from an object. Its items can also be read as attributes.
    /// </summary>
    public static ClassObject Record { get; } = Define("Record", "host", Dict);
    public static ClassObject Set { get; } = Define("set", @base: Object);
    public static ClassObject FrozenSet { get; } = Define("frozenset", @base: Object);
    public static ClassObject Slice { get; } = Define("slice", @base: Object);
    public static ClassObject Range { get; } = Define("range", @base: Object);
    public static ClassObject Iterator { get; } = Define("iterator", @base: Object);
    public static ClassObject Function { get; } = Define("function", "types", Object);
    public static ClassObject NativeFunction { get; } = Define("builtin_function_or_method", "types", Object);
    public static ClassObject Method { get; } = Define("method", "types", Object);
    public static ClassObject Generator { get; } = Define("generator", "types", Object);
    public static ClassObject Coroutine { get; } = Define("coroutine", "types", Object);
    public static ClassObject AsyncGenerator { get; } = Define("async_generator", "types", Object);
    public static ClassObject Module { get; } = Define("module", "types", Object);
    public static ClassObject Cell { get; } = Define("cell", "types", Object);
    public static ClassObject Property { get; } = Define("property", @base: Object);
    public static ClassObject StaticMethod { get; } = Define("staticmethod", @base: Object);
    public static ClassObject ClassMethod { get; } = Define("classmethod", @base: Object);
    public static ClassObject Super { get; } = Define("super", @base: Object);

    private static readonly ClassObject[] Errors = MakeErrors();

    /// <summary>All built-in types by name, including exceptions.</summary>
    public static IReadOnlyDictionary<string, ClassObject> ByName => Defined;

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

    [Bounded("It builds a static table.")]
    private static ClassObject Define(string name, string module = "builtins", ClassObject? @base = null) =>
        Defined[name] = new ClassObject(name, module, @base);

    private static ClassObject MakeType()
    {
        ClassObject type = Define("type", @base: Object);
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
            classes[(int)kind] = Define(kind.ToString(), @base: parent);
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
