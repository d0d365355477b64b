using System.Collections.Frozen;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Built-in functions of Python that reach out of the program. They exist, so that they can be named; a call is an error,
/// which the compiler reports before the program runs if it can.
/// </summary>
internal static class ForbiddenFunctions
{
    private const string NoCode = "programs cannot run texts as code";

    /// <summary>Why each is refused, and what to do instead.</summary>
    private static readonly FrozenDictionary<string, string> Reasons = new Dictionary<string, string>
    {
        ["open"] = "programs have no files; ask the host for a function that reads or writes what you need",
        ["eval"] = NoCode,
        ["exec"] = NoCode,
        ["compile"] = NoCode,
        ["__import__"] = "imports are decided before the run; write `import name`",
        ["help"] = "print the __doc__ of a function or class",
        ["breakpoint"] = "use the debugger of the host",
    }.ToFrozenDictionary();

    public static MemberTable Table { get; } = MakeTable();

    /// <summary>What is said about a call, or null if the function is not refused.</summary>
    public static string? MessageFor(string function) =>
        Reasons.TryGetValue(function, out string? reason) ? $"{function}() is not available: {reason}" : null;

    private static MemberTable MakeTable()
    {
        var table = new MemberTable();
        foreach (string name in Reasons.Keys) table.Add(name, "*args, **kwargs", Reject);
        return table;
    }

    private static Value Reject(ref NativeCall call) =>
        call.Raise(ErrorKind.PermissionError, MessageFor(call.Function!.Name)!);
}
