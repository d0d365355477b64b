using System.CommandLine;
using System.Globalization;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Node.Terminal;

namespace Iridium.Node.Commands;

/// <summary>
/// The commands that need no node: <c>run</c>, <c>check</c>, <c>test</c>, <c>build</c> and <c>debug</c>.
/// </summary>
/// <param name="variable">Reads an environment variable.</param>
internal sealed class StandaloneCommands(Func<string, string?> variable)
{
    private readonly DependencyOptions _dependencies = new();

    private readonly ValueOption<string[]> _environment = new(
        "--env",
        "NAME[=value]",
        "Set an environment variable for the program, or pass yours on with a name alone. It sees no others"
    );

    private readonly TextOption _fuel = new("--fuel", "count", "Stop the program after this many instructions");

    public Argument<string> File { get; } =
        new("program")
        {
            Description =
                "A Python, assembly or image file, or - for standard input. Later arguments are passed to the program",
        };

    public Command[] Create(SettingOptions settings)
    {
        Option[] common = settings.Of(nameof(NodeSettings.ConfigFile), nameof(NodeSettings.Output));
        return
        [
            new LocalCommand(
                "run",
                "Run a program without a node, with limits and environment variables",
                [File, _fuel, _environment, .. common, .. _dependencies.All],
                run => RunAsync(run, run.Get(File))
            ),
            Check(settings.Of(nameof(NodeSettings.Output))),
            Test(common),
            Build(),
            new LocalCommand(
                "debug",
                "Step backward and forward through a Python script or an archived program (debug ARCHIVE [NAME]), "
                    + "or run assembly step by step",
                [File, .. _dependencies.All],
                DebugAsync
            ),
        ];
    }

    public Task<ExitCode> RunAsync(Invocation run, string file) =>
        Interruption.RunAsync(signal =>
        {
            var command = new RunCommand(
                StandardStreams.Input,
                run.Output,
                run.Errors,
                run.Settings.Json,
                isTerminal: !Console.IsOutputRedirected
            )
            {
                Config = run.Settings.ConfigFile is null ? null : run.Settings.File.Config,
                Fuel = FuelOf(run.Words),
                Dependencies = _dependencies.Read(run.Words),
                Environment = [.. (run.Get(_environment) ?? []).Select(WithValue).OfType<string>()],
                Rearm = signal.Rearm,
            };
            return Task.FromResult(command.Run(file, run.Arguments, signal.Token));
        });

    private LocalCommand Check(Option[] common)
    {
        var files = new ListArgument("programs", "Python or assembly files, or folders that contain them")
        {
            Arity = ArgumentArity.OneOrMore,
        };
        var allWarnings = new FlagOption(
            PackageWarnings.Option,
            "Print each warning in imported packages, instead of one line for each package"
        );
        return new(
            "check",
            "Report the errors in programs without running them",
            [files, allWarnings, .. common, .. _dependencies.All],
            run =>
                new CheckCommand(run.Output, run.Errors, run.Settings.Json, run.Get(allWarnings))
                {
                    Dependencies = _dependencies.Read(run.Words),
                }.Run([.. run.Get(files)])
        );
    }

    private LocalCommand Test(Option[] common)
    {
        var files = new ListArgument("files", "Files, folders, or file::test") { DefaultValueFactory = _ => ["."] };
        var names = new TextOption("-k", "words", "Run only the tests whose names match: -k \"cart and not slow\"");
        return new(
            "test",
            "Run pytest-style or unittest-style tests from files, or from test_*.py in folders",
            [files, names, _fuel, .. common, .. _dependencies.All],
            TestAsync
        );

        Task<ExitCode> TestAsync(Invocation run)
        {
            string filter = run.Get(names) ?? "";
            if (TestFilter.Matches(filter, "") is null)
                throw new UserErrorException(
                    $"`{filter}` is not a valid test filter",
                    "option -k",
                    "use `-k \"cart and not slow\"`"
                );
            VmOptions vm = new IridiumOptions().ReadHocon(run.Settings.File.Config).Vm;
            var limits = new Palladium.Limits
            {
                Memory = vm.MaxHeapBytes,
                Output = vm.Output.Total,
                Fuel = FuelOf(run.Words) ?? Palladium.Limits.Default.Fuel,
            };
            var command = new TestCommand(run.Output, run.Errors, run.Settings.Json, limits)
            {
                Filter = filter,
                Dependencies = _dependencies.Read(run.Words),
            };
            return Interruption.RunAsync(signal => Task.FromResult(command.Run([.. run.Get(files)], signal.Token)));
        }
    }

    private LocalCommand Build()
    {
        var source = new TextArgument("program", "A Python or assembly file");
        var image = new Option<string>("--image", "-o")
        {
            Description = "The file to write; the default is the program's name with the extension .pie",
        };
        var show = new FlagOption(
            "--show",
            "Print the instructions under their source lines instead of writing a file"
        );
        return new(
            "build",
            "Compile a program to an image that any node can run",
            [source, image, show, .. _dependencies.All],
            run =>
                BuildCommand.Run(
                    run.Get(source),
                    run.Get(image),
                    run.Get(show),
                    run.Output,
                    run.Errors,
                    _dependencies.Read(run.Words)
                )
        );
    }

    /// <remarks>Ctrl+C stops the running program. At the debugger's prompt it ends the process.</remarks>
    private async Task<ExitCode> DebugAsync(Invocation run)
    {
        string file = run.Get(File);
        var input = new LineReader(StandardStreams.Input);
        var host = new ConsoleHost(input, run.Output, run.Errors, isTerminal: !Console.IsOutputRedirected);
        var console = new DebugConsole(host, prompts: !Console.IsInputRedirected);
        Console.CancelKeyPress += (_, pressed) => pressed.Cancel = console.Interrupt();
        return RecordedDebugCommand.CanOpen(file)
            ? await new RecordedDebugCommand(console, _dependencies.Read(run.Words)).RunAsync(file, run.Arguments)
            : new DebugCommand(console, _dependencies.Read(run.Words)).Run(file, run.Arguments);
    }

    private string? WithValue(string name) =>
        name.Contains('=') ? name
        : variable(name) is { } value ? $"{name}={value}"
        : null;

    private long? FuelOf(ParseResult words) =>
        words.GetValue(_fuel) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long count) && count > 0 ? count
        : throw new UserErrorException(
            $"`{text}` is not a number of instructions",
            "option --fuel",
            "use `--fuel 10000000`"
        );
}
