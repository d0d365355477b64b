using System.Runtime.CompilerServices;

namespace Iridium.Tests;

/// <summary>
/// The isolation of the nodes that tests start, in this process or as child processes. Starting a worker takes longer
/// than most tests, so they run programs in process unless they ask for workers. Set the variable to <c>dedicated</c>
/// to run any test with workers, as <c>.ci/run</c> does for some.
/// </summary>
internal static class TestIsolation
{
    public const string Variable = "IRIDIUM_DEFAULT_ISOLATION";

    public static string Default => Environment.GetEnvironmentVariable(Variable)!;

    [ModuleInitializer]
    internal static void Initialize() =>
        Environment.SetEnvironmentVariable(Variable, Environment.GetEnvironmentVariable(Variable) ?? "in-process");
}
