using System.Collections.Immutable;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Linkage;

/// <summary>Finds the host functions that a program needs.</summary>
internal static class HostImports
{
    /// <summary>Returns their qualified names, as in <see cref="HostFunctions.Names"/>, in ordinal order.</summary>
    /// <remarks>
    /// The compiler includes only those functions of a stub that the program can reach. Those of old code are left out,
    /// or a program that an upgraded one starts would stall for them.
    /// </remarks>
    internal static ImmutableArray<string> Of(VerifiedImage image) =>
        image.Values is not { } program
            ? []
            :
            [
                .. program
                    .Functions.Select(function => function.Code)
                    .Where(function => function.Retained is null && IsHostFunction(program, function))
                    .Select(function => NameOf(program, function))
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ];

    internal static string NameOf(ProgramCode program, FunctionCode stub) =>
        $"{program.Modules[stub.Module].Name}.{stub.Name}";

    /// <summary>Whether a function is defined at the top level of a stub module.</summary>
    internal static bool IsHostFunction(ProgramCode program, FunctionCode function) =>
        program.Modules[function.Module].File.EndsWith(".pyi", StringComparison.OrdinalIgnoreCase)
        && (function.Kind & (FunctionKind.Module | FunctionKind.ClassBody)) == 0
        && function.QualifiedName == function.Name
        && !function.Name.StartsWith('<');
}
