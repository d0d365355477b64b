using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Configuration;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Iridium.Palladium;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Limits = Iridium.Vm.Isa.Limits;

namespace Iridium.Node.Programs;

/// <summary>How a program ended, for scripts. A Python program has no registers.</summary>
public sealed record ProgramOutcome(
    string File, string Stop, int Code, string? Fault, long Instructions, string Output, string Errors,
    ImmutableArray<int> Registers, ImmutableArray<double> Floats);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = false,
    NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals)]
[JsonSerializable(typeof(ProgramOutcome))]
internal sealed partial class ProgramJson : JsonSerializerContext;

/// <summary>Runs one program to its end in this process, without a node: <c>iridium hello.iasm</c>,
/// <c>iridium order.py</c>.</summary>
/// <param name="input">Answers the lines a program asks for.</param>
/// <param name="output">What the program prints; with <paramref name="json"/>, one object when it has ended.</param>
/// <param name="errors">Why it was not run, or how it crashed.</param>
/// <param name="isTerminal">A person's terminal obeys control characters, so a program's are made visible
/// there.</param>
public sealed class RunCommand(
    TextReader input, TextWriter output, TextWriter errors, TimeProvider time, Random random, bool json, bool isTerminal)
{
    /// <summary>The user's configuration file, if there is one.</summary>
    public Config? Config { get; init; }

    /// <summary>Instructions after which the program is ended; null for none.</summary>
    public long? Fuel { get; init; }

    /// <summary>The program's environment variables, as <c>NAME=value</c>.</summary>
    public IReadOnlyList<string> Environment { get; init; } = [];

    /// <summary>
    /// Asked after an interruption. If it gives a token for the next one, a program in Python gets a KeyboardInterrupt,
    /// which it may catch; else the program is ended.
    /// </summary>
    public Func<CancellationToken?> Rearm { get; init; } = () => null;

    /// <param name="arguments">What the program can ask for.</param>
    public ExitCode Run(string path, ImmutableArray<string> arguments, CancellationToken interrupted)
    {
        Limits limits = (Config is null ? new VmOptions() : RuntimeOptions.From(Config).Vm).ToLimits();
        if (LoadedProgram.Load(path, errors, limits) is not { } file) return ExitCode.NotAProgram;
        if (PythonListing.Imports(file.Image, "iridium")) return RunHosted(path, file.Image, arguments, interrupted);
        var machine = new Machine(file.Image, limits) { Id = NewId() };
        using var printed = new StringWriter();
        using var complained = new StringWriter();
        var host = new ConsoleHost(new LineReader(input), json ? printed : output, json ? complained : errors, time, random, isTerminal)
        {
            // As everywhere with Python: the first is the program's own name.
            Arguments = machine.Values is null ? arguments : [path, .. arguments],
            Environment = Environment,
        };
        ImmutableArray<VmEvent> events = [VmEvent.Started(machine, time.GetUtcNow())];
        RunResult result = Finish(machine, host, interrupted);
        if (result.Ended) events = events.Add(VmEvent.Ended(machine, result, time.GetUtcNow()));
        if (json)
        {
            if (ReasonOf(path, machine, result) is { } reason) complained.Write(reason);
            ProgramOutcome outcome = OutcomeOf(path, result, machine.FuelUsed, printed, complained);
            WriteJson(machine.Values is null ? outcome with { Registers = [.. machine.Registers], Floats = [.. machine.FloatRegisters] } : outcome);
        }
        else
        {
            Report(path, machine, host, result, events);
        }
        return machine.Values is { WasInterrupted: true } ? ExitCode.Interrupted : CodeOf(result, interrupted);
    }

    private ExitCode RunHosted(string path, VerifiedImage image, ImmutableArray<string> arguments, CancellationToken interrupted)
    {
        using var printed = new StringWriter();
        using var complained = new StringWriter();
        TextWriter messages = json ? complained : errors;
        var console = new ConsoleHost(new LineReader(input), json ? printed : output, messages, time, random, isTerminal);
        HostedOutcome outcome = new HostedScript(console, Config ?? Config.Empty, Fuel ?? long.MaxValue)
            .RunAsync(new ProgramImage(path, image.ToBytes()), new SpawnOptions { Arguments = arguments, Environment = Environment }, interrupted)
            .GetAwaiter().GetResult();
        RunResult result = outcome.Exit?.Result ?? default;
        if (!result.Ended) console.FreshLine();
        console.Flush();
        foreach (ProgramTimer timer in outcome.DroppedTimers)
            messages.WriteLine(TextSanitizer.Of($"The timer for {timer.Function}() of {timer.Program} was dropped: only a node waits for timers."));
        messages.Write(outcome.Exit switch
        {
            null when interrupted.IsCancellationRequested => "Interrupted.\n",
            null => $"The script and its programs were stopped after {outcome.Fuel} instructions: --fuel allows {Fuel}.\n",
            { Crash: { } crash } => crash.Traceback ?? crash.ToText(),
            _ => "",
        });
        if (json) WriteJson(OutcomeOf(path, result, outcome.Fuel, printed, complained));
        return CodeOf(result, interrupted);
    }

    private static ExitCode CodeOf(RunResult result, CancellationToken interrupted) => result.Stop switch
    {
        _ when !result.Ended => interrupted.IsCancellationRequested ? ExitCode.Interrupted : ExitCode.Crashed,
        Stop.Crashed => ExitCode.Crashed,
        // A shell sees the low byte of what a program says.
        Stop.Halted => (ExitCode)(result.Code & 0xFF),
        _ => ExitCode.Stopped,
    };

    private RunResult Finish(Machine machine, ConsoleHost host, CancellationToken interrupted)
    {
        List<VmEffect> effects = [];
        var engine = new JitEngine();
        var calls = new StandaloneCalls(machine, host);
        while (true)
        {
            RunResult result = engine.Run(machine, Math.Min(machine.Limits.SliceFuel, FuelLeft(machine)), effects);
            host.Perform(effects);
            try
            {
                if (result.Ended || FuelLeft(machine) <= 0) return result;
                interrupted.ThrowIfCancellationRequested();
                if (machine.PendingRequest is not { } request) continue;
                if (request.Kind == HostRequestKind.Function) calls.Complete(interrupted);
                else machine.Reply(host.AnswerTo(request, interrupted));
            }
            catch (OperationCanceledException)
            {
                if (Rearm() is not { } next || !machine.Interrupt())
                    return result with { Stop = Stop.OutOfFuel };
                interrupted = next;
            }
        }
    }

    private long FuelLeft(Machine machine) => Fuel is { } most ? most - machine.FuelUsed : long.MaxValue;

    private void Report(string path, Machine machine, ConsoleHost host, RunResult result, ImmutableArray<VmEvent> events)
    {
        bool isPython = machine.Values is not null;
        if (!isPython || !result.Ended) host.FreshLine();
        host.Flush();
        if (machine.Values is { WasReportedByExceptHook: true }) return;
        if (ReasonOf(path, machine, result) is { } reason)
        {
            errors.Write(reason);
            if (isPython) return;
        }
        else if (isPython)
        {
            return;
        }
        if (result.Stop == Stop.Crashed)
        {
            errors.Write(CrashReport.Of(machine, events).ToText());
            return;
        }
        if (result.Ended)
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"The program {result.ToText()}."));
        output.Write(CrashReport.RegisterText(machine.Registers, machine.FloatRegisters));
        output.Flush();
    }

    /// <summary>Why it did not come to its end, or null if it did, or says so in its crash report.</summary>
    private string? ReasonOf(string path, Machine machine, RunResult result)
    {
        if (!result.Ended)
        {
            return FuelLeft(machine) > 0
                ? "Interrupted.\n"
                : $"{PythonTraceback.LocationOf(machine)}The program was ended after {machine.FuelUsed} instructions: --fuel allows it {Fuel}.\n";
        }
        if (machine.Values is null || LimitTexts.Traceback(machine) is not { } traceback) return null;
        // Below a long traceback people look at the last line.
        return result.Stop != Stop.Raised ? traceback
            : $"{traceback}{Path.GetFileName(path)} ended with {PythonTraceback.MessageOf(machine).Split('\n')[0]}\n";
    }

    private static ProgramOutcome OutcomeOf(string path, RunResult result, long fuel, StringWriter printed, StringWriter complained) => new(
        path, result.Ended ? result.Stop.ToString() : "Interrupted", result.Code,
        result.Fault == Fault.None ? null : result.Fault.ToString(), fuel, printed.ToString(), complained.ToString(), [], []);

    private void WriteJson(ProgramOutcome outcome)
    {
        output.WriteLine(JsonSerializer.Serialize(outcome, ProgramJson.Default.ProgramOutcome));
        output.Flush();
    }

    private Guid NewId()
    {
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        return new Guid(bytes);
    }
}
