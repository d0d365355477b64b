using System.Text.Json;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Names;
using Iridium.Palladium.Signatures;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Tests;

/// <summary>Runs the compiler's front end on a source.</summary>
internal static class Sources
{
    public static string SampleFolder { get; } = Path.Combine(AppContext.BaseDirectory, "Samples");

    public static string ErrorsOf(string source, string name = "demo.py") =>
        string.Join("\n", PythonScript.Compile(source, name).Errors.Select(error => error.ToText()));

    /// <summary>A placeholder for any imported module.</summary>
    public static PythonModule AnyModule(string name) =>
        new("def __getattr__(name): return name", name + ".py", isPackage: true);

    public static NameTable? Read(string source, string name, out SourceError[] errors)
    {
        var list = new ErrorList(new SourceText(source, name));
        Module module = Parser.Parse(list);
        NameTable? names = list.Count == 0 ? NameTable.Build(module, list) : null;
        errors = list.Sorted();
        return names;
    }

    /// <summary>Binds JSON as a worker does. Pass the result as the only argument of a call.</summary>
    public static CallData Bind(this PythonInterface code, string function, JsonElement arguments) =>
        new(code.Bind(function, arguments, new HintConverter(arguments)));
}
