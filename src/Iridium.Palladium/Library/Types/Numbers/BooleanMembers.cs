using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The members that <c>bool</c> overrides from <c>int</c>.</summary>
internal static class BooleanMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "__new__", "cls, object=False, /", New },
            {
                "__and__",
                "self, value, /",
                static (ref call) => Combine(ref call, "__and__", static (left, right) => left & right)
            },
            {
                "__rand__",
                "self, value, /",
                static (ref call) => Combine(ref call, "__rand__", static (left, right) => left & right)
            },
            {
                "__or__",
                "self, value, /",
                static (ref call) => Combine(ref call, "__or__", static (left, right) => left | right)
            },
            {
                "__ror__",
                "self, value, /",
                static (ref call) => Combine(ref call, "__ror__", static (left, right) => left | right)
            },
            {
                "__xor__",
                "self, value, /",
                static (ref call) => Combine(ref call, "__xor__", static (left, right) => left ^ right)
            },
            {
                "__rxor__",
                "self, value, /",
                static (ref call) => Combine(ref call, "__rxor__", static (left, right) => left ^ right)
            },
        };

    private static Value New(ref NativeCall call) =>
        Conditions.TryTruth(call[1], out bool truth) ? truth : call.Defer("truth_of", call[1]);

    /// <summary>Returns a bool for two bools, and uses integer arithmetic otherwise.</summary>
    private static Value Combine(ref NativeCall call, string method, Func<bool, bool, bool> combine) =>
        call[0].IsBoolean && call[1].IsBoolean
            ? combine(call[0].Bits != 0, call[1].Bits != 0)
            : ((NativeFunction)IntegerMembers.Table.Members[method].Ref!).Code(ref call);
}
