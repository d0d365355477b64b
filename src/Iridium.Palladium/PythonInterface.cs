using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Palladium.Library;
using Iridium.Palladium.Signatures;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium;

/// <summary>
/// The functions that a program offers its callers, read from its source without running it. It is immutable and
/// thread-safe.
/// </summary>
/// <remarks>
/// It knows the functions that a <c>def</c> at the top level of the main module defines. A type hint that it does not
/// understand accepts any JSON value.
/// </remarks>
internal sealed class PythonInterface
{
    private readonly Dictionary<string, PythonFunction> _byName;
    private readonly SchemaWriter _schemas;

    private PythonInterface(
        string? documentation,
        ImmutableArray<FunctionSignature> functions,
        ImmutableArray<ClassHint> classes
    )
    {
        _schemas = new SchemaWriter(classes);
        Documentation = documentation;
        Functions = [.. functions.Select(function => new PythonFunction(function, _schemas))];
        _byName = Functions.ToDictionary(function => function.Name);
    }

    /// <summary>An interface without functions, whose <see cref="Bind"/> passes JSON on unchecked.</summary>
    public static PythonInterface Empty { get; } = new(null, [], []);

    /// <summary>The main module's docstring, if it has one.</summary>
    public string? Documentation { get; }

    /// <summary>The functions whose names do not start with an underscore, in source order.</summary>
    public ImmutableArray<PythonFunction> Functions { get; }

    /// <summary>Reads the interface of a compiled program. That of an assembly program is empty.</summary>
    public static PythonInterface Of(VerifiedImage image)
    {
        var reader = new SignatureReader(OwnModulesOf(image));
        ImmutableArray<FunctionSignature> functions = reader.ReadFunctions();
        return new PythonInterface(reader.Documentation, functions, [.. reader.Classes]);
    }

    /// <summary>Returns the program's own modules with their names, the main module first.</summary>
    internal static IEnumerable<(string Name, PythonModule Module)> SourcesOf(VerifiedImage image) =>
        OwnModulesOf(image)
            .Select(module => (module.Name, new PythonModule(module.Source!, module.File, module.IsPackage)));

    private static ImmutableArray<ModuleCode> OwnModulesOf(VerifiedImage image) =>
        image.Values is { } program
            ? [.. program.Modules.Where(module => module is { IsLibrary: false, Source: not null })]
            : [];

    /// <summary>
    /// Checks JSON arguments against a function's signature, and converts them to the types that its hints name.
    /// </summary>
    /// <param name="function">
    /// The function's name. If the interface does not know it, the arguments are passed on unchecked.
    /// </param>
    /// <param name="arguments">
    /// An array of positional arguments, an object of named ones, or <see langword="default"/> for none. In an object,
    /// the keys <c>"0"</c>, <c>"1"</c> and so on are positional arguments.
    /// </param>
    /// <returns>An object to pass as the only argument of a call to that function.</returns>
    /// <exception cref="ArgumentException">
    /// The arguments do not match. The message names the argument and the expected type.
    /// </exception>
    public PythonArguments Bind(string function, JsonElement arguments)
    {
        ArgumentNullException.ThrowIfNull(function);
        return new PythonArguments(Encode(function, arguments, new HintConverter(arguments)));
    }

    internal byte[] Encode(
        string function,
        JsonElement arguments,
        HintConverter converter,
        LinkArguments? link = null
    ) => ArgumentBinder.Bind(function, _byName.GetValueOrDefault(function)?.Definition, arguments, converter, link);

    /// <summary>
    /// Returns the JSON Schemas of the classes that the functions' schemas refer to as
    /// <c>#/components/schemas/Name</c>, by name.
    /// </summary>
    public JsonObject GetClassSchemas() => _schemas.WriteClasses();
}
