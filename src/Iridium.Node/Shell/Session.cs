using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Actors.Engine.Protocol;
using Iridium.Node.Options;
using Iridium.Node.Text;

namespace Iridium.Node.Shell;

/// <summary>
/// The logic of a shell session, as a state machine without I/O: every input appends to <see cref="Effects"/>, which
/// <see cref="ReplActor"/> performs in order. Lines execute one at a time. While one waits for an evaluation or a
/// reply, later lines are queued, and the prompt returns when the queue is empty.
/// </summary>
/// <remarks>
/// <code>
///                 code, !load_file                evaluation ends, or foreground timeout on an interactive screen
///     ready  ------------------------->  evaluation  --------------------------------------------->  ready
///       |  \  !spawn, !ps, !kill, !registers ...  ->  request  ->  reply or timeout  ->  ready
///       |   \  !load_file, !spawn without a file  ->  the next line is a path (still ready)
///       |    \ the program requests input  ->  the next line is its input (still ready)
///       +--- !quit, end of input  ->  closed
/// </code>
/// </remarks>
internal sealed partial class Session
{
    /// <summary>Bounds the memory of a session whose input arrives faster than it executes.</summary>
    private const int MaxQueuedLines = 1000;

    private readonly ShellOptions _options;
    private readonly bool _isInteractive;
    private readonly BackgroundOutput _background;
    private readonly Queue<string> _queue = new();
    private readonly Queue<string> _history = new();
    private int _historyStart = 1;
    private bool _isPrompted;
    private bool _hasInputEnded;
    private bool _isEndTimerStarted;
    private bool _wasAliasConflictShown;
    private Wait _wait = Wait.Nothing;
    private InputMode _mode = InputMode.Line;

    public Session(ShellOptions options, bool isInteractive)
    {
        _options = options;
        _isInteractive = isInteractive;
        _background = new BackgroundOutput(options, isInteractive, Effects);
    }

    private enum Wait
    {
        Nothing,
        Evaluation,
        Reply,
    }

    /// <summary>How the next line is interpreted.</summary>
    private enum InputMode
    {
        Line,

        /// <summary>As a continuation of an incomplete statement.</summary>
        Continuation,

        /// <summary>As the path that a command asked for.</summary>
        Path,

        /// <summary>As input for the running evaluation.</summary>
        Input,

        /// <summary>As a command for the history debugger.</summary>
        History,
    }

    public List<SessionEffect> Effects { get; } = [];

    /// <summary>A closed session gets no further input, because its actor has stopped.</summary>
    public bool IsClosed { get; private set; }

    public void Start()
    {
        Print(Texts.Banner);
        if (_options.FirstLine is { } line)
            _queue.Enqueue(line);
        RunPending();
    }

    public void OnLine(string text)
    {
        if (_hasInputEnded)
            return;
        _isPrompted = false;
        if (_queue.Count < MaxQueuedLines)
            _queue.Enqueue(text);
        else
            Print("Too many lines are queued; this line was discarded.", TextStyle.Bad);
        RunPending();
    }

    /// <summary>Handles Ctrl+C: stops the evaluation or cancels the request, and discards the queued lines.</summary>
    public void OnInterrupt()
    {
        _queue.Clear();
        _isPrompted = false;
        bool wasWaiting =
            _request is not null || _mode is InputMode.Path or InputMode.Continuation or InputMode.History;
        CancelRequest();
        _mode = InputMode.Line;
        _pathCommand = null;
        if (_isEvaluating)
        {
            InterruptEvaluation();
        }
        else if (wasWaiting)
        {
            _typed = null;
            Print("Canceled.", TextStyle.Quiet);
        }
        RunPending();
    }

    /// <summary>Closes an interactive session at once. A non-interactive one executes its queued lines first.</summary>
    public void OnInputEnded()
    {
        _hasInputEnded = true;
        if (_isInteractive)
            Quit();
        else
            RunPending();
    }

    public void OnTimer(SessionTimer timer)
    {
        switch (timer)
        {
            case SessionTimer.Foreground when _wait == Wait.Evaluation:
                FlushEvaluation();
                Print("The program is still running. Ctrl+C or !kill stops it.", TextStyle.Warning);
                _wait = Wait.Nothing;
                break;
            case SessionTimer.Request when _request is { } request:
                CancelRequest();
                Write(ReplyTexts.TimedOut(request, TimeoutOf(request)));
                break;
            case SessionTimer.OutputBatch:
                _background.OnBatchTimer();
                break;
            case SessionTimer.Suppressed:
                _background.ReportSuppressed();
                break;
            case SessionTimer.EndOfInput:
                Quit();
                break;
        }
        RunPending();
    }

