using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Iridium.Actors;
using Iridium.Actors.Engine.Protocol;
using Iridium.Node.Options;
using Iridium.Node.Text;
using Iridium.Palladium;

namespace Iridium.Node.Shell;

/// <summary>
/// One shell session. It passes typed lines, replies, program output and membership events to its
/// <see cref="Session"/>, and performs the resulting effects. It never waits for the cluster and never runs a program.
/// </summary>
internal sealed class ReplActor : ReceiveActor, IWithTimers
{
    private readonly IridiumClient _client;
    private readonly IridiumCluster _cluster;
    private readonly IScreen _screen;
    private readonly ToolRunner _tool;
    private readonly Session _session;
    private readonly PromptEvaluator _prompt;
    private readonly RequestHandler _requests;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<ProgramId, Subscription> _subscriptions = [];
    private readonly CancellationTokenSource _stopped = new();
    private CancellationTokenSource? _request;

    /// <summary>Creates a session that shows the banner and the prompt at once, and stops when it is closed.</summary>
    public ReplActor(
        ShellOptions options,
        IridiumClient client,
        IridiumCluster cluster,
        IScreen screen,
        ISourceFiles files,
        ToolRunner tool
    )
    {
        IActorRef self = Self;
        _client = client;
        _cluster = cluster;
        _screen = screen;
        _tool = tool;
        _session = new Session(options with { Node = cluster.Alias }, screen.IsInteractive);
        _prompt = new PromptEvaluator(client, options.RequestTimeout, item => self.Ask(item, _stopped.Token));
        // A prompt's VM keeps its worker, whose place a daemon needs for tenants.
        if (screen.HasInput)
            _prompt.Prepare();
        _requests = new RequestHandler(client, cluster, _prompt, files, options);

        On<ScreenEvent.LineTyped>(typed => _session.OnLine(typed.Line));
        On<ScreenEvent.Interrupted>(_ => _session.OnInterrupt());
        On<ScreenEvent.InputEnded>(_ => _session.OnInputEnded());
        Receive<Complete>(OnComplete);
        On<TimerFired>(fired => _session.OnTimer(fired.Timer));
        On<Replied>(replied => _session.OnReply(replied.Request, replied.Reply));
        OnAsked<Printed>(printed => _session.OnOutput(printed.Request, printed.Line));
        OnAsked<PromptEvent>(_session.OnPromptEvent);
        On<Updated>(OnUpdated);
        On<SubscriptionEnded>(OnSubscriptionEnded);
        OnAsked<NodeEvent>(nodeEvent => _session.OnNodeEvent(nodeEvent, Now));
    }

    private sealed class Subscription(ProgramId program, CancellationTokenSource cancellation)
    {
        public ProgramId Program => program;

        public CancellationTokenSource Cancellation => cancellation;

        /// <summary>Waits for the acknowledgement of the latest update.</summary>
        public IActorRef Reader { get; set; } = ActorRefs.Nobody;
    }

    /// <summary>Asks for the sorted names that complete a partial one, such as <c>order.cou</c>.</summary>
    public sealed record Complete(string Typed);

    private sealed record TimerFired(SessionTimer Timer);

    private sealed record Replied(ShellRequest Request, ShellReply Reply);

    private sealed record Printed(ShellRequest Request, ScreenLine Line);

    private sealed record Updated(Subscription Subscription, IProgramUpdate Update);

    private sealed record SubscriptionEnded(Subscription Subscription, string? Error);

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart()
    {
        _ = ForwardAsync(_cluster.SubscribeAsync(_stopped.Token), Self, nodeEvent => nodeEvent, _stopped.Token);
        _session.Start();
        Perform();
    }

    protected override void PostStop()
    {
        _stopped.Cancel();
        _ = _prompt.DisposeAsync().AsTask();
    }

