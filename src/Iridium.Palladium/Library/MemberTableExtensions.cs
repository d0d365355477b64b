using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Returns NotImplemented for operands that it does not support. One of them is the receiver.</summary>
internal delegate Value BinaryOperator(ref NativeCall call, Value left, Value right);

/// <summary>A native function that returns None, or throws.</summary>
internal delegate void NativeAction(ref NativeCall call);

/// <summary>Adds the kinds of method that many types have.</summary>
internal static class MemberTableExtensions
{
    /// <summary>Adds a method such as <c>__add__</c>, and its reflected form <c>__radd__</c>.</summary>
    public static void AddOperator(this MemberTable table, [Bounded("A literal.")] string name, BinaryOperator apply)
    {
        string parameters = name == "pow" ? "self, value, mod=None, /" : "self, value, /";
        table.Add($"__{name}__", parameters, (ref call) => apply(ref call, call[0], call[1]));
        table.Add($"__r{name}__", parameters, (ref call) => apply(ref call, call[1], call[0]));
    }

    public static void Add(this MemberTable table, string name, string parameters, NativeAction action) =>
        table.Add(name, parameters, (ref call) =>
        {
            action(ref call);
            return Value.None;
        });
}
