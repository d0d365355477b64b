using System.CommandLine;
using Iridium.Node.Hosting;
using Iridium.Node.Operations;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Commands;

/// <summary>The commands that start nodes, or work on their store and certificates.</summary>
internal sealed class NodeCommands(SettingOptions settings)
{
    /// <summary>Each node is a process on this computer, so a mistyped count could exhaust its memory.</summary>
    private const int MaxDevNodes = 16;

    private readonly Option[] _store = settings.Of(
        nameof(NodeSettings.Store),
        nameof(NodeSettings.ConfigFile),
        nameof(NodeSettings.DataRoot)
    );

    private readonly Option[] _node = settings.Of(
        nameof(NodeSettings.HttpPort),
        nameof(NodeSettings.LogLevel),
        nameof(NodeSettings.LogFile)
    );

    private readonly Option[] _output = settings.Of(nameof(NodeSettings.Output));

    public static Command Certs()
    {
        var nodes = new ListArgument("nodes", "A name for each node") { Arity = ArgumentArity.OneOrMore };
        var folder = new Option<string>("--dir")
        {
            Description = "The folder of the authority and the nodes' folders",
            DefaultValueFactory = _ => "certs",
        };
        var hosts = new Option<string[]>("--host")
        {
            Description = "Another name or address at which HTTPS clients reach the nodes; can be repeated",
        };
        var force = new FlagOption("--force", "Renew certificates that exist");
        return new LocalCommand(
            "certs",
            "Create a certificate authority and node certificates, for --tls",
            [nodes, folder, hosts, force],
            run =>
                new CertsCommand(run.Get(folder)!, run.Get(nodes), run.Get(hosts) ?? [], run.Get(force)).Run(run.Output)
        );
    }

    public Command Dev()
    {
        var nodes = new Option<string>("--nodes")
        {
            Description = $"The number of nodes, from 1 to {MaxDevNodes}",
            DefaultValueFactory = _ => "3",
        };
        var demo = new FlagOption("--demo", "Run a shop whose automations you can change and repair in the dashboard");
        return new LocalCommand(
            "dev",
            "Start a cluster of several nodes on this machine, and open the first one's shell",
            [nodes, demo, .. _store, .. _node, .. settings.Of(nameof(NodeSettings.ServerPort)), .. _output],
            run => RunDevAsync(run, run.Get(nodes)!, run.Get(demo))
        );
    }

    public Command Doctor() =>
        new LocalCommand(
            "doctor",
            "Say why a node with the same options does not join its cluster or is not ready",
            [.. settings.All.Except(_output)],
            run =>
                Interruption.RunAsync(signal =>
                    new DoctorCommand(run.Settings, run.Settings.File.Config, run.Output, signal.Token).RunAsync()
                )
        );

    public Command Store()
    {
        var script = new FlagOption("--script", "Print the SQL instead of running it");
        var name = new TextArgument("name", "Who uses the token, for the audit log");
        var tenant = new TextOption("--tenant", "name", "Only this tenant");
        var repair = new FlagOption(
            "--repair",
            "Correct counts, and discard damaged data that no program's state depends on"
        );
        return new Command("store", "Manage the database of named programs")
        {
            Define("migrate", "Create the store's tables, or migrate them to this version", [script], (run, store) =>
                store.MigrateAsync(run.Get(script))
            ),
            Define(
                "token",
                "Create an admin token directly in the store: for a new cluster, or to regain access",
                [name],
                (run, store) => store.CreateTokenAsync(run.Get(name))
            ),
            Define(
                "verify",
                "Check the store's checksums, gaps, references and usage; nodes can keep running",
                [tenant, repair, .. _output],
                (run, store) => store.VerifyAsync(run.Get(tenant), run.Get(repair))
            ),
        };

        LocalCommand Define(
            string verb,
            string description,
            Symbol[] symbols,
            Func<Invocation, StoreCommand, Task<ExitCode>> use
        ) =>
            new(verb, description, [.. symbols, .. _store], run =>
                Interruption.RunAsync(signal => use(run, new(run.Settings, run.Output, run.Errors, signal.Token)))
            );
    }

    private static async Task<ExitCode> RunDevAsync(Invocation run, string nodes, bool isDemo)
    {
        if (SettingFormat.ParseCount(nodes, MaxDevNodes) is not { } count)
            throw new UserErrorException(
                $"`{nodes}` is not a number of nodes",
                "option --nodes",
                $"specify a number from 1 to {MaxDevNodes}"
            );
        NodeSettings options = run.Settings with
        {
            Alias = DevCluster.AliasOf(1),
            StartCluster = true,
            Join = null,
            DaemonMode = false,
            DevNodes = count,
            IsDemo = isDemo,
            IgnoresInput = StandardStreams.HasNoInput,
        };
        if (!isDemo || options.IsDataRootExplicit)
            return await NodeApplication.Run(options);

        // The demo starts fresh each time, and leaves nothing among the user's own programs.
        DirectoryInfo scratch = Directory.CreateTempSubdirectory("iridium-demo-");
        try
        {
            return await NodeApplication.Run(options.WithDataRoot(scratch.FullName));
        }
        finally
        {
            try
            {
                scratch.Delete(recursive: true);
            }
            catch (IOException inUse)
            {
                // Windows does not delete a file that any process has open, such as a virus scanner.
                run.Errors.WriteLine($"iridium: the demo's folder {scratch.FullName} was not deleted: {inUse.Message}");
            }
        }
    }
}
