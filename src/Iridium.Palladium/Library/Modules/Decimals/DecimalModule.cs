using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>The module <c>decimal</c>.</summary>
internal static class DecimalModule
{
    private static readonly string[] BasicTraps =
    [
        "Clamped",
        "InvalidOperation",
        "DivisionByZero",
        "Overflow",
        "Underflow",
    ];

    public static NativeModule Module { get; } = Make();

    /// <summary>Creates a context from <c>DefaultContext</c>, which the program might have changed.</summary>
    public static DecimalContext NewContext(ValueMachine machine) =>
        (machine.Singletons?.Get("DefaultContext").Ref as DecimalContext)?.Copy(machine.Heap)
        ?? new DecimalContext(machine.Heap);

    [Bounded("It builds a static table.")]
    private static NativeModule Make()
    {
        var members = new MemberTable
        {
            { "Decimal", DecimalObject.Type },
            { "Context", DecimalContext.Type },
            { "DecimalTuple", DecimalTuple.Type },
            { "getcontext", "", (ref call) => DecimalMembers.Context(ref call) },
            { "setcontext", "context, /", SetContext },
            { "localcontext", "ctx=None, **kwargs", LocalContext.Make },
            { "DefaultContext", (ref call) => new DecimalContext(call.Heap) },
            { "ExtendedContext", (ref call) => NineDigits(call.Heap, DecimalRounding.HalfEven) },
            { "BasicContext", (ref call) => NineDigits(call.Heap, DecimalRounding.HalfUp, BasicTraps) },
            { "MAX_PREC", 999_999_999_999_999_999 },
            { "MAX_EMAX", 999_999_999_999_999_999 },
            { "MIN_EMIN", -999_999_999_999_999_999 },
            { "MIN_ETINY", -1_999_999_999_999_999_997 },
            { "HAVE_THREADS", true },
            { "HAVE_CONTEXTVAR", true },
        };
        foreach (string name in DecimalContext.RoundingNames)
            members.Add(name, name);
        foreach ((string name, ClassObject type) in DecimalSignals.Types)
            members.Add(name, type);
        return new NativeModule("decimal", members)
        {
            Price = 4,
            Types =
            {
                [DecimalObject.Type] = DecimalMembers.Table,
                [DecimalContext.Type] = ContextMembers.Table,
                [DecimalTuple.Type] = DecimalTuple.Table,
                [LocalContext.Type] = LocalContext.Table,
            },
        };
    }

    private static DecimalContext NineDigits(Heap heap, DecimalRounding rounding, params string[] traps)
    {
        var context = new DecimalContext(heap) { Precision = 9, Rounding = rounding };
        foreach (string name in DecimalSignals.Names)
            DecimalContext.Set(context.Traps, name, traps.Contains(name));
        return context;
    }

    private static Value SetContext(ref NativeCall call)
    {
        var context = call.Object<DecimalContext>(0);
        foreach (string template in (ReadOnlySpan<string>)["DefaultContext", "ExtendedContext", "BasicContext"])
            if (call.Machine.Singletons?.Get(template).Ref == context)
                context = context.Copy(call.Heap);
        call.Heap.ArithmeticContext = context;
        return Value.None;
    }
}
