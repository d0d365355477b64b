using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Node.Programs;
using Iridium.Palladium.Errors;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Node.Shell;

/// <summary>What the node, the other nodes and the file reader answer.</summary>
internal sealed partial class Session
{
    private int _spawning;
    private object? _question;
    private CommandLine.Command? _fileAsker;
    private string _overdue = "";
    private int _lastRequest;
    private int? _request;

    /// <summary>What became of reading a file.</summary>
    public void OnFile(int request, SourceFile file, TimeSpan now)
    {
        if (!Begin(now) || !IsAwaited(request)) return;
        Answered();
        CommandLine.Command command = _fileAsker!;
        _fileAsker = null;
        switch (file)
        {
            case SourceFile.Unreadable unreadable:
                Print(unreadable.Reason, TextStyle.Bad);
                break;
            case SourceFile.Found found when command.Entry.Command == ShellCommand.LoadFile:
                Load(found, command.Rest);
                break;
            case SourceFile.Found found when command.Entry.Command == ShellCommand.Start:
                Start(found, command);
                break;
            case SourceFile.Found found:
                Spawn(found, command);
                break;
        }
        RunPending();
    }

    /// <summary>An answer of this node or another one. Late ones are for nobody.</summary>
    public void OnAnswer(object answer, TimeSpan now)
    {
        if (!Begin(now)) return;
        // Late or not, a program runs and will be heard; but only as many as were asked for.
        if (answer is NodeMessages.Spawned spawned && _spawning > 0)
        {
            _spawning--;
            _background[spawned.Pid] = new OutputLines();
            Print(Texts.Spawned(spawned.Pid, spawned.Program));
        }
        if (_wait != Wait.Answer || _question is null || !IsAnswer(_question, answer)) return;
        Answered();
        ShowAnswer(answer);
        RunPending();
    }

    private static bool IsAnswer(object question, object answer) => (question, answer) switch
    {
        (NodeMessages.Spawn, NodeMessages.Spawned or NodeMessages.SpawnRefused) => true,
        (DurableMessages.Spawn, DurableMessages.Spawned or DurableMessages.Refused) => true,
        (DurableMessages.IForProgram one, _) => IsAnswer(one, answer),
        (DurableMessages.Drain, DurableMessages.Drained or DurableMessages.Refused) => true,
        (HistoryActor.Open or HistoryActor.Typed, HistoryActor.Told told) => ReferenceEquals(question, told.Question),
        (HistoryActor.Open open, DurableMessages.Refused refused) => refused.Program == open.Program,
        (HistoryActor.Open open, DurableMessages.NoSuchProgram none) => none.Program == open.Program,
        (OutboxActor.Line, DurableMessages.InputStored or DurableMessages.NoSuchProgram) => true,
        (CallMessages.Start start, CallMessages.Started started) => started.Name == start.Name,
        (CallMessages.Start start, CallMessages.StartFailed failed) => failed.Name == start.Name,
        (NodeMessages.List, NodeMessages.Programs) => true,
        (NodeMessages.Kill kill, NodeMessages.Killed killed) => killed.Pid == kill.Pid,
        (NodeMessages.Kill kill, NodeMessages.RequestFailed failed) => failed.Pid == kill.Pid,
        (NodeMessages.Inspect inspect, NodeMessages.Inspected inspected) => inspected.Pid == inspect.Pid,
        (NodeMessages.Inspect inspect, NodeMessages.RequestFailed failed) => failed.Pid == inspect.Pid,
        (ClusterMessages.StartCluster, ClusterMessages.ClusterStarted or ClusterMessages.JoinFailed) => true,
        (ClusterMessages.JoinCluster, ClusterMessages.Joined or ClusterMessages.JoinFailed) => true,
        (ClusterMessages.ListMembers, ClusterMessages.Members) => true,
        _ => false,
    };

    private void ShowAnswer(object answer)
    {
        switch (answer)
        {
            case NodeMessages.SpawnRefused refused:
                _spawning--;
                Print(Texts.Refused(refused.Reason, refused.Detail), TextStyle.Bad);
                break;
            case DurableMessages.Spawned spawned:
                Follow(spawned);
                break;
            case DurableMessages.Refused refused:
                Print(Texts.DurableRefused(refused), TextStyle.Bad);
                break;
            case HistoryActor.Told told:
                OnPast(told);
                break;
            case DurableMessages.NoSuchProgram none:
                Print(Texts.NoDurable(none.Program), TextStyle.Bad);
                break;
            case DurableMessages.InputStored { IsIgnored: true } ignored:
                Print(Texts.IsIgnored(ignored.Program), TextStyle.Warning);
                break;
            case DurableMessages.Removed removed:
                LeaveOut(removed.Program);
                Print(Texts.Removed(removed.Program));
                break;
            case DurableMessages.Moved moved:
                Print(Texts.Moved(moved.Program));
                break;
            case DurableMessages.Drained drained:
                Print(Texts.Drained(drained.Node));
                break;
            case DurableMessages.Inspected inspected:
                foreach (string step in inspected.Trace) Print(step);
                Print(Texts.Inspected(inspected.Program, inspected.State, inspected.Report));
                break;
            case CallMessages.Started started:
                Print(Texts.Started(started));
                if (started.IsNew) _seen.Remove(started.Name);
                if (started.IsDurable) Follow(started.Name, new FollowedProgram(IsNew: false));
                break;
            case CallMessages.StartFailed failed:
                Print(Texts.NotStarted(failed), TextStyle.Bad);
                break;
            case NodeMessages.Programs programs:
                ShowPrograms(programs);
                break;
            case NodeMessages.Killed killed:
                Print(Texts.Killed(killed.Pid));
                break;
            case NodeMessages.RequestFailed failed:
                Print(Texts.Failed(failed.Pid, failed.Reason), TextStyle.Bad);
                break;
            case NodeMessages.Inspected inspected:
                foreach (string step in inspected.Trace) Print(step);
                Print(Texts.Inspected($"{inspected.Pid} {inspected.Program}", inspected.State, inspected.Report));
                break;
            case ClusterMessages.ClusterStarted started:
                if (started.WasMember) Print(Texts.AlreadyMember(started.Address), TextStyle.Warning);
                else Print(Texts.ClusterStarted);
                Print(Texts.Endpoint(started.Address), TextStyle.Quiet);
                break;
            case ClusterMessages.Joined:
                Print(Texts.JoinSuccess, TextStyle.Good);
                break;
            case ClusterMessages.JoinFailed failed:
                Print(Texts.JoinFailure, TextStyle.Bad);
                Print(Texts.JoinFailed(failed.Reason, failed.Detail), TextStyle.Bad);
                break;
            case ClusterMessages.Members members:
                Print(Texts.KnownNodes);
                if (members.Nodes.IsEmpty) Print(Texts.NoNodes, TextStyle.Quiet);
                else Write(Tables.Members(members.Nodes));
                break;
        }
    }

