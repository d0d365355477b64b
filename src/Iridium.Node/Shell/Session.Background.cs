using Iridium.Actors;

namespace Iridium.Node.Shell;

/// <summary>What reaches a session without being asked for: programs it spawned, and nodes that come and go.</summary>
internal sealed partial class Session
{
    private readonly Dictionary<Pid, OutputLines> _background = [];
    private readonly LineRateLimiter _lineRate = new(settings.MaxLinesPerSecond);
    private bool _isEndTimerStarted;
    private bool _isToldToLeave;

    /// <summary>What a program that this session spawned says.</summary>
    public void OnProgram(object message, TimeSpan now)
    {
        if (!Begin(now)) return;
        switch (message)
        {
            case VmMessages.Printed printed when _background.TryGetValue(printed.Pid, out OutputLines? output):
                foreach ((string line, _) in output.Add(printed.Text)) ShowOutput(printed.Pid, line);
                break;
            case SessionMailbox.Dropped dropped:
                Print(Texts.Suppressed(dropped.Lines), TextStyle.Quiet);
                break;
            // Started programs start others, which are heard here as well.
            case VmMessages.Started { Run: 1 } started:
                _background.TryAdd(started.Pid, new OutputLines());
                break;
            case VmMessages.Started { Run: > 1 } started when _background.ContainsKey(started.Pid):
                Notice(ScreenLine.Of(
                    Texts.ProgramRestarted(started.Pid, started.Program, started.Run), TextStyle.Warning));
                break;
            case VmMessages.Ended ended when _background.TryGetValue(ended.Pid, out OutputLines? output):
                ShowProgramEnd(ended, output);
                break;
        }
        RunPending();
    }

    /// <summary>Something happened to a node.</summary>
    public void OnNodeEvent(ClusterMessages.NodeEvent happened, TimeSpan now)
    {
        // Who is joining has joined a moment later.
        if (!Begin(now) || happened.Change == NodeChange.Joining) return;
        Notice(Texts.NodeEvent(happened));
    }

    /// <summary>This node has to leave.</summary>
    public void OnAliasTaken(ClusterMessages.AliasTaken taken, TimeSpan now)
    {
        if (!Begin(now) || _isToldToLeave) return;
        _isToldToLeave = true;
        Print(Texts.AliasTaken(taken.Alias, taken.Holder), TextStyle.Bad);
    }

    private void ShowProgramEnd(VmMessages.Ended ended, OutputLines output)
    {
        if (output.Flush() is { } rest) ShowOutput(ended.Pid, rest);
        if (ended.RestartsIn is null) _background.Remove(ended.Pid);
        (string text, TextStyle style) = Texts.ProgramEnded(ended);
        Notice(ScreenLine.Of(text, style));
        if (ended.Crash is not { } crash) return;
        foreach (ScreenLine line in ScreenLine.Lines(Texts.Details(crash), TextStyle.Bad)) Notice(line);
    }

    private void ShowOutput(Pid pid, string line) => Notice(ScreenLine.Of(
        new TextSpan(TextStyle.Quiet, $"{pid} | "), new TextSpan(TextStyle.Output, line)));

    private void Notice(ScreenLine line)
    {
        if (_lineRate.Allows(_now)) Write([line]);
        else if (_lineRate.Suppressed == 1)
            Do(new SessionEffect.StartTimer(SessionTimer.Suppressed, TimeSpan.FromSeconds(1)));
    }

    private void ReportSuppressed()
    {
        int lines = _lineRate.TakeSuppressed();
        if (lines > 0) Print(Texts.Suppressed(lines), TextStyle.Quiet);
    }
}