    /// <param name="now">A monotonic time, for the rate limit.</param>
    public void OnProgramUpdate(ProgramId program, IProgramUpdate update, TimeSpan now)
    {
        _background.OnUpdate(program, update, now);
        RunPending();
    }

    public void OnSubscriptionEnded(ProgramId program, string? error)
    {
        _background.OnSubscriptionEnded(program, error);
        RunPending();
    }

    /// <param name="now">A monotonic time, for the rate limit.</param>
    public void OnNodeEvent(NodeEvent nodeEvent, TimeSpan now)
    {
        switch (nodeEvent)
        {
            // Joined follows a moment after Joining.
            case MemberChanged { Change: not MemberChange.Joining } changed:
                _background.Notify(Texts.MemberChanged(changed), now);
                break;
            case AliasTaken taken when !_wasAliasConflictShown:
                _wasAliasConflictShown = true;
                Print(Texts.AliasTaken(taken.Alias, taken.Holder), TextStyle.Bad);
                break;
            case StoreUnavailable unavailable:
                _background.Notify(ScreenLine.Of(Texts.StoreUnavailable(unavailable.Reason), TextStyle.Warning), now);
                break;
        }
    }

    private void RunPending()
    {
        while (!IsClosed && _wait == Wait.Nothing && _queue.TryDequeue(out string? line))
            Execute(line);
        if (IsClosed || _wait != Wait.Nothing)
            return;
        if (_hasInputEnded)
            FinishInput();
        else if (!_isPrompted)
            ShowPrompt();
    }

    private void ShowPrompt()
    {
        _isPrompted = true;
        string prompt = _mode switch
        {
            InputMode.Continuation => Texts.ContinuationPrompt,
            InputMode.Path => Texts.PathPrompt,
            InputMode.Input => _inputPrompt,
            InputMode.History => $"({_debuggedProgram}) ",
            _ => Texts.Prompt,
        };
        Do(new SessionEffect.Prompt(prompt));
    }

    private void Execute(string line)
    {
        _isPrompted = false;
        if (line.Length > _options.MaxLineLength)
        {
            Print(Texts.LineTooLong(_options.MaxLineLength), TextStyle.Bad);
            return;
        }
        InputMode mode = _mode;
        _mode = InputMode.Line;
        switch (mode)
        {
            case InputMode.Continuation:
                AddToHistory(line);
                Evaluate(line);
                break;
            case InputMode.Path:
                ExecuteWithPath(line);
                break;
            case InputMode.Input:
                WriteInput(line);
                break;
            case InputMode.History:
                Send(new ShellRequest.HistoryCommand(_debuggedProgram, line));
                break;
            default:
                ExecuteLine(CommandParser.Parse(line), line);
                break;
        }
    }

    private void FinishInput()
    {
        InputMode mode = _mode;
        _mode = InputMode.Line;
        if (mode == InputMode.Input)
        {
            WriteInput(null);
        }
        else if (mode == InputMode.Continuation && _typed is { } typed)
        {
            StartEvaluation(new PromptSource.Typed(typed, IsComplete: true));
        }
        else if (!_background.HasPrograms)
        {
            Quit();
        }
        else if (!_isEndTimerStarted)
        {
            // Background programs get a grace period to finish their output.
            _isEndTimerStarted = true;
            Do(new SessionEffect.StartTimer(SessionTimer.EndOfInput, _options.EndOfInputWait));
        }
    }

    private void Quit()
    {
        _background.ReportSuppressed();
        if (_isInteractive || !_hasInputEnded)
            Print(Texts.Farewell);
        IsClosed = true;
        Do(new SessionEffect.Close(0));
    }

    private void AddToHistory(string line)
    {
        _history.Enqueue(line);
        if (_history.Count <= _options.HistoryLines)
            return;
        _history.Dequeue();
        _historyStart++;
    }

    private void Do(SessionEffect effect) => Effects.Add(effect);

    private void Print(string text, TextStyle style = TextStyle.Plain) => Write(ScreenLine.Lines(text, style));

    private void Write(ImmutableArray<ScreenLine> lines)
    {
        if (!lines.IsEmpty)
            Do(new SessionEffect.Write(lines));
    }
}
