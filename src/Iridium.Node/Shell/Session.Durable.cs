using Iridium.Actors;

namespace Iridium.Node.Shell;

/// <summary>Durable programs, which this session follows wherever they go. Nothing of their output is left out: they
/// wait until it is shown.</summary>
internal sealed partial class Session
{
    private const int BatchesPerSecond = 10;

    /// <summary>A program whose node has just died is back after some seconds.</summary>
    private static readonly TimeSpan DurableTimeout = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, FollowedProgram> _followed = [];
    private readonly Dictionary<string, long> _seen = [];
    private readonly Queue<FollowedLine> _followedLines = [];
    private bool _isBatchDue = true;
    private string _past = "";

    /// <param name="IsNew">Whether this session has just made it.</param>
    private sealed record FollowedProgram(bool IsNew)
    {
        public OutputLines Lines { get; } = new();

        /// <summary>Where the output ends that has come so far.</summary>
        public long Received { get; set; }

        /// <summary>What is kept of its output begins anywhere, so the next line may lack its beginning.</summary>
        public bool IsCut { get; set; }

        public bool WasFound { get; set; }

        /// <summary>Somebody wanted to run it here, and the name was taken by the same program.</summary>
        public bool WasToRun { get; init; }
    }

    /// <param name="Printer">The program that printed it; null for news of one.</param>
    /// <param name="End">Where it ends in that program's output.</param>
    private readonly record struct FollowedLine(ScreenLine Line, string? Printer, long End);

    /// <summary>What a durable program says.</summary>
    public void OnFollowed(object message, TimeSpan now)
    {
        if (!Begin(now)) return;
        switch (message)
        {
            case DurableMessages.Follows follows
                when _followed.TryGetValue(follows.Program, out FollowedProgram? program):
                string text = program.WasFound
                    ? Texts.GoesOn(follows)
                    : Texts.Following(follows, program.IsNew, _seen.GetValueOrDefault(follows.Program));
                program.IsCut |= !program.WasFound && follows.Start > _seen.GetValueOrDefault(follows.Program);
                program.WasFound = true;
                Later(ScreenLine.Of(text, TextStyle.Good));
                break;
            case DurableMessages.Output output when _followed.TryGetValue(output.Program, out FollowedProgram? program):
                program.Received = output.Position + output.Text.Length;
                foreach ((string line, int lineEnd) in program.Lines.Add(output.Text))
                {
                    if (program.IsCut) program.IsCut = false;
                    else Later(OutputOf(output.Program, line), output.Program, output.Position + lineEnd);
                }
                break;
            case DurableMessages.Ended ended when _followed.TryGetValue(ended.Program, out FollowedProgram? program):
                if (ended.RestartsIn is null) _followed.Remove(ended.Program);
                if (program.Lines.Flush() is { } rest)
                    Later(OutputOf(ended.Program, rest), ended.Program, program.Received);
                (string end, TextStyle style) = Texts.DurableEnded(ended);
                Later(ScreenLine.Of(end, style));
                if (program is { WasToRun: true } && ended.RestartsIn is null)
                    Later(ScreenLine.Of(Texts.RunsOnce(ended.Program), TextStyle.Warning));
                break;
            case DurableMessages.NoSuchProgram none when _followed.Remove(none.Program):
                Later(ScreenLine.Of(Texts.NoDurable(none.Program), TextStyle.Bad));
                break;
        }
        if (_isBatchDue) ShowFollowed();
        RunPending();
    }

    public void OnNoStore(DurableMessages.NoStore none, TimeSpan now)
    {
        if (!Begin(now)) return;
        Notice(ScreenLine.Of(Texts.NoStore(none.Reason), TextStyle.Warning));
        RunPending();
    }

    private void SpawnDurable(ProgramFile program, string? name, string? on)
    {
        name ??= Path.GetFileNameWithoutExtension(program.Name);
        if (ProgramName.IsValid(name))
            AskNode(Texts.NoAnswer("the store"), new DurableMessages.Spawn(name, program, on), DurableTimeout);
        else Print(Texts.BadName(name), TextStyle.Bad);
    }

    private void Follow(DurableMessages.Spawned spawned)
    {
        if (spawned.IsNew) _seen.Remove(spawned.Name);
        Follow(spawned.Name, new FollowedProgram(spawned.IsNew) { WasToRun = !spawned.IsNew });
    }

