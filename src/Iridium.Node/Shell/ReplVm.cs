using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Palladium.Errors;
using Iridium.Vm.Execution;
using Iridium.Vm.Interactive;

namespace Iridium.Node.Shell;

/// <summary>
/// The machine behind a prompt, without I/O: it takes what the session says, appends what it answers to
/// <see cref="Replies"/>, and runs a slice whenever its actor gives it one, as long as <see cref="IsRunning"/>.
/// </summary>
internal sealed class ReplVm
{
    private readonly VmOptions _options;
    private readonly IEngine _engine;
    private readonly Random _random;
    private readonly InteractiveProgram _program;
    private InteractivePython? _python;
    private Machine _machine;
    private VmRunner? _run;
    private OutputRateLimiter _rateLimiter;
    private int _evaluation;

    public ReplVm(VmOptions options, IEngine engine, Guid id, Random random, ClockReading now)
    {
        _options = options;
        _engine = engine;
        _random = random;
        _program = new InteractiveProgram(options.Limits, id: id);
        _machine = _program.Machine;
        _rateLimiter = new OutputRateLimiter(options.Output.Rate, options.Output.Burst, now.Monotonic);
    }

    public List<object> Replies { get; } = [];

    /// <summary>Made when it is first asked for: many sessions are assembly alone.</summary>
    private InteractivePython Python => _python ??= new InteractivePython(_options.Limits, _program.Machine.Id);

    /// <summary>Whether the evaluation wants more slices. One that waits for a line of input does not.</summary>
    public bool IsRunning => _run is { WantsLine: false, WantsHost: false };

    /// <summary>The machine, while it waits for another program; else null.</summary>
    public Machine? Caller => _run is { WantsHost: true } ? _machine : null;

    /// <summary>Names in a text that programs may have: nothing else here is called so.</summary>
    public ImmutableArray<string> UnknownNames(ReplVmMessages.Typed typed) =>
        _run is not null || IsAssembly(typed.Source) || (!typed.IsWhole && !InteractivePython.IsCompleteInput(typed.Source))
            ? []
            : Python.UnknownNames(typed.Source);

    /// <param name="programs">Names in the text that programs have.</param>
    public void OnTyped(ReplVmMessages.Typed typed, ImmutableArray<string> programs, ClockReading now)
    {
        if (_run is not null) return;
        if (IsAssembly(typed.Source))
        {
            OnRun(new ReplVmMessages.Run(typed.Evaluation, typed.Source, "line", []), now);
            return;
        }
        _evaluation = typed.Evaluation;
        if (!typed.IsWhole && !InteractivePython.IsCompleteInput(typed.Source))
        {
            Replies.Add(new ReplVmMessages.WantsMore(_evaluation));
            return;
        }
        ImmutableArray<SourceError> errors = Python.Append(typed.Source);
        foreach (string program in errors.IsEmpty ? programs : []) Python.AddProgram(program);
        if (errors.IsEmpty) Start(Python.Machine, [], now);
        else Replies.Add(new ReplVmMessages.Rejected(_evaluation, [.. errors.Select(error => error.ToText())]));
    }

    private bool IsAssembly(string source) => TypedLanguage.IsAssembly(
        source, word => InteractivePython.IsPythonName(word) || _python?.HasVariable(word) == true);

    public void OnRun(ReplVmMessages.Run run, ClockReading now)
    {
        if (_run is not null) return;
        _evaluation = run.Evaluation;
        AppendResult appended = _program.Append(run.Source, run.Name, run.Include);
        if (!appended.Succeeded)
        {
            Replies.Add(
                new ReplVmMessages.Rejected(_evaluation, [.. appended.Diagnostics.Select(error => error.ToText())]));
        }
        else if (!appended.IsReady)
        {
            Replies.Add(new ReplVmMessages.Ended(_evaluation, new RunResult(Stop.RanOff, Fault.None, 0, 0), null));
        }
        else
        {
            Start(_program.Machine, run.Arguments, now);
        }
    }

    /// <summary>Runs one slice.</summary>
    /// <returns>How long to wait before the next one.</returns>
    public TimeSpan Slice(ClockReading now)
    {
        if (_run is not { } run || !IsRunning) return TimeSpan.Zero;
        SliceOutcome outcome = run.Slice(now);
        foreach (string chunk in OutputChunks.Of(outcome.Output, _options.Output.Chunk))
        {
            Replies.Add(new ReplVmMessages.Printed(_evaluation, chunk));
        }
        if (run.State.Ended) Finish(run, ReportOf(run));
        else if (run.WantsLine) Replies.Add(new ReplVmMessages.WantsLine(_evaluation));
        return outcome.Wait;
    }

    public void OnInput(ReplVmMessages.Input input)
    {
        if (_run is { WantsLine: true } run && input.Evaluation == _evaluation) run.Input(input.Line);
    }

    public void OnStop(ReplVmMessages.Stop stop)
    {
        if (_run is { } run && stop.Evaluation == _evaluation) Finish(run, null);
    }

    public void OnGetState(ReplVmMessages.GetState get)
    {
        Machine machine = _program.Machine;
        Replies.Add(new ReplVmMessages.State(get.Request, get.Part switch
        {
            VmPart.Registers => new VmView.Registers(
                [.. machine.Registers], [.. machine.FloatRegisters],
                machine.ProgramCounter, machine.EqualFlag, machine.Remainder, machine.LoopCounter,
                machine.Stack.Length, machine.HeapBytes),
            VmPart.Program => new VmView.Program(_program.Listing()),
            VmPart.Symbols => new VmView.Symbols(_program.Symbols.Symbols),
            VmPart.Variables => new VmView.Variables(_python?.Variables() ?? []),
            _ => throw new ArgumentOutOfRangeException(nameof(get), get.Part, null),
        }));
    }

    public ImmutableArray<string> Complete(string typed) => Python.Complete(typed);

    public void OnClear(ReplVmMessages.Clear clear)
    {
        bool idle = _run is null;
        if (idle && clear.Part == VmPart.Registers) _program.ClearRegisters();
        else if (idle && clear.Part == VmPart.Program) _program.Clear();
        else if (idle) Reset();
        Replies.Add(new ReplVmMessages.Cleared(clear.Request, clear.Part, idle));
    }

    private void Reset()
    {
        _program.Reset();
        _python = null;
    }

    private void Start(Machine machine, ImmutableArray<string> arguments, ClockReading now)
    {
        _machine = machine;
        _run = new VmRunner(machine, _engine, _options.SliceFuel, arguments, _random, _rateLimiter);
        _run.Start(now);
    }

    /// <summary>Why the program did not end as it should, or null.</summary>
    private string? ReportOf(VmRunner run) =>
        _machine.Values is not null ? Programs.LimitTexts.Traceback(_machine)
            : run.State.Stop == Stop.Crashed ? run.Report().ToText()
            : null;

    private void Finish(VmRunner run, string? report)
    {
        _rateLimiter = run.RateLimiter;
        _run = null;
        RunResult result = run.State;
        // The last statement of a text in Python is no end that is worth a word.
        if (_machine.Values is not null && result is { Stop: Stop.Halted, Code: 0 })
            result = result with { Stop = Stop.RanOff };
        Replies.Add(new ReplVmMessages.Ended(_evaluation, result, report));
    }
}
