using System.Runtime.CompilerServices;
using System.Text;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Linkage;

/// <summary>
/// Finds the signatures that a version was compiled against, in the format of <see cref="DeclaredParameter"/>.
/// </summary>
/// <remarks>
/// A function's signature is the docstring of its stub, so it stays with old code that an upgrade retains. Those of the
/// methods of host objects are in the documentation of a stub module's top-level code, with an empty line after each.
/// The main module has those of the declared events to which it subscribes in the same way.
/// </remarks>
internal static class HostSignatures
{
    /// <summary>Precedes the type of an event in its name, which no function or method can have.</summary>
    public const string EventPrefix = "event ";

    /// <summary>Precedes the contract in the signature of an event.</summary>
    public const string EventStart = "<event>\n";

    private static readonly ConditionalWeakTable<ProgramCode, Table> Tables = [];

    /// <summary>Returns the name under which a method is found, which no function can have.</summary>
    public static string NameOfMethod(string hostClass, string method) => $"{hostClass}:{method}";

    public static bool IsEvent(string name) => name.StartsWith(EventPrefix, StringComparison.Ordinal);

    /// <summary>Returns the documentation that has the signatures of methods or events; null for none.</summary>
    public static string? Format(IEnumerable<(string Name, string Signature)> methods) =>
        string.Join("\n\n", methods.Select(method => $"{method.Name}\n{method.Signature}".TrimEnd())) is [_, ..] text
            ? text
            : null;

    /// <summary>Returns a version's signatures by the qualified names of their functions.</summary>
    public static IReadOnlyDictionary<string, string> Of(ProgramCode program) => TableOf(program).ByName;

    /// <returns>Null if the image has none for that function.</returns>
    public static string? Find(VerifiedImage image, string name) =>
        image.Values is { } program ? Of(program).GetValueOrDefault(name) : null;

    /// <summary>
    /// Returns the signature of the function that a machine is asking for; null if its image has none.
    /// </summary>
    public static string? OfRequest(ValueMachine machine, string name)
    {
        Table table = TableOf(machine.Program);
        // The stub that asks can be an older one than the version's. That of an async function is the second frame.
        if (table.Retained.Count > 0)
            foreach (TracebackEntry frame in machine.Introspection.CallsOf(default, limit: 2))
                if (table.Retained.TryGetValue((name, frame.Function), out string? older))
                    return older;
        return table.ByName.GetValueOrDefault(name);
    }

    /// <summary>Returns the signature of a stub that is older than the version's; null for any other.</summary>
    public static string? OfRetained(FunctionBody stub) =>
        TableOf(stub.Program).Retained.GetValueOrDefault((HostImports.NameOf(stub.Program, stub.Code), stub.Number));

    /// <returns>Null if the function is not a stub.</returns>
    public static string? OfStub(FunctionBody function) =>
        HostImports.IsHostFunction(function.Program, function.Code)
            ? OfRetained(function)
                ?? Of(function.Program).GetValueOrDefault(HostImports.NameOf(function.Program, function.Code))
            : null;

    public static string HashOf(ProgramCode program) =>
        Convert.ToHexString(Hashes.Instance.Sha256(Encoding.UTF8.GetBytes(string.Join('\n', Of(program)))), 0, 8);

    private static Table TableOf(ProgramCode program) => Tables.GetValue(program.Base, Read);

    private static Table Read(ProgramCode program)
    {
        var table = new Table([], []);
        foreach (FunctionBody function in program.Functions)
        {
            FunctionCode code = function.Code;
            string? recorded = code.Documentation < 0 ? null : program.Constants[code.Documentation].String;
            if (HostImports.IsHostFunction(program, code))
            {
                string name = HostImports.NameOf(program, code);
                recorded ??= "";
                // The version's own functions come first.
                if (!table.ByName.TryAdd(name, recorded))
                    table.Retained[(name, function.Number)] = recorded;
            }
            else if (code.IsTopLevel && recorded is not null)
            {
                foreach (string[] method in recorded.Split("\n\n").Select(text => text.Split('\n', 2)))
                    table.ByName.TryAdd(method[0], method.ElementAtOrDefault(1) ?? "");
            }
        }
        return table;
    }

    private sealed record Table(
        Dictionary<string, string> ByName,
        Dictionary<(string Name, int Function), string> Retained
    );
}
