using System.Collections.Immutable;
using Iridium.Node.Options;
using Iridium.Palladium;

namespace Iridium.Node.Commands;

/// <summary>A parsed command line.</summary>
public abstract record Invocation
{
    private Invocation() { }

    /// <summary>The packages and data files, for a command that compiles Python.</summary>
    public PythonDependencies Dependencies { get; init; } = PythonDependencies.None;

    /// <summary>Run a node, with a shell or as a daemon.</summary>
    public sealed record Node(SettingResolver Settings) : Invocation;

    /// <summary>Run a program to its end, without a node.</summary>
    /// <param name="Arguments">The program's arguments.</param>
    /// <param name="Fuel">The instruction limit; <see langword="null"/> for none.</param>
    public sealed record RunProgram(string File, ImmutableArray<string> Arguments, long? Fuel, SettingResolver Settings)
        : Invocation
    {
        /// <summary>The program's environment variables, as <c>NAME=value</c>.</summary>
        public ImmutableArray<string> Environment { get; init; } = [];
    }

    /// <summary>Run a program in the debugger, without a node.</summary>
    public sealed record Debug(string File, ImmutableArray<string> Arguments) : Invocation;

    /// <summary>Report the errors in programs without running them.</summary>
    public sealed record Check(ImmutableArray<string> Files, bool AllWarnings, SettingResolver Settings) : Invocation;

    /// <summary>Run the tests in files or folders.</summary>
    /// <param name="Fuel">
    /// The instruction limit of each test; <see langword="null"/> for the default limit of a call.
    /// </param>
    /// <param name="Filter">The <c>-k</c> expression; empty for all tests.</param>
    public sealed record Test(ImmutableArray<string> Paths, long? Fuel, string Filter, SettingResolver Settings)
        : Invocation;

    /// <summary>Compile a program to an image.</summary>
    /// <param name="Image">The file to write; <see langword="null"/> to derive it from the program's name.</param>
    /// <param name="IsShown">Whether to print the instructions instead.</param>
    public sealed record Build(string File, string? Image, bool IsShown) : Invocation;

    /// <summary>Run a cluster of several nodes on this machine.</summary>
    public sealed record Dev(int Nodes, SettingResolver Settings, bool IsDemo = false) : Invocation;

    /// <summary>Serve MCP on the standard streams, with a node of its own.</summary>
    public sealed record Mcp(SettingResolver Settings) : Invocation;

    /// <summary>Send a command to a running node's HTTP API.</summary>
    public sealed record Pbm(string Endpoint, IReadOnlyList<string> Words, SettingResolver Settings) : Invocation;

    /// <summary>Run a command that is a client of the HTTP API.</summary>
    /// <param name="RunAsync">
    /// Takes whether to print JSON, standard output, standard error, and the interruption.
    /// </param>
    public sealed record Client(
        Func<bool, TextWriter, TextWriter, CancellationToken, Task<ExitCode>> RunAsync,
        SettingResolver Settings
    ) : Invocation;

    /// <summary>Create an admin token directly in the store.</summary>
    public sealed record CreateAdminToken(string Name, SettingResolver Settings) : Invocation;

    /// <summary>Create or migrate the store's schema.</summary>
    /// <param name="PrintsScript">Whether to print the SQL instead of running it.</param>
    public sealed record MigrateStore(bool PrintsScript, SettingResolver Settings) : Invocation;

    /// <summary>Check the store for damage.</summary>
    /// <param name="Tenant">The only tenant to check; <see langword="null"/> for all.</param>
    public sealed record VerifyStore(string? Tenant, bool Repairs, SettingResolver Settings) : Invocation;

    /// <summary>Create certificates for nodes.</summary>
    public sealed record Certs(string Folder, string[] Nodes, string[] Hosts, bool Replaces) : Invocation;

    /// <summary>Say why a node with these settings does not join.</summary>
    public sealed record Doctor(SettingResolver Settings) : Invocation;

    /// <summary>The command line is invalid.</summary>
    public sealed record Rejected(UserError Error) : Invocation;

    /// <summary>Help or the version was requested, and has been printed.</summary>
    public sealed record Completed(ExitCode Code) : Invocation;
}
