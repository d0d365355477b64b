using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Text;

namespace Iridium.Node.Shell;

/// <summary>Why a session subscribes to a program.</summary>
internal enum AttachReason
{
    /// <summary>The session created the program.</summary>
    Spawned,

    /// <summary>The session tried to spawn a durable script that already existed.</summary>
    SpawnedAgain,

    /// <summary>The user asked for it.</summary>
    Requested,
}

/// <summary>
/// Shows what a session did not just ask for: the updates of attached programs, and notices. Unnamed scripts and
/// notices are rate limited by dropping lines. Named programs lose no lines: they are slowed instead, by acknowledging
/// their updates late.
/// </summary>
internal sealed class BackgroundOutput(ShellOptions options, bool isInteractive, List<SessionEffect> effects)
{
    /// <summary>Spreads each second's lines, so that output flows without a redraw for every line.</summary>
    private const int BatchesPerSecond = 10;

    private readonly Dictionary<ProgramId, Attachment> _attached = [];
    private readonly Dictionary<ProgramId, long> _shownOffsets = [];
    private readonly List<QueuedLine> _queue = [];
    private bool _isBatchDue = true;
    private TimeSpan _secondStartedAt;
    private int _noticesInSecond;
    private int _suppressed;

    /// <param name="Label">How messages name the program.</param>
    private sealed record Attachment(ProgramId Id, string Label, AttachReason Reason)
    {
        public OutputLines Lines { get; } = new();

        /// <summary>The end of the output that has been received.</summary>
        public long Offset { get; set; }

        /// <summary>Whether the next line lacks its beginning, which was no longer retained.</summary>
        public bool IsTruncated { get; set; }

        public bool WasLocated { get; set; }

        public bool NeedsAcknowledgement { get; set; }
    }

    /// <param name="End">
    /// The end of the line in the program's output; <see langword="null"/> for a message about the program.
    /// </param>
    private readonly record struct QueuedLine(ProgramId Program, ScreenLine Line, long? End);

    public bool HasPrograms => _attached.Count > 0;

    public bool IsAttached(ProgramId program) => _attached.ContainsKey(program);

    public void Attach(ProgramId program, string file, AttachReason reason)
    {
        // The offsets of an earlier program of this name do not apply to a new one.
        if (reason == AttachReason.Spawned)
            _shownOffsets.Remove(program);
        // The new subscription delivers the queued lines again.
        DropQueued(program);
        long offset = _shownOffsets.GetValueOrDefault(program);
        _attached[program] = new Attachment(program, Texts.Label(program, file), reason) { Offset = offset };
        effects.Add(new SessionEffect.Subscribe(program, offset));
    }

    /// <returns>Whether a program of this name was attached, or still had lines to show.</returns>
    public bool Detach(string name)
    {
        ProgramId? program = _attached
            .Keys.Concat(_queue.Select(line => line.Program))
            .FirstOrDefault(id => id.Name == name);
        if (program is null)
            return false;
        Unsubscribe(program);
        DropQueued(program);
        return true;
    }

    /// <summary>
    /// Forgets named programs that have ended. Their queued output could take half a minute to show, and their offsets
    /// would skip the output of successors.
    /// </summary>
    public void Discard(Func<ProgramId, bool> hasEnded)
    {
        HashSet<ProgramId> known = [.. _attached.Keys, .. _shownOffsets.Keys, .. _queue.Select(line => line.Program)];
        foreach (ProgramId program in known.Where(one => one.Node is null && hasEnded(one)))
        {
            Unsubscribe(program);
            _shownOffsets.Remove(program);
            if (DropQueued(program) is > 0 and int lines)
                Write(ScreenLine.Of(Texts.Suppressed(lines), TextStyle.Quiet));
        }
    }

    public void OnUpdate(ProgramId id, IProgramUpdate update, TimeSpan now)
    {
        if (!_attached.TryGetValue(id, out Attachment? program))
            return;
        program.NeedsAcknowledgement = true;
        switch (update)
        {
            case ProgramAttached attached when id.Node is null:
                OnAttached(program, attached);
                break;
            case OutputChunk chunk:
                OnOutput(program, chunk, now);
                break;
            case ProgramRestarted restarted:
                Announce(id, ScreenLine.Of($"{program.Label} restarted, run {restarted.Run}", TextStyle.Warning));
                break;
            case ProgramExited exited:
                OnExited(program, exited.Exit, now);
                break;
        }
        Flush();
    }

    /// <summary>Handles the end of a subscription that had no final exit.</summary>
    public void OnSubscriptionEnded(ProgramId program, string? error)
    {
        if (!Unsubscribe(program))
            return;
        if (error is not null)
            Announce(program, ScreenLine.Of($"Detached from {program.Name}: {error}", TextStyle.Bad));
        Flush();
    }

    public void OnBatchTimer()
    {
        _isBatchDue = true;
        Flush();
    }