    private void Load(SourceFile.Found file, ImmutableArray<string> arguments)
    {
        if (file.Bytes.Span.StartsWith(ImageFormat.Magic)) Print(Texts.ImageInShell(file.Name), TextStyle.Bad);
        else if (file.Python is not null
            && SourceEncoding.TryDecode(file.Bytes.Span, file.Name, out string? python, out _))
            StartEvaluation(number => new ReplVmMessages.Typed(number, python, IsWhole: true));
        else if (SourceEncoding.TryDecode(file.Bytes.Span, file.Name, out string? source, out Diagnostic? error))
            StartEvaluation(
                number => new ReplVmMessages.Run(number, source, file.Name, arguments) { Include = file.Include });
        else ShowErrors([error]);
    }

    private void Spawn(SourceFile.Found file, CommandLine.Command command)
    {
        if (command["name"] is not null && command["durable"] is null)
        {
            Print(Texts.NameNeedsDurable, TextStyle.Bad);
            return;
        }
        if (ImageOf(file) is not { } image) return;
        RestartPolicy restart = command["restart"] is null ? RestartPolicy.Never : RestartPolicy.OnCrash;
        var program = new ProgramFile(file.Name, image) { Restart = restart, Arguments = command.Rest };
        if (command["durable"] is not null)
        {
            SpawnDurable(program, command["name"], command["alias"]);
            return;
        }
        AskNode(
            Texts.NoAnswer(command["alias"] ?? settings.Alias), new NodeMessages.Spawn(program, command["alias"]));
        _spawning++;
    }

    /// <summary>The image in the file, or the one assembled from it; null after its errors were shown.</summary>
    private byte[]? ImageOf(SourceFile.Found file)
    {
        if (file.Python is { } script)
        {
            foreach (SourceError error in script.Errors) Write(ScreenLine.Lines(error.ToText(), TextStyle.Bad));
            return script.Image;
        }
        if (file.Assembled is not { } result) return file.Bytes.ToArray();
        if (!result.Succeeded) ShowErrors(result.Diagnostics);
        return result.Image;
    }

    private void ShowPrograms(NodeMessages.Programs programs)
    {
        if (programs.Nodes.All(node => node.Rows.IsEmpty)) Print(Texts.NoPrograms, TextStyle.Quiet);
        else Write(Tables.Programs(programs.Nodes));
        foreach (NodePrograms node in programs.Nodes.Where(node => node.Omitted > 0))
        {
            Print(Texts.MorePrograms(node.Node, node.Omitted), TextStyle.Quiet);
        }
        foreach (ProgramRow row in programs.Nodes.SelectMany(node => node.Rows).Where(row => row.Detail is not null))
            Print(Texts.Waits(row), TextStyle.Warning);
        foreach (string silent in programs.Silent) Print(Texts.NoAnswer(silent), TextStyle.Warning);
    }

    private void AskNode(string overdue, object question, TimeSpan? timeout = null) =>
        Ask(overdue, question, new SessionEffect.ToNode(question), timeout ?? settings.AnswerTimeout);

    private void Ask(string overdue, object question, SessionEffect ask, TimeSpan timeout)
    {
        _overdue = overdue;
        _question = question;
        Do(ask);
        Await(timeout);
    }

    private void AskMachine(Func<int, object> question)
    {
        _overdue = Texts.NoAnswer("the machine");
        Do(new SessionEffect.ToMachine(question(NextRequest())));
        Await(settings.AnswerTimeout);
    }

    private int NextRequest() => ++_lastRequest;

    private void Await(TimeSpan timeout)
    {
        _request = _lastRequest;
        _wait = Wait.Answer;
        Do(new SessionEffect.StartTimer(SessionTimer.Answer, timeout));
    }

    private bool IsAwaited(int request) => _wait == Wait.Answer && _request == request;

    private void Answered()
    {
        _request = null;
        _question = null;
        _wait = Wait.Nothing;
        Do(new SessionEffect.StopTimer(SessionTimer.Answer));
    }

    private void OnOverdue()
    {
        Answered();
        Print(_overdue, TextStyle.Bad);
    }

    private void Forget()
    {
        if (_wait == Wait.Answer) Answered();
        _pathAsker = null;
        _fileAsker = null;
        if (_next == InputMode.Path) _next = InputMode.Line;
    }
}
