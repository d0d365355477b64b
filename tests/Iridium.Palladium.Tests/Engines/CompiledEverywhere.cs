using System.Runtime.CompilerServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Engines;

/// <summary>
/// <c>IRIDIUM_COMPILES=all dotnet test</c> compiles every function that is short enough before its first instruction.
/// Otherwise only hot code is compiled.
/// </summary>
internal static class CompiledEverywhere
{
    [ModuleInitializer]
    internal static void Begin() =>
        FunctionBody.CompilesAll = Environment.GetEnvironmentVariable("IRIDIUM_COMPILES") == "all";
}
