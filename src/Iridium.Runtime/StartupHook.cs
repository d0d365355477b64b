using Iridium.Runtime;

/// <summary>
/// Turns the application's own executable into a worker. A self-contained application has no <c>dotnet</c> command, so
/// its node starts the executable again, with this assembly in <c>DOTNET_STARTUP_HOOKS</c>. .NET requires this type's
/// name.
/// </summary>
internal static class StartupHook
{
    /// <summary>Never returns, so that the application's <c>Main</c> does not run.</summary>
    public static void Initialize() => Environment.Exit(WorkerProgram.Main());
}