    private void Attach(string name)
    {
        if (_followed.ContainsKey(name)) Print(Texts.IsAttached(name), TextStyle.Warning);
        else Follow(name, new FollowedProgram(IsNew: false));
    }

    private void Detach(string name)
    {
        // One that has ended is followed no more, and may still have much to show.
        bool wasAttached = _followed.Remove(name) | DropLines(name) > 0;
        Do(new SessionEffect.Unfollow(name));
        if (wasAttached) Print(Texts.Detached(name));
        else Print(Texts.IsNotAttached(name), TextStyle.Warning);
    }

    private void Follow(string name, FollowedProgram program)
    {
        // What was not shown comes again.
        DropLines(name);
        _followed[name] = program;
        Do(new SessionEffect.Follow(name, _seen.GetValueOrDefault(name)));
    }

    private void SendLine(string name, string line)
    {
        var send = new OutboxActor.Line(name, line);
        Ask($"{Texts.NoAnswer(name)} {Texts.SendNeedsStore}", send, new SessionEffect.SendLine(send), DurableTimeout);
    }

    /// <summary>In a durable program's past a long way may take a while.</summary>
    private void GoThrough(string program, object question)
    {
        _past = program;
        Ask(Texts.NoAnswer(program), question, new SessionEffect.ToHistory(question), TimeSpan.FromMinutes(10));
    }

    private void OnPast(HistoryActor.Told told)
    {
        if (told.Text is null) return;
        Print(told.Text);
        _next = InputMode.History;
    }

    private static bool IsAnswer(DurableMessages.IForProgram question, object answer) => (question, answer) switch
    {
        (_, DurableMessages.NoSuchProgram none) => none.Program == question.Program,
        (_, DurableMessages.Refused refused) => refused.Program == question.Program,
        (DurableMessages.Move, DurableMessages.Moved moved) => moved.Program == question.Program,
        (DurableMessages.Remove, DurableMessages.Removed removed) => removed.Program == question.Program,
        (DurableMessages.Inspect, DurableMessages.Inspected inspected) => inspected.Program == question.Program,
        _ => false,
    };

    private static ScreenLine OutputOf(string program, string line) => ScreenLine.Of(
        new TextSpan(TextStyle.Quiet, $"{program} | "), new TextSpan(TextStyle.Output, line));

    private void Later(ScreenLine line, string? printer = null, long end = 0) =>
        _followedLines.Enqueue(new FollowedLine(line, printer, end));

    /// <summary>Who ends a program for good wants no more of it: what waits to be shown may take half a
    /// minute.</summary>
    private void LeaveOut(string program)
    {
        _seen.Remove(program);
        if (DropLines(program) is > 0 and int lines) Print(Texts.Suppressed(lines), TextStyle.Quiet);
    }

    /// <returns>How many of its lines waited to be shown.</returns>
    private int DropLines(string program)
    {
        int before = _followedLines.Count;
        FollowedLine[] others = [.. _followedLines.Where(line => line.Printer != program)];
        _followedLines.Clear();
        foreach (FollowedLine line in others) _followedLines.Enqueue(line);
        return before - others.Length;
    }

    // A person reads so many lines a second; a file or a pipe takes all.
    private void ShowFollowed()
    {
        int most = isInteractive ? Math.Max(1, settings.MaxLinesPerSecond / BatchesPerSecond) : int.MaxValue;
        _isBatchDue = _followedLines.Count == 0 || !isInteractive;
        if (!_isBatchDue)
            Do(new SessionEffect.StartTimer(SessionTimer.Followed, TimeSpan.FromSeconds(1.0 / BatchesPerSecond)));
        HashSet<string> printers = [];
        for (int shown = 0; shown < most && _followedLines.TryDequeue(out FollowedLine line); shown++)
        {
            Write([line.Line]);
            if (line.Printer is null) continue;
            _seen[line.Printer] = line.End;
            printers.Add(line.Printer);
        }
        // Who has ended does not wait any more.
        foreach (string program in printers.Where(_followed.ContainsKey))
            Do(new SessionEffect.Confirm(program, _seen[program]));
    }
}
