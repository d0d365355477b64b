using System.Collections.Immutable;
using Iridium.Actors;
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
        if (!ReferenceEquals(request, _request))
            return;
        EndRequest();
        Write(ReplyTexts.Of(request, reply));
        switch (reply)
        {
            case ShellReply.FileRead { File: var file }:
                CommandLine.Command command = ((ShellRequest.ReadFile)request).Command;
                if (command.Entry.Command == ShellCommand.LoadFile)
                    Load(file, command.Rest);
                else if (file.Image is { } image)
                    Spawn(new ProgramImage(file.Name, image), command);
                else
                    PrintErrors(file);
                break;
            case ShellReply.Spawned spawned:
                AttachReason reason = spawned.IsNew ? AttachReason.Spawned : AttachReason.SpawnedAgain;
                _background.Attach(spawned.Id, spawned.File, reason);
                break;
            case ShellReply.Found { Program: var program }:
                if (_background.IsAttached(program.Id))
                    Print($"{program.Id.Name} is already attached to this shell.", TextStyle.Warning);
                else
                    _background.Attach(program.Id, program.File, AttachReason.Requested);
                break;
            case ShellReply.Done:
                _background.Discard(program => Ends(request, program));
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
        if (ReferenceEquals(request, _request))
            Write([line]);
    }

    private static bool Ends(ShellRequest request, ProgramId program) =>
        request switch
        {
            ShellRequest.Kill kill => program.Name == kill.Program,
            ShellRequest.RunTool { Words: ["delete" or "terminate", var name] } => program.Name == name,
            ShellRequest.RunTool { Words: ["deployments", "delete", var name, ..] } => program.Deployment == name,
            _ => false,
        };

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

    private void Load(SourceFile file, ImmutableArray<string> arguments)
    {
        if (file.Bytes.Span.StartsWith(ImageFormat.Magic))
            Print($"{file.Name} is an image. Run it with !spawn; !load_file needs source code.", TextStyle.Bad);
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
        var options = new SpawnOptions
        {
            Name = isDurable ? command["name"] ?? Path.GetFileNameWithoutExtension(image.File) : null,
            Node = command["alias"],
            Arguments = command.Rest,
            Restart = command["restart"] is null ? RestartPolicy.Never : RestartPolicy.OnCrash,
            IsInputClosed = !isDurable,
        };
        Send(new ShellRequest.Spawn(image, options));
    }

    private void PrintErrors(SourceFile file)
    {
        foreach (SourceError error in file.Python?.Errors ?? [])
            Print(error.ToText(), TextStyle.Bad);
        foreach (Diagnostic diagnostic in file.Assembled?.Diagnostics ?? [])
            Print(diagnostic.ToText(), TextStyle.Bad);
    }
}
