using System.Collections.Immutable;
using System.Text.Json;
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
    private readonly Dictionary<string, FunctionSignature> _byName;

    private PythonInterface(ImmutableArray<ModuleCode> modules)
    {
        var reader = new SignatureReader(modules);
        Documentation = reader.Documentation;
        Functions = reader.ReadFunctions();
        Schemas = new SchemaWriter(reader.Classes);
        _byName = Functions.ToDictionary(function => function.Name);
    }

    /// <summary>An interface without functions, whose <see cref="Bind"/> passes JSON on unchecked.</summary>
    public static PythonInterface Empty { get; } = new([]);

    /// <summary>The main module's docstring, if it has one.</summary>
    public string? Documentation { get; }

    /// <summary>The functions whose names do not start with an underscore, in source order.</summary>
    public ImmutableArray<FunctionSignature> Functions { get; }

    public SchemaWriter Schemas { get; }

    /// <summary>Reads the interface of a compiled program. That of an assembly program is empty.</summary>
    public static PythonInterface Of(VerifiedImage image) => new(OwnModulesOf(image));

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
    /// <returns>The serialized arguments.</returns>
    /// <exception cref="ArgumentException">
    /// The arguments do not match. The message names the argument and the expected type.
    /// </exception>
    public byte[] Bind(string function, JsonElement arguments, HintConverter converter, LinkArguments? link = null) =>
        new ArgumentBinder(function, converter, link).Bind(_byName.GetValueOrDefault(function), arguments);
}
