using Iridium.Actors;
using Iridium.Node.Text;

namespace Iridium.Node.Shell;

/// <summary>Evaluations in the prompt's VM: one at a time, each a line, a block or a file.</summary>
internal sealed partial class Session
{
    private readonly OutputLines _evaluationOutput = new();
    private bool _isEvaluating;
    private string _inputPrompt = "";

    /// <summary>The lines of the statement that is being typed.</summary>
    private string? _typed;

    public void OnPromptEvent(PromptEvent promptEvent)
    {
        switch (promptEvent)
        {
            case PromptEvent.Printed printed:
                Write([
                    .. _evaluationOutput.Add(printed.Text).Select(line => ScreenLine.Of(line.Text, TextStyle.Output)),
                ]);
                break;
            case PromptEvent.InputRequested:
                PromptForInput();
                break;
            case PromptEvent.Finished(PromptOutcome.Incomplete):
                string? typed = _typed;
                EndEvaluation();
                _typed = typed;
                _mode = InputMode.Continuation;
                break;
            case PromptEvent.Finished(PromptOutcome.Rejected rejected):
                foreach (string error in rejected.Errors)
                    Print(error, TextStyle.Bad);
                EndEvaluation();
                break;
            case PromptEvent.Finished(PromptOutcome.Ended ended):
                EndEvaluation();
                if (ended.Report is { } report)
                    Print(report, TextStyle.Bad);
                else if (Texts.EvaluationEnded(ended.Result) is { } message)
                    Print(message.Text, message.Style);
                break;
            case PromptEvent.Interrupted:
                EndEvaluation();
                Print(Texts.Stopped, TextStyle.Warning);
                break;
            case PromptEvent.Failed failed:
                EndEvaluation();
                Print($"This shell's VM failed and was replaced by an empty one: {failed.Reason}", TextStyle.Bad);
                break;
        }
        RunPending();
    }

    private void Evaluate(string line)
    {
        _typed = _typed is null ? line : $"{_typed}\n{line}";
        StartEvaluation(new PromptSource.Typed(_typed, IsComplete: false));
    }

    private void StartEvaluation(PromptSource source)
    {
        if (_isEvaluating)
        {
            Print(Texts.Busy, TextStyle.Warning);
            return;
        }
        _isEvaluating = true;
        Do(new SessionEffect.Evaluate(source));
        AwaitEvaluation();
    }

    private void AwaitEvaluation()
    {
        _wait = Wait.Evaluation;
        if (_isInteractive)
            Do(new SessionEffect.StartTimer(SessionTimer.Foreground, _options.ForegroundTimeout));
    }

    private void InterruptEvaluation()
    {
        Do(new SessionEffect.InterruptEvaluation());
        _wait = Wait.Evaluation;
    }

    private void PromptForInput()
    {
        // The program's unfinished line is its prompt.
        _inputPrompt = _evaluationOutput.Flush() is { } prompt ? ScreenLine.Of(prompt).Text : "";
        _isPrompted = false;
        _mode = InputMode.Input;
        if (_wait == Wait.Evaluation)
            _wait = Wait.Nothing;
        else
            Print("The program is waiting for input. It receives the next line that you type.", TextStyle.Warning);
    }

    private void WriteInput(string? line)
    {
        if (!_isEvaluating)
            return;
        Do(new SessionEffect.WriteInput(line));
        AwaitEvaluation();
    }

    private void EndEvaluation()
    {
        FlushEvaluation();
        _isEvaluating = false;
        _typed = null;
        if (_mode == InputMode.Input)
        {
            _mode = InputMode.Line;
            _isPrompted = false;
        }
        if (_wait == Wait.Evaluation)
            _wait = Wait.Nothing;
        Do(new SessionEffect.StopTimer(SessionTimer.Foreground));
    }

    private void FlushEvaluation()
    {
        if (_evaluationOutput.Flush() is { } rest)
            Write([ScreenLine.Of(rest, TextStyle.Output)]);
    }
}
