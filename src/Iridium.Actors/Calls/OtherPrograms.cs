using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Timer = Iridium.Actors.Records.Timer;

namespace Iridium.Actors;

/// <summary>Does for one program what the module <c>iridium</c> promises: it speaks to the others through its
/// node.</summary>
/// <param name="node">The node actor.</param>
/// <param name="program">What the program is made of.</param>
/// <param name="subscriber">Who hears of what it starts.</param>
/// <param name="name">Under which others find it; null for one that was not started.</param>
internal sealed class OtherPrograms(
    ActorSystem system, IActorRef node, ProgramFile program, IActorRef? subscriber, string? name) : IPrograms
{
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(1);

    private IActorRef? _agenda;

    public IActorRef Node => node;

    public string? Name => name;

    /// <summary>The actor that runs a program which is not durable.</summary>
    public IActorRef? Owner { get; init; }

    public Activity? Activity { get; init; }

    /// <summary>Names of programs that were given none begin so, and are no others'.</summary>
    public required string Prefix { get; init; }

    /// <summary>A durable program: what it asks for a second time, after its node died, is done once.</summary>
    public string Identity { get; init; } = "";

    /// <summary>Whose programs it can reach, and no others.</summary>
    public string Group { get; } = name is null ? program.Group ?? "" : ProgramName.GroupOf(name);

    /// <summary>A durable program keeps its timers itself: this takes one, and says whether there was room.</summary>
    public Func<Timer, bool>? Keep { get; set; }

    /// <summary>Who waits for what this program does now.</summary>
    public ImmutableArray<string> Chain { get; set; } = [];

    /// <summary>When a durable program does not wait any more for what it asks now.</summary>
    public CancellationToken Cancelled { get; set; }

    public ProgramAddress Me => new(ProgramName.WithoutGroup(OwnName("me")));

    public async Task<ProgramAddress> Start(string module, string wanted, string on, bool isDurable, long number)
    {
        string chosen = wanted.Length > 0 ? wanted : $"{module}-{Prefix}-{number}";
        if (!IsName(chosen))
            throw new RaisedException("ValueError", $"'{chosen}' is no name of a program: {ProgramName.Rule}");
        ProgramFile started =
            program with { Name = $"{module}.py", Module = module, Arguments = [], Restart = RestartPolicy.Never };
        var message = new CallMessages.Start(
            Full(chosen), started, on.Length > 0 ? on : null, subscriber) { IsDurable = isDurable };
        return await Ask<IIridiumMessage>(message).ConfigureAwait(false) is CallMessages.StartFailed failed
            ? throw new RaisedException(failed.Reason == StartFailure.NameTaken
                ? "ValueError" : "RuntimeError", $"{chosen} was not started: {Own(failed.Detail)}")
            : new ProgramAddress(chosen);
    }

    public async Task<ProgramAddress?> Find(string wanted)
    {
        if (!IsName(wanted)) return null;
        var functions = await Ask<CallMessages.Functions>(new CallMessages.GetFunctions(Full(wanted)))
            .ConfigureAwait(false);
        return functions.IsThere ? new ProgramAddress(wanted) : null;
    }

    public async Task<CallData> Call(string called, string function, byte[] arguments, long number)
    {
        if (Chain.Contains(Full(called)))
            throw new RaisedException(
                "RuntimeError", Own($"{called} waits for itself: {string.Join(" > ", Chain)} > {called}"));
        var call = new CallMessages.Call(
            Full(called), number, Checked(function), arguments, CallTimeout.Default, Chain) { From = Identity };
        CallMessages.IAnswer answer = await CallClient.Ask(node, call).ConfigureAwait(false);
        if (answer is CallMessages.Returned returned) return new CallData(returned.Value);
        var failed = (CallMessages.Failed)answer;
        throw failed.Reason switch
        {
            CallFailure.Raised => new RaisedException(failed.Type, TextOf(failed)),
            CallFailure.NoSuchFunction => new RaisedException("AttributeError", Own(failed.Message)),
            CallFailure.Timeout => new RaisedException("TimeoutError", Own(failed.Message)),
            CallFailure.NoSuchProgram or CallFailure.Ended => new RaisedException("Ended", Own(failed.Message)),
            _ => new RaisedException("RuntimeError", Own(failed.Message)),
        };
    }

    public Task Send(
        string? called, string function, byte[] arguments, TimeSpan after, long number, CancellationToken cancelled)
    {
        Timer timer = TimerOf(called, function, arguments, "send", number);
        timer.Due = (system.Scheduler.Now + after).ToUnixTimeMilliseconds();
        // A program cannot wait for room among its own calls.
        return after > TimeSpan.Zero || timer.Program == name
            ? Later(timer) : Deliver(timer, Identity, number, cancelled);
    }

    public Task Watch(string watched, string? called, string function, byte[] arguments, long number)
    {
        Timer timer = TimerOf(called, function, arguments, "watch", number);
        timer.Watched = Full(watched);
        return Later(timer);
    }

    /// <summary>Tries until the call waits at its program, stored if that is durable, or there is no such program. So
    /// nothing is lost, and who sends faster than the other works is slowed.</summary>
    public async Task Deliver(Timer timer, string from, long number, CancellationToken cancelled)
    {
        var call = new CallMessages.Call(
            timer.Program, number, timer.Function, timer.Arguments.ToByteArray(), CallTimeout.Default, [])
        {
            From = from, IsOneWay = true,
            // Without a sender to know it by, a call that is tried again might run twice.
            Timeout = from.Length > 0 ? CallTimeout.Default : CallTimeout.OneWay,
        };
        while (await CallClient.Ask(node, call, cancelled: cancelled)
            .ConfigureAwait(false) is CallMessages.Failed { Reason: CallFailure.Timeout })
            cancelled.ThrowIfCancellationRequested();
    }

    /// <summary>What a script has sent for later outlives only its orderly end.</summary>
    public void DropTimers() => _agenda?.Tell(PoisonPill.Instance);

    private async Task Later(Timer timer)
    {
        if (Keep is null) _agenda ??= system.ActorOf(Props.Create(() => new AgendaActor(this, Owner ?? Node)));
        if (!(Keep?.Invoke(timer) ?? await _agenda.Ask<bool>(timer).ConfigureAwait(false)))
            throw new RaisedException(
                "RuntimeError", $"calls that were sent and have not run yet take {Agenda.MostBytes} bytes");
    }

    public Task End(string ended) => Ask<CallMessages.Ended>(new CallMessages.End(Full(ended)));

    /// <summary>A durable program waits for a store or a node that is away; any other is told.</summary>
    private async Task<T> Ask<T>(object question)
    {
        for (CancellationToken cancelled = Cancelled; ; await Task.Delay(AskAgainAfter, cancelled)
            .ConfigureAwait(false))
        {
            try
            {
                T answer = await node.Ask<T>(question, CallTimeout.Default, cancelled).ConfigureAwait(false);
                if (Identity.Length == 0 || answer is not CallMessages.StartFailed { Reason: StartFailure.NoStore })
                    return answer;
            }
            catch (Exception away) when (Identity.Length > 0 && away is AskTimeoutException or HostException)
            {
                // It is asked again.
            }
            catch (AskTimeoutException)
            {
                throw new RaisedException(
                    "TimeoutError", $"there was no answer within {CallTimeout.Default.TotalSeconds} s");
            }
        }
    }

    private Timer TimerOf(string? called, string function, byte[] arguments, string what, long number) => new()
    {
        Program = called is null ? OwnName(what) : Full(called), Function = Checked(function),
        Arguments = Google.Protobuf.ByteString.CopyFrom(arguments), Number = number,
    };

    private static string Checked(string function) => function.Length is > 0 and <= MessageLimits.FunctionName
        ? function : throw new HostException("no function has such a name");

    /// <summary>What has a slash would be of another group.</summary>
    private static bool IsName(string own) => !own.Contains('/') && ProgramName.IsValid(own);

    private string Full(string called) =>
        IsName(called) ? ProgramName.In(Group, called) : throw new HostException("no program has such a name");

    /// <summary>A message of the host, with names as the program knows them.</summary>
    private string Own(string message) =>
        Group.Length > 0 ? message.Replace($"{Group}/", "", StringComparison.Ordinal) : message;

    private string OwnName(string what) =>
        name ?? throw new HostException($"{what}() is for programs that were started: this one ends with its last statement, and nobody can call it");

    /// <summary>Without the class, which the exception here has as well.</summary>
    private static string TextOf(CallMessages.Failed failed) =>
        failed.Message.StartsWith(failed.Type + ": ", StringComparison.Ordinal)
            ? failed.Message[(failed.Type.Length + 2)..]
        : failed.Message == failed.Type ? "" : failed.Message;
}
