using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>The decimal signals. Each is an exception type that a context either raises or only records.</summary>
internal static class DecimalSignals
{
    private static readonly ClassObject Base = new(
        "DecimalException",
        "decimal",
        Classes.Of(ErrorKind.ArithmeticError)
    );

    /// <summary>
    /// The signal types by name. Those in the second line are conditions of the first and are not raised themselves.
    /// </summary>
    public static IReadOnlyDictionary<string, ClassObject> Types { get; } = Make();

    public static ClassObject Inexact { get; } = Types["Inexact"];

    public static ClassObject Rounded { get; } = Types["Rounded"];

    /// <summary>The signals that a context can raise, in the order of its repr.</summary>
    public static string[] Names { get; } =
    [
        "Clamped",
        "InvalidOperation",
        "DivisionByZero",
        "Inexact",
        "FloatOperation",
        "Overflow",
        "Rounded",
        "Subnormal",
        "Underflow",
    ];

    public static ProgramError Error(string signal, string condition) => new(Create(signal, condition));

    public static ExceptionObject Create(string signal, string condition) =>
        new(Types[signal], new ListObject(Meter.Unlimited(), [Types[condition]]));

    [Bounded("It builds a static table.")]
    private static Dictionary<string, ClassObject> Make()
    {
        var classes = new Dictionary<string, ClassObject> { ["DecimalException"] = Base };
        foreach (
            string name in new[] { "Clamped", "InvalidOperation", "Inexact", "Rounded", "Subnormal", "FloatOperation" }
        )
            classes[name] = new ClassObject(name, "decimal", Base);
        classes["DivisionByZero"] = new ClassObject(
            "DivisionByZero",
            "decimal",
            Classes.Of(ErrorKind.ZeroDivisionError)
        );
        classes["Overflow"] = new ClassObject("Overflow", "decimal", classes["Inexact"]);
        classes["Underflow"] = new ClassObject("Underflow", "decimal", classes["Inexact"]);
        foreach (
            string name in new[] { "ConversionSyntax", "DivisionImpossible", "DivisionUndefined", "InvalidContext" }
        )
            classes[name] = new ClassObject(name, "decimal", classes["InvalidOperation"]);
        AddBase(classes["DivisionByZero"], Base);
        AddBase(classes["FloatOperation"], Classes.Of(ErrorKind.TypeError));
        AddBase(classes["Overflow"], classes["Rounded"]);
        AddBase(classes["Underflow"], classes["Rounded"]);
        AddBase(classes["Underflow"], classes["Subnormal"]);
        return classes;
    }

    /// <param name="second">An additional base, whose own bases the type already has.</param>
    [Bounded("It builds a static table.")]
    private static void AddBase(ClassObject type, ClassObject second)
    {
        int shared = Array.IndexOf(type.Mro, second.Bases[0]);
        type.Bases = [.. type.Bases, second];
        type.Mro = [.. type.Mro[..shared], second, .. type.Mro[shared..]];
    }
}
