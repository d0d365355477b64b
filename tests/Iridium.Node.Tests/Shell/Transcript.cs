using System.Text;
using Iridium.Actors;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Node.Shell;
using Iridium.Node.Text;
using Iridium.Runtime.Prompt;
using Iridium.Vm.Execution;

namespace Iridium.Node.Tests.Shell;

/// <summary>
/// Runs a <see cref="Session"/> on one thread and records what the screen would show. The prompt's machines are
/// interpreted here, and the test supplies the node's replies.
/// </summary>
internal sealed class Transcript
{
    private const int FuelPerStep = 100_000;

    private static readonly TimeSpan Now = TimeSpan.FromSeconds(1);

    private readonly StringBuilder _text = new();
    private readonly PromptMachines _machines = new(RunCommand.LimitsOf(new VmOptions()), Guid.Empty);
    private readonly HashSet<SessionTimer> _timers = [];
    private Machine? _running;

    public Transcript(ShellOptions? options = null, bool interactive = true)
    {
        Session = new Session(options ?? new ShellOptions(), interactive);
        Session.Start();
        Perform();
    }

    /// <summary>Replies to a request, or returns <see langword="null"/> to leave it pending.</summary>
    public Func<ShellRequest, ShellReply?> Node { get; init; } = _ => null;

    /// <summary>The updates that a new subscription delivers at once.</summary>
    public Func<SessionEffect.Subscribe, IEnumerable<IProgramUpdate>> Updates { get; init; } = _ => [];

    public Dictionary<string, string> Files { get; } = [];

    /// <summary>All effects so far.</summary>
    public List<SessionEffect> Effects { get; } = [];

    public Session Session { get; }

    public string Text => _text.ToString();

    public Transcript Type(params string[] lines)
    {
        foreach (string line in lines)
        {
            _text.Append(line).Append('\n');
            Apply(session => session.OnLine(line));
        }
        return this;
    }

    public Transcript Interrupt()
    {
        _text.Append("^C\n");
        return Apply(session => session.OnInterrupt());
    }

    public Transcript EndInput() => Apply(session => session.OnInputEnded());

    public Transcript Fire(SessionTimer timer)
    {
        Assert.True(_timers.Remove(timer), $"{timer} was not started.");
        return Apply(session => session.OnTimer(timer));
    }

    public Transcript Publish(NodeEvent nodeEvent) => Apply(session => session.OnNodeEvent(nodeEvent, Now));

    public Transcript Publish(ProgramId program, IProgramUpdate update) =>
        Apply(session => session.OnProgramUpdate(program, update, Now));

    public Transcript Apply(Action<Session> input)
    {
        input(Session);
        Perform();
        return this;
    }

    private void Perform()
    {
        while (Session.Effects.Count > 0)
        {
            SessionEffect effect = Session.Effects[0];
            Session.Effects.RemoveAt(0);
            Effects.Add(effect);
            Perform(effect);
        }
    }

    private void Perform(SessionEffect effect)
    {
        switch (effect)
        {
            case SessionEffect.Write write:
                foreach (ScreenLine line in write.Lines)
                    _text.Append(line.Text).Append('\n');
                break;
            case SessionEffect.Prompt prompt:
                _text.Append(prompt.Text);
                break;
            case SessionEffect.Close close:
                _text.Append($"[closed {close.ExitCode}]\n");
                break;
            case SessionEffect.Send send when ReplyTo(send.Request) is { } reply:
                Session.OnReply(send.Request, reply);
                break;
            case SessionEffect.Subscribe subscribe:
                foreach (IProgramUpdate update in Updates(subscribe))
                    Session.OnProgramUpdate(subscribe.Program, update, Now);
                break;
            case SessionEffect.Evaluate evaluate:
                _running = _machines.Prepare(evaluate.Source, [], out PromptOutcome? outcome);
                if (outcome is null)
                    Run();
                else
                    Session.OnPromptEvent(new PromptEvent.Finished(outcome));
                break;
            case SessionEffect.WriteInput input:
                _running!.Reply(input.Line is null ? new HostReply.End() : new HostReply.Text(input.Line));
                Run();
                break;
            case SessionEffect.InterruptEvaluation:
                _running = null;
                Session.OnPromptEvent(new PromptEvent.Interrupted());
                break;
            case SessionEffect.StartTimer start:
                _timers.Add(start.Timer);
                break;
            case SessionEffect.StopTimer stop:
                _timers.Remove(stop.Timer);
                break;
        }
    }

    private ShellReply? ReplyTo(ShellRequest request)
    {
        switch (request)
        {
            case ShellRequest.ReadFile read:
                return Files.TryGetValue(read.Path, out string? text)
                    ? new ShellReply.FileRead(
                        new SourceFile(Path.GetFileName(read.Path), Encoding.Latin1.GetBytes(text)).Translate()
                    )
                    : new ShellReply.Failed(new UnreadableFileException($"There is no file {read.Path}."));
            case ShellRequest.RunTool tool:
                Session.OnOutput(tool, ScreenLine.Of($"[iridium {string.Join(' ', tool.Words)}]"));
                return new ShellReply.Done();
            case ShellRequest.ViewVm view:
                return new ShellReply.VmViewed(_machines.View(view.Part));
            case ShellRequest.ClearVm when _running is not null:
                return new ShellReply.VmBusy();
            case ShellRequest.ClearVm clear:
                _machines.Clear(clear.Part);
                return new ShellReply.Done();
            default:
                return Node(request);
        }
    }

    /// <summary>Runs the evaluation until it ends or requests input. A long one is left running.</summary>
    private void Run()
    {
        Machine machine = _running!;
        List<VmEffect> effects = [];
        RunResult result = Interpreter.Instance.Run(machine, FuelPerStep, effects);
        foreach (VmEffect.Print print in effects.OfType<VmEffect.Print>())
            Session.OnPromptEvent(new PromptEvent.Printed(print.Text));
        if (result.Ended)
        {
            _running = null;
            Session.OnPromptEvent(new PromptEvent.Finished(_machines.Finish(crash: null)));
        }
        else if (machine.PendingRequest is { Kind: HostRequestKind.Line })
        {
            Session.OnPromptEvent(new PromptEvent.InputRequested());
        }
        else if (machine.PendingRequest is not null)
        {
            machine.Reply(new HostReply.End());
            Run();
        }
    }
}
