using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Text;
using Iridium.Palladium.Errors;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Node.Shell;

/// <summary>The pending request, and what its reply changes.</summary>
internal sealed partial class Session
{
    /// <summary>Moving far through a program's history replays all of it.</summary>
    private static readonly TimeSpan HistoryTimeout = TimeSpan.FromMinutes(10);

    private ShellRequest? _request;
    private string _debuggedProgram = "";

    /// <summary>Handles a reply. Replies to requests that were canceled or timed out are ignored.</summary>
    public void OnReply(ShellRequest request, ShellReply reply)
    {
        if (IsClosed || !ReferenceEquals(request, _request))
            return;
        EndRequest();
        Write(ReplyTexts.Of(request, reply));
        switch (reply)
        {
            case ShellReply.FileRead { File: SourceFile.Found file }:
                UseFile(file, ((ShellRequest.ReadFile)request).Command);
                break;
            case ShellReply.Spawned spawned:
                _background.Attach(
                    spawned.Id,
                    spawned.File,
                    spawned.IsNew ? AttachReason.Spawned : AttachReason.SpawnedAgain,
                    spawned.IsNew
                );
                break;
            case ShellReply.Started started when started.IsNew || !_background.IsAttached(started.Id):
                _background.Attach(started.Id, started.Deployment.File, AttachReason.Started, started.IsNew);
                break;
            case ShellReply.Found { Program: var program }:
                if (_background.IsAttached(program.Id))
                    Print(Texts.AlreadyAttached(program.Id.Name), TextStyle.Warning);
                else
                    _background.Attach(program.Id, program.File, AttachReason.Requested, isNew: false);
                break;
            case ShellReply.Deleted deleted:
                _background.Discard(deleted.Id);
                break;
            case ShellReply.History { Text: not null } history:
                _debuggedProgram = history.Program;
                _mode = InputMode.History;
                break;
        }
        RunPending();
    }

    /// <summary>Shows what a request prints while it runs, unless it has been canceled.</summary>
    public void OnOutput(ShellRequest request, ScreenLine line)
    {
        if (!IsClosed && ReferenceEquals(request, _request))
            Write([line]);
    }

    private void Send(ShellRequest request)
    {
        _request = request;
        _wait = Wait.Reply;
        Do(new SessionEffect.StartTimer(SessionTimer.Request, TimeoutOf(request)));
        Do(new SessionEffect.Send(request));
    }

    private TimeSpan TimeoutOf(ShellRequest request) =>
        request switch
        {
            ShellRequest.OpenHistory or ShellRequest.HistoryCommand => HistoryTimeout,
            ShellRequest.Start => _options.RequestTimeout > HistoryTimeout ? _options.RequestTimeout : HistoryTimeout,
            // These can follow a job or a call, and each of their requests has the deadline of the API.
            ShellRequest.RunTool => TimeSpan.FromDays(1),
            // The node gives up first, and knows the reason.
            ShellRequest.JoinCluster => _options.Host.JoinTimeout + _options.RequestTimeout,
            _ => _options.RequestTimeout,
        };

    private void CancelRequest()
    {
        if (_request is null)
            return;
        Do(new SessionEffect.CancelRequest());
        EndRequest();
    }

    private void EndRequest()
    {
        _request = null;
        _wait = Wait.Nothing;
        Do(new SessionEffect.StopTimer(SessionTimer.Request));
    }

    private void UseFile(SourceFile.Found file, CommandLine.Command command)
    {
        if (command.Entry.Command == ShellCommand.LoadFile)
            Load(file, command.Rest);
        else if (ImageOf(file) is not { } image)
            return;
        else if (command.Entry.Command == ShellCommand.Start)
            Deploy(file, command);
        else
            Spawn(new ProgramImage(file.Name, image), command);
    }

    private void Load(SourceFile.Found file, ImmutableArray<string> arguments)
    {
        if (file.Bytes.Span.StartsWith(ImageFormat.Magic))
            Print(Texts.ImageInShell(file.Name), TextStyle.Bad);
        else if (!SourceEncoding.TryDecode(file.Bytes.Span, file.Name, out string? source, out Diagnostic? error))
            Print(error.ToText(), TextStyle.Bad);
        else if (file.Python is not null)
            StartEvaluation(new PromptSource.Typed(source, IsComplete: true));
        else
            StartEvaluation(new PromptSource.AssemblyFile(source, file.Name, arguments, file.Includes));
    }

    private void Spawn(ProgramImage image, CommandLine.Command command)
    {
        bool isDurable = command["durable"] is not null;
        Send(
            new ShellRequest.Spawn(
                image,
                new SpawnOptions
                {
                    Name = isDurable ? NameOf(image.File, command) : null,
                    Node = command["alias"],
                    Arguments = command.Rest,
                    Restart = command["restart"] is null ? RestartPolicy.Never : RestartPolicy.OnCrash,
                    IsInputClosed = !isDurable,
                }
            )
        );
    }

    private void Deploy(SourceFile.Found file, CommandLine.Command command)
    {
        if (file.Source is not { } source)
        {
            Print(Texts.StartNeedsPython(file.Name), TextStyle.Bad);
            return;
        }
        var options = new DeployOptions { Arguments = command.Rest };
        Send(new ShellRequest.Start(NameOf(file.Name, command), source, options, command["alias"]));
    }

    private static string NameOf(string file, CommandLine.Command command) =>
        command["name"] ?? Path.GetFileNameWithoutExtension(file);

    /// <summary>
    /// Returns the file's image, or prints its compilation errors and returns <see langword="null"/>.
    /// </summary>
    private byte[]? ImageOf(SourceFile.Found file)
    {
        if (file.Python is { } script)
        {
            foreach (SourceError error in script.Errors)
                Print(error.ToText(), TextStyle.Bad);
            return script.Image;
        }
        if (file.Assembled is not { } result)
            return file.Bytes.ToArray();
        if (result.Succeeded)
            return result.Image;
        foreach (Diagnostic diagnostic in result.Diagnostics)
            Print(diagnostic.ToText(), TextStyle.Bad);
        return null;
    }
}
