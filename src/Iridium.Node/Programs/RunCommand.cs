using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Configuration;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Iridium.Node.Text;
using Iridium.Palladium;
using Iridium.Runtime.Prompt;
using Iridium.Vm.Execution;
using Iridium.Vm.Jit;
using Iridium.Vm.Values;
using Limits = Iridium.Vm.Isa.Limits;

namespace Iridium.Node.Programs;

/// <summary>The JSON output of <c>iridium run</c>. The registers are empty for Python.</summary>
public sealed record ProgramOutcome(
    string File,
    string Stop,
    int Code,
    string? Fault,
    long Instructions,
    string Output,
    string Errors,
    ImmutableArray<int> Registers,
    ImmutableArray<double> Floats
);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    WriteIndented = false,
    NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals
)]
[JsonSerializable(typeof(ProgramOutcome))]
internal sealed partial class ProgramJson : JsonSerializerContext;

/// <summary>
/// Runs one program to its end in this process: <c>iridium order.py</c>. Only a script that imports <c>iridium</c> gets
/// an actor system; see <see cref="HostedScript"/>.
/// </summary>
/// <param name="input">The program's standard input.</param>
/// <param name="output">Receives the program's output or, with <paramref name="json"/>, one object at the end.</param>
/// <param name="errors">Receives errors and crash reports.</param>
/// <param name="isTerminal">
/// Whether the output is a terminal, on which the program's control characters are escaped.
/// </param>
public sealed class RunCommand(TextReader input, TextWriter output, TextWriter errors, bool json, bool isTerminal)
{
    /// <summary>The user's configuration file, if there is one.</summary>
    public Config? Config { get; init; }

    /// <summary>The packages and data files that the options name.</summary>
    public PythonDependencies Dependencies { get; init; } = PythonDependencies.None;

    /// <summary>The instruction limit; <see langword="null"/> for none.</summary>
    public long? Fuel { get; init; }

    /// <summary>The program's environment variables, as <c>NAME=value</c>.</summary>
    public IReadOnlyList<string> Environment { get; init; } = [];

    /// <summary>
    /// Called after an interruption. If it returns a token for the next one, a Python program gets a KeyboardInterrupt,
    /// which it can catch. Otherwise the program is stopped.
    /// </summary>
    public Func<CancellationToken?> Rearm { get; init; } = () => null;

    /// <param name="arguments">The program's arguments.</param>
    public ExitCode Run(string path, ImmutableArray<string> arguments, CancellationToken interrupted)
    {
        VmOptions options = Config is null ? new VmOptions() : new IridiumOptions().ReadHocon(Config).Vm;
        Limits limits = LimitsOf(options);
        if (LoadedProgram.Load(path, errors, limits, Dependencies) is not { } file)
            return ExitCode.NotAProgram;
        TextWriter printed = json ? new StringWriter() : output;
        TextWriter messages = json ? new StringWriter() : errors;
        var host = new ConsoleHost(new LineReader(input), printed, messages, isTerminal) { Environment = Environment };
        if (HostedScript.IsNeededFor(file.Image, Config))
            return RunHosted(new ProgramImage(path, file.Image.ToBytes()), arguments, host, interrupted);
        limits = limits with { InstructionFuel = Math.Min(limits.InstructionFuel, Fuel ?? long.MaxValue) };
        var machine = Machine.Create(file.Image, limits, Guid.NewGuid());
        machine.Backstop = new ThreadBackstop();
        // sys.argv[0] is the program's name.
        host.Arguments = machine is AssemblyMachine ? arguments : [path, .. arguments];
        ImmutableArray<VmEvent> events = [VmEvent.Started(machine, DateTimeOffset.UtcNow)];
        RunResult result;
        try
        {
            result = Finish(machine, EngineFor(options), host, interrupted);
        }
        catch (HostFailureException failure)
        {
            host.Flush();
            errors.WriteLine(
                $"iridium: {path} was stopped by a failure of the host, not of the program. {failure.Message}"
            );
            return ExitCode.Internal;
        }
        if (result.Ended)
            events = events.Add(VmEvent.Ended(machine, result, DateTimeOffset.UtcNow));
        if (json)
        {
            messages.Write(ReasonOf(path, machine, result));
            ProgramOutcome outcome = OutcomeOf(path, result, machine.FuelUsed, host);
            if (machine is AssemblyMachine assembly)
                outcome = outcome with { Registers = [.. assembly.Registers], Floats = [.. assembly.FloatRegisters] };
            WriteJson(outcome);
        }
        else
        {
            Report(path, machine, host, result, events);
        }
        return machine is PythonMachine { Values.WasInterrupted: true }
            ? ExitCode.Interrupted
            : CodeOf(result, interrupted);
    }

