using System.Text;
using Iridium.Actors;
using Iridium.Node.Programs;
using Iridium.Node.Shell;
using Iridium.Vm.Execution;

namespace Iridium.Node.Tests.Shell;

/// <summary>
/// Plays a session on one thread: what is typed goes in, the session's own machine runs beside it, the node is
/// whatever the test says, and everything the screen would show is written down.
/// </summary>
internal sealed class Transcript
{
    public static readonly ShellOptions Settings = new() { Alias = "node1" };

    private static readonly Guid MachineId = new("46d08682-4097-44a3-95cf-ff46699c73c4");

    private readonly StringBuilder _text = new();
    private readonly Session _session;
    private readonly ReplVm _machine;
    private readonly HashSet<SessionTimer> _timers = [];
    private TimeSpan _now = TimeSpan.FromSeconds(1);

    public Transcript(ShellOptions? settings = null, bool interactive = true, VmOptions? vm = null)
    {
        _session = new Session(settings ?? Settings, interactive);
        _machine = new ReplVm(vm ?? new VmOptions(), Interpreter.Instance, MachineId, new Random(1), Now);
        _session.Start();
        Perform();
    }

    /// <summary>Answers what the session asks the node; nothing by default.</summary>
    public Func<object, IEnumerable<object>> Node { get; init; } = _ => [];

    /// <summary>What a durable program says to whoever follows it; nothing by default.</summary>
    public Func<SessionEffect.Follow, IEnumerable<object>> Followed { get; init; } = _ => [];

    public Dictionary<string, string> Files { get; } = [];

    /// <summary>How many slices the machine gets per line; fewer than a program needs leave it running.</summary>
    public int Slices { get; set; } = 100;

    public Session Session => _session;

    public IReadOnlySet<SessionTimer> Timers => _timers;

    public TimeSpan Time => _now;

    public string Text => _text.ToString();

    private ClockReading Now => new(_now, DateTimeOffset.UnixEpoch + _now);

    public Transcript Type(params string[] lines)
    {
        foreach (string line in lines)
        {
            _text.Append(line).Append('\n');
            _session.OnLine(line, _now);
            Perform();
        }
        return this;
    }

    public Transcript Interrupt()
    {
        _text.Append("^C\n");
        _session.OnInterrupt(_now);
        Perform();
        return this;
    }

    public Transcript EndInput()
    {
        _session.OnInputEnded(_now);
        Perform();
        return this;
    }

    public Transcript Fire(SessionTimer timer)
    {
        Assert.True(_timers.Remove(timer), $"{timer} was not started.");
        _session.OnTimer(timer, _now);
        Perform();
        return this;
    }

    public Transcript Pass(TimeSpan time)
    {
        _now += time;
        return this;
    }

    public Transcript Publish(object message)
    {
        switch (message)
        {
            case ClusterMessages.NodeEvent happened:
                _session.OnNodeEvent(happened, _now);
                break;
            case ClusterMessages.AliasTaken taken:
                _session.OnAliasTaken(taken, _now);
                break;
            case VmMessages.Printed or VmMessages.Started or VmMessages.Ended:
                _session.OnProgram(message, _now);
                break;
            case DurableMessages.Follows or DurableMessages.Output or DurableMessages.Ended:
                _session.OnFollowed(message, _now);
                break;
            default:
                _session.OnAnswer(message, _now);
                break;
        }
        Perform();
        return this;
    }

    private void Perform()
    {
        int slices = Slices;
        do
        {
            SessionEffect[] effects = [.. _session.Effects];
            _session.Effects.Clear();
            foreach (SessionEffect effect in effects) Perform(effect);
            if (_machine.IsRunning && slices-- > 0)
            {
                _now += _machine.Slice(Now);
                Reply();
            }
        }
        while (_session.Effects.Count > 0 || (_machine.IsRunning && slices > 0));
    }

    private void Perform(SessionEffect effect)
    {
        switch (effect)
        {
            case SessionEffect.Write write:
                foreach (ScreenLine line in write.Lines) _text.Append(line.Text).Append('\n');
                break;
            case SessionEffect.Prompt prompt:
                _text.Append(prompt.Text);
                break;
            case SessionEffect.Close close:
                _text.Append($"[closed {close.ExitCode}]\n");
                break;
            case SessionEffect.ReadFile read:
                _session.OnFile(read.Request, Read(read.Path), _now);
                break;
            case SessionEffect.ToNode toNode:
                foreach (object answer in Node(toNode.Message)) Publish(answer);
                break;
            case SessionEffect.Follow follow:
                foreach (object said in Followed(follow)) Publish(said);
                break;
            case SessionEffect.ToMachine toMachine:
                Tell(toMachine.Message);
                Reply();
                break;
            case SessionEffect.StartTimer start:
                _timers.Add(start.Timer);
                break;
            case SessionEffect.StopTimer stop:
                _timers.Remove(stop.Timer);
                break;
        }
    }

    private void Tell(object message)
    {
        switch (message)
        {
            case ReplVmMessages.Typed typed:
                _machine.OnTyped(typed, [], Now);
                break;
            case ReplVmMessages.Run run:
                _machine.OnRun(run, Now);
                break;
            case ReplVmMessages.Stop stop:
                _machine.OnStop(stop);
                break;
            case ReplVmMessages.Input input:
                _machine.OnInput(input);
                break;
            case ReplVmMessages.GetState get:
                _machine.OnGetState(get);
                break;
            case ReplVmMessages.Clear clear:
                _machine.OnClear(clear);
                break;
        }
    }

    private void Reply()
    {
        object[] replies = [.. _machine.Replies];
        _machine.Replies.Clear();
        foreach (object reply in replies) _session.OnMachine(reply, _now);
    }

    private SourceFile Read(string path) => Files.TryGetValue(path, out string? text)
        ? new SourceFile.Found(Path.GetFileName(path), Encoding.Latin1.GetBytes(text)).Translate()
        : new SourceFile.Unreadable($"There is no file {path}.");
}
