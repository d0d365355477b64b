using Iridium.Node.Client;
using Iridium.Node.Commands;
using Iridium.Node.Hosting;
using Iridium.Node.Operations;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Node.Terminal;

namespace Iridium.Node;

/// <summary>The entry point: parses the command line, runs the command, and returns its exit code.</summary>
public static class Program
{
    public static async Task<int> Main(string[] words)
    {
        Runtime.Confinement.LinuxConfinement.ConserveAddressSpace();
        // Warm up the compiler on another core while the command line is parsed.
        if (Array.Exists(words, word => word.EndsWith(".py", StringComparison.Ordinal)))
            Palladium.Code.ProgramCompiler.WarmUp();
        StandardStreams.Open();
        // Many .NET APIs fail if the current directory has been deleted.
        if (!Directory.Exists("."))
            Environment.CurrentDirectory = Path.GetTempPath();
        try
        {
            Invocation asked = new IridiumCommand(Environment.GetEnvironmentVariable, file =>
                ConfigFile.Open(file, Environment.GetEnvironmentVariable)
            ).Read(words);
            ExitCode code = await Perform(asked);
            Console.Out.Flush();
            return (int)code;
        }
        catch (UserErrorException failure)
        {
            foreach (UserError error in failure.Errors)
                Console.Error.Write(error.ToText());
            return (int)failure.Code;
        }
        catch (OutputLostException lost)
        {
            return (int)lost.Report();
        }
        catch (Exception bug)
        {
            Console.Error.WriteLine($"iridium: internal error; please report it:\n{bug}");
            return (int)ExitCode.Internal;
        }
    }

    private static Task<ExitCode> Perform(Invocation asked) =>
        asked switch
        {
            Invocation.Node node => RunNode(node.Settings),
            Invocation.Dev dev => RunDev(dev),
            Invocation.Mcp mcp => McpService.RunAsync(Resolve(mcp.Settings), mcp.Settings.File.Config),
            Invocation.RunProgram program => Task.FromResult(RunProgram(program)),
            Invocation.Debug debug when RecordedDebugCommand.CanOpen(debug.File) => RunRecordedDebug(debug),
            Invocation.Debug debug => Task.FromResult(RunDebug(debug)),
            Invocation.Check check => Task.FromResult(
                new CheckCommand(Console.Out, Console.Error, Resolve(check.Settings).Json, check.AllWarnings)
                {
                    Dependencies = check.Dependencies,
                }.Run(check.Files)
            ),
            Invocation.Test test => Task.FromResult(RunTests(test)),
            Invocation.Build build => Task.FromResult(
                BuildCommand.Run(build.File, build.Image, build.IsShown, Console.Out, Console.Error, build.Dependencies)
            ),
            Invocation.Pbm pbm => RunInterruptibly(interrupted =>
                PbmClient.RunAsync(
                    pbm.Endpoint,
                    pbm.Words,
                    Environment.GetEnvironmentVariable(ApiClient.TokenVariable),
                    Resolve(pbm.Settings).Json,
                    Console.Out,
                    Console.Error,
                    interrupted
                )
            ),
            Invocation.Client client => RunInterruptibly(interrupted =>
                client.RunAsync(Resolve(client.Settings).Json, Console.Out, Console.Error, interrupted)
            ),
            Invocation.MigrateStore migrate => RunInterruptibly(interrupted =>
                StoreCommand.MigrateAsync(Resolve(migrate.Settings), migrate.PrintsScript, Console.Out, interrupted)
            ),
            Invocation.CreateAdminToken token => RunInterruptibly(interrupted =>
                StoreCommand.CreateTokenAsync(Resolve(token.Settings), token.Name, Console.Out, interrupted)
            ),
            Invocation.VerifyStore verify => RunInterruptibly(interrupted =>
                new VerifyCommand(Resolve(verify.Settings), Console.Out, Console.Error).RunAsync(
                    verify.Tenant,
                    verify.Repairs,
                    interrupted
                )
            ),
            Invocation.Certs certs => Task.FromResult(
                new CertsCommand(certs.Folder, certs.Nodes, certs.Hosts, certs.Replaces).Run(Console.Out)
            ),
            Invocation.Doctor doctor => RunInterruptibly(interrupted =>
                new DoctorCommand(
                    Resolve(doctor.Settings),
                    doctor.Settings.File.Config,
                    Console.Out,
                    interrupted
                ).RunAsync()
            ),
            Invocation.Completed completed => Task.FromResult(completed.Code),
            Invocation.Rejected rejected => throw new UserErrorException(rejected.Error),
            _ => throw new InvalidOperationException($"BUG: unknown invocation {asked}"),
        };

