using System.Collections.Frozen;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Python built-ins that would leave the sandbox. They exist so that programs can refer to them, but calling one is an
/// error, reported at compile time where possible.
/// </summary>
internal static class ForbiddenFunctions
{
    /// <summary>The reason that each function is forbidden, and an alternative.</summary>
    private static readonly FrozenDictionary<string, string> Reasons = new Dictionary<string, string>
    {
        ["help"] = "print the __doc__ of a function or class",
        ["breakpoint"] = "use the host's debugger",
    }.ToFrozenDictionary();

    public static MemberTable Table { get; } = MakeTable();

    /// <summary>Returns the error message for a call, or null if the function is allowed.</summary>
    [Bounded("The name and the reason come from a static table.")]
    public static string? MessageFor(string function) =>
        Reasons.TryGetValue(function, out string? reason) ? $"{function}() is not available: {reason}" : null;

    [Bounded("It builds a static table.")]
    private static MemberTable MakeTable()
    {
        var table = new MemberTable();
        foreach (string name in Reasons.Keys)
            table.Add(name, "*args, **kwargs", Reject);
        return table;
    }

    private static Value Reject(ref NativeCall call) =>
        call.Raise(ErrorKind.PermissionError, MessageFor(call.Function!.Name)!);
}
