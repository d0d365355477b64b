using System.Collections.Immutable;
using System.Globalization;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Shell;

/// <summary>What each command begins; how it ends is in the answers.</summary>
internal sealed partial class Session
{
    private const int DefaultSteps = 20;

    /// <summary>To read a program is to compile it, with all that it imports; what never ends is a pipe.</summary>
    private static readonly TimeSpan FileTimeout = TimeSpan.FromSeconds(30);

    private CommandLine.Command? _pathAsker;

    private void ExecuteCommand(CommandLine line, string text)
    {
        if (line is not CommandLine.Nothing) Remember(text);
        switch (line)
        {
            case CommandLine.Assembly assembly:
                Evaluate(assembly.Text);
                break;
            case CommandLine.Unknown unknown:
                PrintUnknown(unknown);
                break;
            case CommandLine.Misused misused:
                Print(misused.Problem, TextStyle.Bad);
                Print(Texts.Usage(misused.Entry), TextStyle.Quiet);
                break;
            case CommandLine.Command command:
                ExecuteCommand(command);
                break;
        }
    }

    private void ExecuteCommand(CommandLine.Command command)
    {
        switch (command.Entry.Command)
        {
            case ShellCommand.Help:
                Help(command["command"]);
                break;
            case ShellCommand.Quit:
                Quit();
                break;
            case ShellCommand.History:
                Write(Tables.History([.. _history], _historyStart));
                break;
            case ShellCommand.Registers:
                GetState(VmPart.Registers);
                break;
            case ShellCommand.Program:
                GetState(VmPart.Program);
                break;
            case ShellCommand.Symbols:
                GetState(VmPart.Symbols);
                break;
            case ShellCommand.ClearRegisters:
                AskMachine(request => new ReplVmMessages.Clear(request, VmPart.Registers));
                break;
            case ShellCommand.ClearProgram:
                AskMachine(request => new ReplVmMessages.Clear(request, VmPart.Program));
                break;
            case ShellCommand.Reset:
                AskMachine(request => new ReplVmMessages.Clear(request, VmPart.All));
                break;
            case ShellCommand.LoadFile:
            case ShellCommand.Spawn:
            case ShellCommand.Start:
                LoadOrSpawn(command);
                break;
            case ShellCommand.Programs:
                AskNode(Texts.NoAnswer(settings.Alias), new NodeMessages.List());
                break;
            case ShellCommand.Send:
                SendLine(command["name"]!, command["line"] ?? "");
                break;
            case ShellCommand.Attach:
                Attach(command["name"]!);
                break;
            case ShellCommand.Detach:
                Detach(command["name"]!);
                break;
            case ShellCommand.Move:
                AskNode(
                    Texts.NoAnswer(command["name"]!), new DurableMessages.Move(command["name"]!, command["alias"]!),
                    DurableTimeout);
                break;
            case ShellCommand.Drain:
                AskNode(
                    Texts.NoAnswer(command["alias"]!), new DurableMessages.Drain(command["alias"]!), DurableTimeout);
                break;
            case ShellCommand.Debug:
                GoThrough(command["name"]!, new HistoryActor.Open(command["name"]!));
                break;
            case ShellCommand.Kill:
                Kill(command["pid"]);
                break;
            case ShellCommand.State:
                if (command["pid"] is { } pid) Inspect(pid, 0);
                else GetState(VmPart.Variables);
                break;
            case ShellCommand.Trace:
                Trace(command["pid"]!, command["count"]);
                break;
            case ShellCommand.StartCluster:
                AskNode(Texts.NoAnswer(settings.Alias), new ClusterMessages.StartCluster());
                break;
            case ShellCommand.JoinCluster:
                Join(command["host"]!, command["port"]);
                break;
            case ShellCommand.ClusterMembers:
                AskNode(Texts.NoAnswer(settings.Alias), new ClusterMessages.ListMembers());
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(command), command.Entry.Command, null);
        }
    }

    private void Help(string? name)
    {
        if (name is null)
        {
            Print(Texts.Commands);
            Write(Tables.Commands());
            Print(Texts.HelpHint, TextStyle.Quiet);
        }
        else if (CommandTable.Find(name) is { } entry)
        {
            Write(Tables.Help(entry));
        }
        else
        {
            PrintUnknown(CommandParser.Unknown(name.StartsWith('!') ? name : $"!{name}"));
        }
    }

    private void PrintUnknown(CommandLine.Unknown unknown)
    {
        Print(Texts.InvalidCommand, TextStyle.Bad);
        Print(unknown.Nearest is { } nearest ? Texts.DidYouMean(nearest) : Texts.ListOfCommands, TextStyle.Quiet);
    }

    private void GetState(VmPart part) => AskMachine(request => new ReplVmMessages.GetState(request, part));

    private void LoadOrSpawn(CommandLine.Command command)
    {
        if (command["alias"] is { } on && !Alias.IsValid(on))
        {
            Print(Texts.BadAlias(on), TextStyle.Bad);
        }
        else if (command.Entry.Command == ShellCommand.LoadFile && _evaluation is not null)
        {
            Print(Texts.Busy, TextStyle.Warning);
        }
        else if (command["file"] is { } path)
        {
            ReadFile(command, path);
        }
        else
        {
            _pathAsker = command;
            _next = InputMode.Path;
        }
    }

    private void ExecuteWithPath(string line)
    {
        CommandLine.Command command = _pathAsker!;
        _pathAsker = null;
        ImmutableArray<string> words = CommandParser.Words(line.Trim());
        if (words.IsEmpty)
        {
            Print(Texts.NoFile, TextStyle.Warning);
            return;
        }
        // A path with spaces needs no quotes where nothing else is asked for.
        string path = words.Length == 1 ? words[0] : line.Trim();
        ReadFile(command, path);
    }

    private void ReadFile(CommandLine.Command command, string path)
    {
        _fileAsker = command;
        _overdue = Texts.NoAnswer(path);
        Do(new SessionEffect.ReadFile(NextRequest(), path));
        Await(FileTimeout);
    }

    private void Kill(string? text)
    {
        if (text is null)
        {
            if (_evaluation is { } evaluation)
            {
                Do(new SessionEffect.ToMachine(new ReplVmMessages.Stop(evaluation)));
                _wait = Wait.Evaluation;
            }
            else
            {
                Print(Texts.NothingRuns, TextStyle.Warning);
            }
        }
        else if (Pid.TryParse(text, settings.Alias, out Pid? pid))
        {
            AskNode(Texts.NoAnswer(pid.Value.Node), new NodeMessages.Kill(pid.Value));
        }
        else if (ProgramName.IsValid(text))
        {
            AskNode(Texts.NoAnswer(text), new DurableMessages.Remove(text), DurableTimeout);
        }
        else
        {
            Print(Texts.BadPid(text), TextStyle.Bad);
        }
    }

    private void Trace(string pid, string? count)
    {
        int steps = DefaultSteps;
        bool fits = count is null || int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out steps);
        if (fits && steps is > 0 and <= MessageLimits.Steps) Inspect(pid, steps);
        else Print(Texts.BadCount(count!), TextStyle.Bad);
    }

    private void Inspect(string text, int steps)
    {
        if (Pid.TryParse(text, settings.Alias, out Pid? pid))
        {
            AskNode(Texts.NoAnswer(pid.Value.Node), new NodeMessages.Inspect(pid.Value, steps));
        }
        else if (ProgramName.IsValid(text))
        {
            AskNode(Texts.NoAnswer(text), new DurableMessages.Inspect(text, steps), DurableTimeout);
        }
        else
        {
            Print(Texts.BadPid(text), TextStyle.Bad);
        }
    }

    private void Join(string host, string? port)
    {
        Endpoint? peer = port is null ? SettingParser.PeerOf(host)
            : SettingParser.PortOf(port) is int number and > 0 ? new Endpoint(host, number)
            : null;
        if (peer is null)
        {
            Print(port is null ? Texts.BadPeer(host) : Texts.BadPort(port), TextStyle.Bad);
            return;
        }
        Print(Texts.JoinAttempt);
        AskNode(
            Texts.JoinFailure, new ClusterMessages.JoinCluster(peer.Value.Host, peer.Value.Port), settings.JoinTimeout);
    }
}