    private static Task<ExitCode> RunNode(SettingResolver settings) =>
        NodeApplication.Run(Resolve(settings), settings.File.Config);

    private static async Task<ExitCode> RunDev(Invocation.Dev dev)
    {
        NodeSettings options = Resolve(dev.Settings) with
        {
            Alias = DevCluster.AliasOf(1),
            StartCluster = true,
            Join = null,
            DaemonMode = false,
            DevNodes = dev.Nodes,
            IsDemo = dev.IsDemo,
            IgnoresInput = StandardStreams.HasNoInput,
        };
        // The demo starts fresh each time, and leaves nothing among the user's own programs.
        DirectoryInfo? scratch =
            dev.IsDemo && !options.IsDataRootExplicit ? Directory.CreateTempSubdirectory("iridium-demo-") : null;
        try
        {
            return await NodeApplication.Run(
                scratch is null ? options : options with { DataRoot = scratch.FullName, IsDataRootExplicit = true },
                dev.Settings.File.Config
            );
        }
        finally
        {
            if (scratch is not null)
                DeleteScratch(scratch);
        }
    }

    private static void DeleteScratch(DirectoryInfo scratch)
    {
        try
        {
            scratch.Delete(recursive: true);
        }
        catch (IOException inUse)
        {
            // Windows does not delete a file that any process has open, such as a virus scanner.
            Console.Error.WriteLine($"iridium: the demo's folder {scratch.FullName} was not deleted: {inUse.Message}");
        }
    }

    private static ExitCode RunProgram(Invocation.RunProgram program)
    {
        using var interruption = new Interruption();
        NodeSettings options = Resolve(program.Settings);
        var run = new RunCommand(
            StandardStreams.Input,
            Console.Out,
            Console.Error,
            TimeProvider.System,
            new Random(),
            options.Json,
            isTerminal: !Console.IsOutputRedirected
        )
        {
            Config = options.ConfigFile is null ? null : program.Settings.File.Config,
            Fuel = program.Fuel,
            Dependencies = program.Dependencies,
            Environment = program.Environment,
            Rearm = interruption.Rearm,
        };
        return interruption.CodeOf(run.Run(program.File, program.Arguments, interruption.Token));
    }

    private static ExitCode RunTests(Invocation.Test test)
    {
        using var interruption = new Interruption();
        Vm.Isa.Limits vm = RuntimeOptions.From(test.Settings.File.Config).Vm.ToLimits();
        var limits = new Palladium.Limits
        {
            Memory = vm.HeapBytes,
            Output = vm.OutputBytes,
            Fuel = test.Fuel ?? Palladium.Limits.Default.Fuel,
        };
        var run = new TestCommand(Console.Out, Console.Error, Resolve(test.Settings).Json, limits)
        {
            Filter = test.Filter,
            Dependencies = test.Dependencies,
        };
        return interruption.CodeOf(run.Run(test.Paths, interruption.Token));
    }

    private static ExitCode RunDebug(Invocation.Debug debug)
    {
        // Ctrl+C stops the running program. At the debugger's prompt it ends the process.
        DebugCommand run = new(
            StandardStreams.Input,
            Console.Out,
            Console.Error,
            TimeProvider.System,
            new Random(),
            isTerminal: !Console.IsOutputRedirected,
            prompts: !Console.IsInputRedirected
        )
        {
            Dependencies = debug.Dependencies,
        };
        Console.CancelKeyPress += (_, pressed) => pressed.Cancel = run.Interrupt();
        return run.Run(debug.File, debug.Arguments);
    }

    private static Task<ExitCode> RunRecordedDebug(Invocation.Debug debug)
    {
        RecordedDebugCommand run = new(
            StandardStreams.Input,
            Console.Out,
            Console.Error,
            isTerminal: !Console.IsOutputRedirected,
            prompts: !Console.IsInputRedirected
        )
        {
            Dependencies = debug.Dependencies,
        };
        Console.CancelKeyPress += (_, pressed) => pressed.Cancel = run.Interrupt();
        return run.RunAsync(debug.File, debug.Arguments);
    }

    private static async Task<ExitCode> RunInterruptibly(Func<CancellationToken, Task<ExitCode>> run)
    {
        using var interruption = new Interruption();
        return interruption.CodeOf(await run(interruption.Token));
    }

    private static NodeSettings Resolve(SettingResolver settings)
    {
        (NodeSettings? options, var errors) = settings.Resolve();
        return options ?? throw UserErrorException.Of(errors);
    }
}
