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
    /// The signal types by name. The subclasses of InvalidOperation are conditions, which are not raised themselves.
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
        foreach (string name in (string[])["Clamped", "InvalidOperation", "Inexact", "Rounded", "Subnormal"])
            Add(name, Base);
        Add("FloatOperation", Base, Classes.Of(ErrorKind.TypeError));
        Add("DivisionByZero", Classes.Of(ErrorKind.ZeroDivisionError), Base);
        Add("Overflow", classes["Inexact"], classes["Rounded"]);
        Add("Underflow", classes["Inexact"], classes["Rounded"], classes["Subnormal"]);
        foreach (
            string name in (string[])["ConversionSyntax", "DivisionImpossible", "DivisionUndefined", "InvalidContext"]
        )
            Add(name, classes["InvalidOperation"]);
        return classes;

        void Add(string name, ClassObject first, params ClassObject[] others)
        {
            classes[name] = new ClassObject(name, "decimal", first);
            foreach (ClassObject other in others)
                AddBase(classes[name], other);
        }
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
