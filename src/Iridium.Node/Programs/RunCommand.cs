using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Iridium.Palladium;
using Iridium.Vm.Execution;
using Limits = Iridium.Vm.Isa.Limits;
using Iridium.Vm.Jit;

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
    private bool _areOthersOutOfFuel;

    public Limits Limits { get; init; } = Limits.Default;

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
        if (LoadedProgram.Load(path, errors, Limits) is not { } file) return ExitCode.NotAProgram;
        Limits limits = Limits with { InstructionFuel = Math.Min(Limits.InstructionFuel, Fuel ?? long.MaxValue) };
        var machine = new Machine(file.Image, limits) { Id = NewId(), Backstop = new ThreadBackstop() };
        using var printed = new StringWriter();
        using var complained = new StringWriter();
        var host = new ConsoleHost(new LineReader(input), json ? printed : output, json ? complained : errors, time, random, isTerminal)
        {
            // As everywhere with Python: the first is the program's own name.
            Arguments = machine.Values is null ? arguments : [path, .. arguments],
            Environment = Environment,
        };
        ImmutableArray<VmEvent> events = [VmEvent.Started(machine, time.GetUtcNow())];
        RunResult result;
        try
        {
            result = Finish(machine, host, interrupted);
        }
        catch (HostFailureException failure)
        {
            host.Flush();
            errors.WriteLine($"iridium: {path} was stopped by a failure of the host, not of the program. {failure.Message}");
            return ExitCode.Internal;
        }
        if (result.Ended) events = events.Add(VmEvent.Ended(machine, result, time.GetUtcNow()));
        if (json)
        {
            if (ReasonOf(path, machine, result) is { } reason) complained.Write(reason);
            WriteJson(path, machine, result, printed.ToString(), complained.ToString());
        }
        else
        {
            Report(path, machine, host, result, events);
        }
        return machine.Values is { WasInterrupted: true } ? ExitCode.Interrupted : CodeOf(result, interrupted);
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
        using var calls = new ScriptCalls(machine, host, Fuel ?? long.MaxValue);
        while (true)
        {
            RunResult result = engine.Run(machine, Math.Min(machine.Limits.SliceFuel, FuelLeft(machine)), effects);
            host.Perform(effects);
            try
            {
                if (result.Stop == Stop.Halted) calls.Finish(errors, interrupted);
                if (result.Ended || FuelLeft(machine) <= 0) return result;
                interrupted.ThrowIfCancellationRequested();
                if (machine.PendingRequest is not { } request) continue;
                if (request.Kind == HostRequestKind.Function) calls.Answer(request, interrupted);
                else machine.Reply(host.AnswerTo(request, interrupted));
            }
            catch (OperationCanceledException)
            {
                _areOthersOutOfFuel = !interrupted.IsCancellationRequested;
                if (_areOthersOutOfFuel || Rearm() is not { } next || !machine.Interrupt())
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
        if (_areOthersOutOfFuel) return $"The programs that it started were ended: --fuel allows them {Fuel} instructions.\n";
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

    private void WriteJson(string path, Machine machine, RunResult result, string printed, string complained)
    {
        bool isPython = machine.Values is not null;
        var outcome = new ProgramOutcome(
            path, result.Ended ? result.Stop.ToString() : "Interrupted", result.Code,
            result.Fault == Fault.None ? null : result.Fault.ToString(), machine.FuelUsed, printed, complained,
            isPython ? [] : [.. machine.Registers], isPython ? [] : [.. machine.FloatRegisters]);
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
