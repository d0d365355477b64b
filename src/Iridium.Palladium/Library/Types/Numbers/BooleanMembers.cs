using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The members that <c>bool</c> overrides from <c>int</c>.</summary>
internal static class BooleanMembers
{
    public static MemberTable Table { get; } = MakeTable();

    private static MemberTable MakeTable()
    {
        var table = new MemberTable { { "__new__", "cls, object=False, /", New } };
        AddOperation(table, "and", static (left, right) => left & right);
        AddOperation(table, "or", static (left, right) => left | right);
        AddOperation(table, "xor", static (left, right) => left ^ right);
        return table;
    }

    [Bounded("It builds a static table.")]
    private static void AddOperation(MemberTable table, string name, Func<bool, bool, bool> combine)
    {
        foreach (string method in (string[])[$"__{name}__", $"__r{name}__"])
            table.Add(method, "self, value, /", (ref call) => Combine(ref call, method, combine));
    }

    private static Value New(ref NativeCall call) =>
        Conditions.TryTruth(call[1], out bool truth) ? truth : call.Defer("truth_of", call[1]);

    /// <summary>Returns a bool for two bools, and uses integer arithmetic otherwise.</summary>
    private static Value Combine(ref NativeCall call, string method, Func<bool, bool, bool> combine) =>
        call[0].IsBoolean && call[1].IsBoolean
            ? combine(call[0].Bits != 0, call[1].Bits != 0)
            : ((NativeFunction)IntegerMembers.Table.Members[method].Ref!).Code(ref call);
}