    /// <summary>
    /// Sends each item after the previous one was acknowledged, so that a blocked screen cannot fill the mailbox.
    /// </summary>
    private static async Task ForwardAsync<T>(
        IAsyncEnumerable<T> items,
        IActorRef target,
        Func<T, object> wrap,
        CancellationToken token
    )
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await foreach (T item in items.WithCancellation(token))
            await target.Ask(wrap(item), token);
    }

    private void On<T>(Action<T> decide) =>
        Receive<T>(message =>
        {
            decide(message);
            Perform();
        });

    /// <summary>Acknowledges a message once its effects have been performed.</summary>
    private void OnAsked<T>(Action<T> decide) =>
        Receive<T>(message =>
        {
            decide(message);
            Perform();
            Sender.Tell(Akka.Done.Instance);
        });

    private void OnComplete(Complete complete) =>
        _prompt
            .CompleteAsync(complete.Typed, _stopped.Token)
            .PipeTo(Sender, Self, failure: _ => ImmutableArray<string>.Empty);

    private void OnUpdated(Updated updated)
    {
        if (!IsCurrent(updated.Subscription))
            return;
        updated.Subscription.Reader = Sender;
        _session.OnProgramUpdate(updated.Subscription.Program, updated.Update, Now);
    }

    private void OnSubscriptionEnded(SubscriptionEnded ended)
    {
        if (IsCurrent(ended.Subscription))
            _session.OnSubscriptionEnded(ended.Subscription.Program, ended.Error);
    }

    private bool IsCurrent(Subscription subscription) =>
        _subscriptions.GetValueOrDefault(subscription.Program) == subscription;

    private void Perform()
    {
        foreach (SessionEffect effect in _session.Effects)
            Perform(effect);
        _session.Effects.Clear();
    }

    private void Perform(SessionEffect effect)
    {
        switch (effect)
        {
            case SessionEffect.Write write:
                _screen.Write(write.Lines);
                break;
            case SessionEffect.Prompt prompt:
                _screen.Prompt(prompt.Text);
                break;
            case SessionEffect.Close close:
                _screen.Close(close.ExitCode);
                Context.Stop(Self);
                break;
            case SessionEffect.Send send:
                Send(send.Request);
                break;
            case SessionEffect.CancelRequest:
                _request?.Cancel();
                break;
            case SessionEffect.Evaluate evaluate:
                _prompt.Evaluate(evaluate.Source);
                break;
            case SessionEffect.InterruptEvaluation:
                _prompt.Interrupt();
                break;
            case SessionEffect.WriteInput input:
                _prompt.WriteInput(input.Line);
                break;
            case SessionEffect.Subscribe subscribe:
                Subscribe(subscribe.Program, subscribe.Offset);
                break;
            case SessionEffect.Acknowledge acknowledge:
                _subscriptions[acknowledge.Program].Reader.Tell(Akka.Done.Instance);
                break;
            case SessionEffect.Unsubscribe unsubscribe:
                Unsubscribe(unsubscribe.Program);
                break;
            case SessionEffect.StartTimer start:
                Timers.StartSingleTimer(start.Timer, new TimerFired(start.Timer), start.After);
                break;
            case SessionEffect.StopTimer stop:
                Timers.Cancel(stop.Timer);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(effect), effect, null);
        }
    }

    private void Send(ShellRequest request)
    {
        _request?.Dispose();
        _request = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token);
        CancellationToken token = _request.Token;
        IActorRef self = Self;
        // On the thread pool, because some requests compile or replay.
        Task.Run(() => ExecuteAsync(request, self, token)).PipeTo(self, success: reply => new Replied(request, reply));
    }

    private async Task<ShellReply> ExecuteAsync(ShellRequest request, IActorRef self, CancellationToken token)
    {
        try
        {
            return request is ShellRequest.RunTool run
                ? await RunToolAsync(run, self, token)
                : await _requests.ExecuteAsync(request, token);
        }
        catch (Exception error)
        {
            bool isExpected = error is IridiumException or PythonException or ArgumentException or FormatException;
            if (!isExpected && error is not (OperationCanceledException or UnreadableFileException))
                _log.Error(error, "The shell request {0} failed.", request.GetType().Name);
            return new ShellReply.Failed(error);
        }
    }

    private async Task<ShellReply> RunToolAsync(ShellRequest.RunTool run, IActorRef self, CancellationToken token)
    {
        void Show(ScreenLine line) => self.Ask(new Printed(run, line), token).GetAwaiter().GetResult();

        using var output = new ScreenWriter(TextStyle.Plain, Show);
        using var errors = new ScreenWriter(TextStyle.Warning, Show);
        return await _tool(run.Words, output, errors, token) ? new ShellReply.Done() : new ShellReply.ToolFailed();
    }

    private void Subscribe(ProgramId program, long offset)
    {
        Unsubscribe(program);
        var subscription = _subscriptions[program] = new Subscription(
            program,
            CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token)
        );
        CancellationToken token = subscription.Cancellation.Token;
        ForwardAsync(
                _client.GetProgram(program).SubscribeAsync(offset, token),
                Self,
                update => new Updated(subscription, update),
                token
            )
            .PipeTo(
                Self,
                success: () => new SubscriptionEnded(subscription, null),
                failure: error => new SubscriptionEnded(subscription, error.Message)
            );
    }

    private void Unsubscribe(ProgramId program)
    {
        if (!_subscriptions.Remove(program, out Subscription? subscription))
            return;
        subscription.Cancellation.Cancel();
        subscription.Cancellation.Dispose();
    }
}