    /// <summary>Shows a line unless the rate limit is exceeded.</summary>
    public void Notify(ScreenLine line, TimeSpan now)
    {
        if (now - _secondStartedAt >= TimeSpan.FromSeconds(1))
            (_secondStartedAt, _noticesInSecond) = (now, 0);
        if (++_noticesInSecond <= options.MaxLinesPerSecond)
            Write(line);
        else if (++_suppressed == 1)
            effects.Add(new SessionEffect.StartTimer(SessionTimer.Suppressed, TimeSpan.FromSeconds(1)));
    }

    public void ReportSuppressed()
    {
        if (_suppressed > 0)
            Write(ScreenLine.Of(Texts.Suppressed(_suppressed), TextStyle.Quiet));
        _suppressed = 0;
    }

    private void OnAttached(Attachment program, ProgramAttached attached)
    {
        string name = program.Id.Name;
        string what = program switch
        {
            { WasLocated: true } => $"{name} resumed",
            { Reason: AttachReason.Spawned } => $"Spawned {name}",
            _ => $"Attached to {name}",
        };
        string text = $"{what} on {attached.Node} (process {attached.ProcessId})";
        program.WasLocated = true;
        // Users kill this process to see the program move, and must know if that also ends their shell.
        if (attached.Node == options.Node)
            text += ", which also runs this shell";
        Announce(program.Id, ScreenLine.Of(text, TextStyle.Good));
    }

    private void OnOutput(Attachment program, OutputChunk chunk, TimeSpan now)
    {
        if (chunk.Offset > program.Offset)
        {
            program.Lines.Flush();
            program.IsTruncated = true;
            Announce(program.Id, ScreenLine.Of(Texts.OutputTruncated(program.Id.Name), TextStyle.Quiet));
        }
        program.Offset = chunk.End;
        foreach ((string line, int end) in program.Lines.Add(chunk.Text))
            ShowOutput(program, line, chunk.Offset + end, now);
    }

    private void OnExited(Attachment program, ProgramExit exit, TimeSpan now)
    {
        if (program.Lines.Flush() is { } rest)
            ShowOutput(program, rest, program.Offset, now);
        (string text, TextStyle style) = Texts.ProgramExited(program.Label, exit);
        Announce(program.Id, ScreenLine.Of(text, style));
        if (exit.Crash is { } crash)
            foreach (ScreenLine line in ScreenLine.Lines(Texts.Details(crash), TextStyle.Bad))
                Announce(program.Id, line);
        if (exit.RestartsIn is not null)
            return;
        Unsubscribe(program.Id);
        if (program.Id.Node is not null)
            _shownOffsets.Remove(program.Id);
        if (program.Reason == AttachReason.SpawnedAgain)
            Announce(program.Id, ScreenLine.Of(Texts.RunsOnce(program.Id.Name), TextStyle.Warning));
    }

    private void ShowOutput(Attachment program, string text, long end, TimeSpan now)
    {
        ScreenLine line = ScreenLine.Of(
            new TextSpan(TextStyle.Quiet, $"{program.Id} | "),
            new TextSpan(TextStyle.Output, text)
        );
        if (program.IsTruncated)
        {
            program.IsTruncated = false;
        }
        else if (program.Id.Node is null)
        {
            _queue.Add(new QueuedLine(program.Id, line, end));
        }
        else
        {
            _shownOffsets[program.Id] = end;
            Notify(line, now);
        }
    }

    private void Announce(ProgramId program, ScreenLine line)
    {
        if (program.Node is null)
            _queue.Add(new QueuedLine(program, line, null));
        else
            Write(line);
    }

    private void Flush()
    {
        if (_isBatchDue && _queue.Count > 0)
            ShowBatch();
        foreach (Attachment program in _attached.Values.Where(program => program.NeedsAcknowledgement))
        {
            // About one second of output may be queued.
            if (program.Id.Node is null && _queue.Count >= options.MaxLinesPerSecond)
                continue;
            program.NeedsAcknowledgement = false;
            effects.Add(new SessionEffect.Acknowledge(program.Id));
        }
    }

    private void ShowBatch()
    {
        // A person reads a limited number of lines per second; a file or a pipe takes them all.
        int count = isInteractive
            ? Math.Min(_queue.Count, Math.Max(1, options.MaxLinesPerSecond / BatchesPerSecond))
            : _queue.Count;
        foreach (QueuedLine line in _queue.Take(count))
        {
            Write(line.Line);
            if (line.End is { } end)
                _shownOffsets[line.Program] = end;
        }
        _queue.RemoveRange(0, count);
        if (!isInteractive)
            return;
        _isBatchDue = false;
        effects.Add(
            new SessionEffect.StartTimer(SessionTimer.OutputBatch, TimeSpan.FromSeconds(1.0 / BatchesPerSecond))
        );
    }

    private bool Unsubscribe(ProgramId program)
    {
        if (!_attached.Remove(program))
            return false;
        effects.Add(new SessionEffect.Unsubscribe(program));
        return true;
    }

    private int DropQueued(ProgramId program) =>
        _queue.RemoveAll(line => line.Program == program && line.End is not null);

    private void Write(ScreenLine line) => effects.Add(new SessionEffect.Write([line]));
}
