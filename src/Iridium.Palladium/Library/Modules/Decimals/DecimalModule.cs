using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Decimals;

/// <summary>The module <c>decimal</c>.</summary>
internal static class DecimalModule
{
    public static NativeModule Module { get; } = Make();

    private static NativeModule Make()
    {
        var members = new MemberTable
        {
            { "Decimal", DecimalObject.Type },
            { "Context", DecimalContext.Type },
            { "DecimalTuple", DecimalTuple.Type },
            { "getcontext", "", (ref NativeCall call) => DecimalMembers.Context(ref call) },
            { "setcontext", "context, /", SetContext },
            { "localcontext", "ctx=None, **kwargs", (ref NativeCall call) => LocalContext.Make(ref call) },
            { "MAX_PREC", 999_999_999_999_999_999 },
            { "MAX_EMAX", 999_999_999_999_999_999 },
            { "MIN_EMIN", -999_999_999_999_999_999 },
            { "MIN_ETINY", -1_999_999_999_999_999_997 },
            { "HAVE_THREADS", true },
            { "HAVE_CONTEXTVAR", true },
        };
        foreach (string name in DecimalContext.RoundingNames) members.Add(name, name);
        foreach ((string name, ClassObject type) in DecimalSignals.Types) members.Add(name, type);
        return new NativeModule("decimal", members)
        {
            Types = new Dictionary<ClassObject, MemberTable>
            {
                [DecimalObject.Type] = DecimalMembers.Table,
                [DecimalContext.Type] = ContextMembers.Table,
                [DecimalTuple.Type] = DecimalTuple.Table,
                [LocalContext.Type] = LocalContext.Table,
            },
        };
    }

    private static Value SetContext(ref NativeCall call)
    {
        call.Machine.ArithmeticContext = call.Object<DecimalContext>(0);
        return Value.None;
    }
}
