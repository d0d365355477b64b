using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Text;

namespace Iridium.Node.Shell;

/// <summary>Validates commands and turns them into requests.</summary>
internal sealed partial class Session
{
    /// <summary>The limit of <see cref="IProgramAdmin.InspectAsync"/>.</summary>
    public const int MaxTraceInstructions = 100;

    /// <summary>Keeps a trace without a count to about one screen.</summary>
    private const int DefaultTraceInstructions = 20;

    /// <summary>The command that waits for a path.</summary>
    private CommandLine.Command? _pathCommand;

    private void ExecuteLine(CommandLine line, string text)
    {
        if (line is not CommandLine.Empty)
            AddToHistory(text);
        switch (line)
        {
            case CommandLine.Code code:
                Evaluate(code.Text);
                break;
            case CommandLine.Tool tool:
                Send(new ShellRequest.RunTool(tool.Words));
                break;
            case CommandLine.Unknown unknown:
                PrintUnknown(unknown);
                break;
            case CommandLine.Invalid invalid:
                Print(invalid.Problem, TextStyle.Bad);
                Print($"Usage: {invalid.Entry.Syntax}", TextStyle.Quiet);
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
            case ShellCommand.LoadFile or ShellCommand.Spawn:
                ExecuteWithFile(command);
                break;
            case ShellCommand.Detach:
                Detach(command["name"]!);
                break;
            case ShellCommand.Kill when command["program"] is { } program:
                string name = program.All(char.IsAsciiDigit) ? $"{_options.Node}/{program}" : program;
                Send(new ShellRequest.Kill(name));
                break;
            case ShellCommand.Kill:
                if (_isEvaluating)
                    InterruptEvaluation();
                else
                    Print(Texts.NothingRuns, TextStyle.Warning);
                break;
            case ShellCommand.Trace:
                Trace(command["program"]!, command["count"]);
                break;
            case ShellCommand.JoinCluster:
                Join(command["host"]!, command["port"]);
                break;
            default:
                Send(RequestOf(command));
                break;
        }
    }

    private static ShellRequest RequestOf(CommandLine.Command command) =>
        command.Entry.Command switch
        {
            ShellCommand.Registers => new ShellRequest.ViewVm(VmPart.Registers),
            ShellCommand.Program => new ShellRequest.ViewVm(VmPart.Program),
            ShellCommand.Symbols => new ShellRequest.ViewVm(VmPart.Symbols),
            ShellCommand.State when command["program"] is { } program => new ShellRequest.Inspect(program, 0),
            ShellCommand.State => new ShellRequest.ViewVm(VmPart.Variables),
            ShellCommand.ClearRegisters => new ShellRequest.ClearVm(VmPart.Registers),
            ShellCommand.ClearProgram => new ShellRequest.ClearVm(VmPart.Program),
            ShellCommand.Reset => new ShellRequest.ClearVm(VmPart.All),
            ShellCommand.Send => new ShellRequest.WriteLine(command["name"]!, command["line"] ?? ""),
            ShellCommand.Attach => new ShellRequest.Attach(command["name"]!),
            ShellCommand.Move => new ShellRequest.Move(command["name"]!, command["alias"]!),
            ShellCommand.Drain => new ShellRequest.Drain(command["alias"]!),
            ShellCommand.Debug => new ShellRequest.OpenHistory(command["name"]!),
            ShellCommand.StartCluster => new ShellRequest.StartCluster(),
            ShellCommand.ClusterMembers => new ShellRequest.ListMembers(),
            _ => throw new ArgumentOutOfRangeException(nameof(command), command.Entry.Command, null),
        };

    private void Help(string? name)
    {
        if (name is null)
        {
            Print("A line that starts with ! is a command. Any other line is run as Python or assembly.");
            Write(Tables.Commands());
            Write(Tables.ToolCommands());
            Print("!help <command> describes one command.", TextStyle.Quiet);
        }
        else if (CommandTable.Find(name) is { } entry)
        {
            Write(Tables.Help(entry));
        }
        else if (CommandTable.ToolCommands.Contains(name.TrimStart('!')))
        {
            Send(new ShellRequest.RunTool([name.TrimStart('!'), "--help"]));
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

    private void ExecuteWithFile(CommandLine.Command command)
    {
        ShellCommand kind = command.Entry.Command;
        if (command["alias"] is { } node && !NodeAlias.IsValid(node))
            Print(Texts.InvalidAlias(node), TextStyle.Bad);
        else if (kind == ShellCommand.LoadFile && _isEvaluating)
            Print(Texts.Busy, TextStyle.Warning);
        else if (kind == ShellCommand.Spawn && command["name"] is not null && command["durable"] is null)
            Print("Only durable scripts have names. Add --durable, or remove --name.", TextStyle.Bad);
        else if (command["file"] is { } path)
            Send(new ShellRequest.ReadFile(path, command));
        else
        {
            _pathCommand = command;
            _mode = InputMode.Path;
        }
    }

    private void ExecuteWithPath(string line)
    {
        CommandLine.Command command = _pathCommand!;
        _pathCommand = null;
        ImmutableArray<string> words = CommandParser.Words(line.Trim());
        if (words.IsEmpty)
            Print("No file was specified.", TextStyle.Warning);
        // The line holds only the path, so spaces need no quotes.
        else
            Send(new ShellRequest.ReadFile(words.Length == 1 ? words[0] : line.Trim(), command));
    }

    private void Detach(string name)
    {
        if (_background.Detach(name))
            Print($"Detached from {name}. !attach {name} continues its output.");
        else
            Print($"{name} is not attached to this shell.", TextStyle.Warning);
    }

    private void Trace(string program, string? count)
    {
        if (SettingFormat.ParseCount(count ?? $"{DefaultTraceInstructions}", MaxTraceInstructions) is { } instructions)
            Send(new ShellRequest.Inspect(program, instructions));
        else
            Print($"`{count}` is not a number of instructions from 1 to {MaxTraceInstructions}.", TextStyle.Bad);
    }

    private void Join(string host, string? port)
    {
        Endpoint? peer =
            port is null ? Endpoint.Parse(host)
            : Endpoint.ParsePort(port) is int number and > 0 ? new Endpoint(host, number)
            : null;
        if (peer is null)
        {
            Print(port is null ? Texts.InvalidPeer(host) : $"`{port}` is not a port from 1 to 65535.", TextStyle.Bad);
            return;
        }
        Print(Texts.JoinAttempt);
        Send(new ShellRequest.JoinCluster(peer.Value.Host, peer.Value.Port));
    }
}
