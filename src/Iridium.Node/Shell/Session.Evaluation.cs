using System.Collections.Immutable;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;

namespace Iridium.Node.Shell;

/// <summary>The session's own machine: one evaluation at a time, from a line or a file to its end.</summary>
internal sealed partial class Session
{
    private readonly OutputLines _evaluationOutput = new();
    private int? _evaluation;
    private int _lastEvaluation;

    private string _inputPrompt = "";

    /// <summary>The lines of a text that has not ended.</summary>
    private string? _typed;

    /// <summary>What the machine says.</summary>
    public void OnMachine(object message, TimeSpan now)
    {
        if (!Begin(now)) return;
        switch (message)
        {
            case ReplVmMessages.Printed printed when printed.Evaluation == _evaluation:
                Write([.. _evaluationOutput.Add(printed.Text)
                    .Select(line => ScreenLine.Of(line.Text, TextStyle.Output))]);
                break;
            case ReplVmMessages.WantsLine wants when wants.Evaluation == _evaluation:
                AskForInput();
                break;
            case ReplVmMessages.Rejected rejected when rejected.Evaluation == _evaluation:
                foreach (string error in rejected.Errors) Print(error, TextStyle.Bad);
                EndEvaluation();
                break;
            case ReplVmMessages.WantsMore wants when wants.Evaluation == _evaluation:
                string? typed = _typed;
                EndEvaluation();
                (_typed, _next) = (typed, InputMode.More);
                break;
            case ReplVmMessages.Ended ended when ended.Evaluation == _evaluation:
                ShowEnd(ended);
                EndEvaluation();
                break;
            case ReplVmMessages.State seen when IsAwaited(seen.Request):
                Answered();
                Show(seen.View);
                break;
            case ReplVmMessages.Cleared cleared when IsAwaited(cleared.Request):
                Answered();
                ShowCleared(cleared);
                break;
        }
        RunPending();
    }

    /// <summary>The machine itself failed, which no program can bring about; it was started anew, empty.</summary>
    public void OnMachineLost(string reason, TimeSpan now)
    {
        if (!Begin(now)) return;
        Print(Texts.MachineLost(reason), TextStyle.Bad);
        if (_wait == Wait.Answer) Forget();
        if (_evaluation is not null) EndEvaluation();
        RunPending();
    }

    /// <summary>Runs what was typed, once all of it is there.</summary>
    /// <param name="line">The next line of it.</param>
    private void Evaluate(string line)
    {
        _typed = _typed is null ? line : $"{_typed}\n{line}";
        StartEvaluation(number => new ReplVmMessages.Typed(number, _typed, IsWhole: false));
    }

    private void StartEvaluation(Func<int, object> messageFor)
    {
        if (_evaluation is not null)
        {
            Print(Texts.Busy, TextStyle.Warning);
            return;
        }
        _evaluation = ++_lastEvaluation;
        _wait = Wait.Evaluation;
        Do(new SessionEffect.ToMachine(messageFor(_lastEvaluation)));
        if (isInteractive) Do(new SessionEffect.StartTimer(SessionTimer.Foreground, settings.ForegroundTimeout));
    }

    private void AskForInput()
    {
        // What the program has asked stands before the answer.
        _inputPrompt = _evaluationOutput.Flush() is { } question ? ScreenLine.Of(question).Text : "";
        _isPrompted = false;
        _next = InputMode.Input;
        if (_wait == Wait.Evaluation) _wait = Wait.Nothing;
        else Print(Texts.WaitsForLine, TextStyle.Warning);
    }

    private void SendInput(string? line)
    {
        if (_evaluation is not { } evaluation) return;
        Do(new SessionEffect.ToMachine(new ReplVmMessages.Input(evaluation, line)));
        _wait = Wait.Evaluation;
        if (isInteractive) Do(new SessionEffect.StartTimer(SessionTimer.Foreground, settings.ForegroundTimeout));
    }

    private void EndEvaluation()
    {
        _evaluation = null;
        _typed = null;
        if (_next == InputMode.Input)
        {
            _next = InputMode.Line;
            _isPrompted = false;
        }
        if (_wait == Wait.Evaluation) _wait = Wait.Nothing;
        Do(new SessionEffect.StopTimer(SessionTimer.Foreground));
    }

    private void FlushEvaluation()
    {
        if (_evaluationOutput.Flush() is { } rest) Write([ScreenLine.Of(rest, TextStyle.Output)]);
    }

    private void ShowErrors(ImmutableArray<Diagnostic> diagnostics)
    {
        foreach (Diagnostic diagnostic in diagnostics) Print(diagnostic.ToText(), TextStyle.Bad);
    }

    private void ShowEnd(ReplVmMessages.Ended ended)
    {
        FlushEvaluation();
        if (ended.Report is { } report) Print(report, TextStyle.Bad);
        else if (Texts.EvaluationEnded(ended.Result) is { } words) Print(words.Text, words.Style);
    }

    private void Show(VmView view)
    {
        switch (view)
        {
            case VmView.Variables variables:
                if (variables.All.IsEmpty) Print(Texts.NoVariables, TextStyle.Quiet);
                else Write(Tables.Variables(variables.All));
                break;
            case VmView.Registers registers:
                Print(Texts.Registers);
                Write(Tables.Registers(registers));
                break;
            case VmView.Program program:
                if (program.Listing.Length == 0)
                {
                    Print(Texts.EmptyProgram, TextStyle.Quiet);
                    break;
                }
                Print(Texts.Program);
                Print(program.Listing);
                break;
            case VmView.Symbols symbols:
                if (symbols.Table.IsEmpty)
                {
                    Print(Texts.NoSymbols, TextStyle.Quiet);
                    break;
                }
                Print(Texts.Symbols);
                Write(Tables.Symbols(symbols.Table));
                break;
        }
    }

    private void ShowCleared(ReplVmMessages.Cleared cleared)
    {
        string done = cleared.Part switch
        {
            VmPart.Registers => Texts.RegistersCleared,
            VmPart.Program => Texts.ProgramCleared,
            _ => Texts.MachineReset,
        };
        Print(cleared.Done ? done : Texts.Busy, cleared.Done ? TextStyle.Quiet : TextStyle.Warning);
    }
}
