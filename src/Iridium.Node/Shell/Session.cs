using System.Collections.Immutable;

namespace Iridium.Node.Shell;

/// <summary>
/// What a session does with what is typed, answered and heard, as a state machine without I/O: every input appends
/// to <see cref="Effects"/>, which its actor carries out in order. Lines are carried out one after another: while one
/// waits for an evaluation of the machine, an answer or a file, those typed behind it wait as well, and the prompt
/// comes back when all are done.
/// </summary>
/// <remarks>
/// <code>
///                 assembly, !load_file            evaluation ended; on an interactive screen, timeout over
///     ready  ------------------------->  evaluation  --------------------------------------------->  ready
///       |  \  !spawn, !ps, !kill, cluster, !registers ...  ->  answer  -> answered, overdue ->  ready
///       |   \  !load_file, !spawn without a file  ->  the next line is a path (still ready)
///       |    \ the program wants a line  ->  the next line is its input (still ready)
///       +--- !quit, end of input  ->  closed
/// </code>
/// </remarks>
internal sealed partial class Session(ShellOptions settings, bool isInteractive)
{
    private const int QueuedLines = 1000;

    private readonly Queue<string> _queue = new();
    private readonly Queue<string> _history = new();
    private int _historyStart = 1;
    private bool _isPrompted;
    private bool _isInputOver;
    private Wait _wait = Wait.Nothing;
    private InputMode _next = InputMode.Line;
    private TimeSpan _now;

    private enum Wait
    {
        Nothing,

        /// <summary>The machine's evaluation.</summary>
        Evaluation,

        /// <summary>An answer of the node, the machine or the file reader.</summary>
        Answer,
    }

    private enum InputMode
    {
        Line,

        /// <summary>More of the text that was typed so far.</summary>
        More,

        /// <summary>The path that a command asked for.</summary>
        Path,

        /// <summary>A line for the program that runs.</summary>
        Input,

        /// <summary>A command for the past of a durable program.</summary>
        History,
    }

    public List<SessionEffect> Effects { get; } = [];

    public bool IsClosed { get; private set; }

    public void Start()
    {
        Print(Texts.Banner);
        if (settings.FirstLine is { } line) _queue.Enqueue(line);
        RunPending();
    }

    public void OnLine(string text, TimeSpan now)
    {
        if (!Begin(now) || _isInputOver) return;
        _isPrompted = false;
        if (_queue.Count < QueuedLines) _queue.Enqueue(text);
        else Print(Texts.TooManyLines, TextStyle.Bad);
        RunPending();
    }

    /// <summary>Ctrl+C: what runs is stopped, what is waited for is forgotten, what was typed ahead too.</summary>
    public void OnInterrupt(TimeSpan now)
    {
        if (!Begin(now)) return;
        _queue.Clear();
        _isPrompted = false;
        if (_evaluation is { } evaluation)
        {
            Do(new SessionEffect.ToMachine(new ReplVmMessages.Stop(evaluation)));
            if (_next == InputMode.Input) _next = InputMode.Line;
            _wait = Wait.Evaluation;
        }
        else if (_wait == Wait.Answer || _next is InputMode.Path or InputMode.More or InputMode.History)
        {
            (_typed, _next) = (null, InputMode.Line);
            Forget();
            Print(Texts.Forgotten, TextStyle.Quiet);
        }
        RunPending();
    }

    /// <summary>No more lines will come. A person who hung up is gone; a script has its last lines carried
    /// out.</summary>
    public void OnInputEnded(TimeSpan now)
    {
        if (!Begin(now)) return;
        _isInputOver = true;
        if (isInteractive) Quit();
        else RunPending();
    }

    public void OnTimer(SessionTimer timer, TimeSpan now)
    {
        if (!Begin(now)) return;
        switch (timer)
        {
            case SessionTimer.Foreground when _wait == Wait.Evaluation:
                FlushEvaluation();
                Print(Texts.StillRunning, TextStyle.Warning);
                _wait = Wait.Nothing;
                break;
            case SessionTimer.Answer when _wait == Wait.Answer:
                OnOverdue();
                break;
            case SessionTimer.Followed:
                ShowFollowed();
                break;
            case SessionTimer.Suppressed:
                ReportSuppressed();
                break;
            case SessionTimer.EndOfInput:
                Quit();
                break;
        }
        RunPending();
    }

    /// <summary>Whether there is anything left to do.</summary>
    private bool Begin(TimeSpan now)
    {
        _now = now;
        return !IsClosed;
    }

    private void RunPending()
    {
        while (!IsClosed && _wait == Wait.Nothing && _queue.TryDequeue(out string? line)) Execute(line);
        if (IsClosed || _wait != Wait.Nothing) return;
        if (_isInputOver) FinishInput();
        else if (!_isPrompted) ShowPrompt();
    }

    private void ShowPrompt()
    {
        _isPrompted = true;
        Do(new SessionEffect.Prompt(_next switch
        {
            InputMode.More => Texts.MorePrompt,
            InputMode.Path => Texts.PathPrompt,
            InputMode.Input => _inputPrompt,
            InputMode.History => Texts.HistoryPrompt(_past),
            _ => Texts.Prompt,
        }));
    }

    private void Execute(string line)
    {
        _isPrompted = false;
        if (line.Length > settings.MaxLineLength)
        {
            Print(Texts.LineTooLong(settings.MaxLineLength), TextStyle.Bad);
            return;
        }
        switch (_next)
        {
            case InputMode.More:
                _next = InputMode.Line;
                Remember(line);
                Evaluate(line);
                break;
            case InputMode.Path:
                _next = InputMode.Line;
                ExecuteWithPath(line);
                break;
            case InputMode.Input:
                _next = InputMode.Line;
                SendInput(line);
                break;
            case InputMode.History:
                _next = InputMode.Line;
                GoThrough(_past, new HistoryActor.Typed(line));
                break;
            default:
                ExecuteCommand(CommandParser.Parse(line), line);
                break;
        }
    }

    // A script that ended may have left programs in the background; they have a moment to say what they have to say.
    private void FinishInput()
    {
        if (_next == InputMode.Input)
        {
            _next = InputMode.Line;
            SendInput(null);
        }
        else if (_typed is { } typed && _next == InputMode.More)
        {
            _next = InputMode.Line;
            StartEvaluation(number => new ReplVmMessages.Typed(number, typed, IsWhole: true));
        }
        else if (_background.Count == 0 && _followed.Count == 0)
        {
            Quit();
        }
        else if (!_isEndTimerStarted)
        {
            _isEndTimerStarted = true;
            Do(new SessionEffect.StartTimer(SessionTimer.EndOfInput, settings.EndOfInputWait));
        }
    }

    private void Quit()
    {
        if (IsClosed) return;
        ReportSuppressed();
        if (isInteractive || !_isInputOver) Print(Texts.Farewell);
        IsClosed = true;
        Do(new SessionEffect.Close(0));
    }

    private void Remember(string line)
    {
        _history.Enqueue(line);
        if (_history.Count <= settings.HistoryLines) return;
        _history.Dequeue();
        _historyStart++;
    }

    private void Do(SessionEffect effect) => Effects.Add(effect);

    private void Print(string text, TextStyle style = TextStyle.Plain) => Write(ScreenLine.Lines(text, style));

    private void Write(ImmutableArray<ScreenLine> lines)
    {
        if (!lines.IsEmpty) Do(new SessionEffect.Write(lines));
    }
}