    private ExitCode RunHosted(
        ProgramImage image,
        ImmutableArray<string> arguments,
        ConsoleHost console,
        CancellationToken interrupted
    )
    {
        var script = new HostedScript(console, Config ?? Config.Empty, Fuel ?? long.MaxValue);
        var options = new SpawnOptions { Arguments = arguments, Environment = Environment };
        HostedOutcome outcome = script.RunAsync(image, options, interrupted).GetAwaiter().GetResult();
        RunResult result = outcome.Exit?.Result ?? default;
        if (!result.Ended)
            console.FreshLine();
        console.Flush();
        foreach (ProgramTimer timer in outcome.DroppedTimers)
            console.Errors.WriteSanitized(
                $"The timer for {timer.Function}() of {timer.Program} was dropped: only a node waits for timers."
            );
        console.Errors.Write(
            outcome.Exit switch
            {
                null when interrupted.IsCancellationRequested => "Interrupted.\n",
                null => $"The script and its programs were stopped after {outcome.Fuel} instructions: the fuel "
                    + $"limit (--fuel) is {Fuel}.\n",
                { Crash: { } crash } => crash.Traceback ?? crash.ToText(),
                _ => "",
            }
        );
        if (json)
            WriteJson(OutcomeOf(image.File, result, outcome.Fuel, console));
        return CodeOf(result, interrupted);
    }

    private static ExitCode CodeOf(RunResult result, CancellationToken interrupted) =>
        result.Stop switch
        {
            _ when !result.Ended => interrupted.IsCancellationRequested ? ExitCode.Interrupted : ExitCode.Crashed,
            Stop.Crashed => ExitCode.Crashed,
            // A process exit code has only eight bits.
            Stop.Halted => (ExitCode)(result.Code & 0xFF),
            _ => ExitCode.Stopped,
        };

    /// <summary>Returns the limits of a machine that the tool creates itself.</summary>
    internal static Limits LimitsOf(VmOptions vm) =>
        new()
        {
            HeapBytes = vm.MaxHeapBytes,
            StackSlots = vm.MaxStackSlots,
            OutputBytes = vm.Output.Total,
        };

    /// <summary>The program continues in the interpreter while its hot code is compiled on another thread.</summary>
    internal static IEngine EngineFor(VmOptions options) =>
        options.Jit ? new JitEngine(compile => Task.Run(compile)) : Interpreter.Instance;

    private RunResult Finish(Machine machine, IEngine engine, ConsoleHost host, CancellationToken interrupted)
    {
        List<VmEffect> effects = [];
        while (true)
        {
            RunResult result = engine.Run(machine, Math.Min(machine.Limits.SliceFuel, FuelLeft(machine)), effects);
            host.Perform(effects);
            try
            {
                if (result.Ended || FuelLeft(machine) <= 0)
                    return result;
                interrupted.ThrowIfCancellationRequested();
                host.Serve(machine, interrupted);
            }
            catch (OperationCanceledException)
            {
                if (Rearm() is not { } next || !machine.Interrupt())
                    return result with { Stop = Stop.OutOfFuel };
                interrupted = next;
            }
        }
    }

    private long FuelLeft(Machine machine) => Fuel is { } limit ? limit - machine.FuelUsed : long.MaxValue;

    private void Report(
        string path,
        Machine machine,
        ConsoleHost host,
        RunResult result,
        ImmutableArray<VmEvent> events
    )
    {
        bool isPython = machine is PythonMachine;
        if (!isPython || !result.Ended)
            host.FreshLine();
        host.Flush();
        if (machine is PythonMachine { Values.WasReportedByExceptHook: true })
            return;
        errors.Write(ReasonOf(path, machine, result));
        if (isPython)
            return;
        if (result.Stop == Stop.Crashed)
        {
            errors.Write(CrashReport.Of(machine, events).ToText());
            return;
        }
        if (result.Ended)
            output.WriteLine($"The program {result.ToText()}.");
        var assembly = (AssemblyMachine)machine;
        output.Write(CrashReport.RegisterText(assembly.Registers, assembly.FloatRegisters));
        output.Flush();
    }

    /// <summary>
    /// Returns why the program did not complete; <see langword="null"/> if it did, or if its crash report explains it.
    /// </summary>
    private string? ReasonOf(string path, Machine machine, RunResult result)
    {
        if (!result.Ended)
        {
            return FuelLeft(machine) > 0
                ? "Interrupted.\n"
                : $"{PythonTraceback.LocationOf(machine)}The program was stopped after {machine.FuelUsed} "
                    + $"instructions: the fuel limit (--fuel) is {Fuel}.\n";
        }
        if (LimitTexts.Traceback(machine) is not { } traceback)
            return null;
        // Repeat the exception after a long traceback, because users read the last line first.
        return result.Stop != Stop.Raised
            ? traceback
            : $"{traceback}{Path.GetFileName(path)} ended with {PythonTraceback.MessageOf(machine).Split('\n')[0]}\n";
    }

    private static ProgramOutcome OutcomeOf(string path, RunResult result, long fuel, ConsoleHost captured) =>
        new(
            path,
            result.Ended ? result.Stop.ToString() : "Interrupted",
            result.Code,
            result.Fault == Fault.None ? null : result.Fault.ToString(),
            fuel,
            $"{captured.Output}",
            $"{captured.Errors}",
            [],
            []
        );

    private void WriteJson(ProgramOutcome outcome)
    {
        output.WriteLine(JsonSerializer.Serialize(outcome, ProgramJson.Default.ProgramOutcome));
        output.Flush();
    }
}
