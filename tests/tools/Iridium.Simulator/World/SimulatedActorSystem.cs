using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Iridium.Simulator.World;

/// <summary>
/// Creates a real, local actor system whose mailboxes and timers are events of a <see cref="SimulatedProcess"/>.
/// </summary>
internal static class SimulatedActorSystem
{
    private static readonly Config Settings = ConfigurationFactory.ParseString(
        $$"""
        akka {
          loggers = []
          loglevel = WARNING
          stdout-loglevel = OFF
          log-dead-letters = off
          scheduler.implementation = "{{typeof(Scheduler).AssemblyQualifiedName}}"
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          actor.default-dispatcher { executor = "{{typeof(Configurator).AssemblyQualifiedName}}", throughput = 2 }
          actor.internal-dispatcher.executor = "{{typeof(Configurator).AssemblyQualifiedName}}"
        }
        """
    );

    /// <summary>Akka.NET creates a scheduler by reflection, so this is the only way to pass it anything.</summary>
    private static (SimulatedProcess Process, Func<TimeSpan> MailboxDelay) _starting;

    /// <param name="mailboxDelay">Returns how long an actor waits for a thread.</param>
    public static ActorSystem Create(string name, SimulatedProcess process, Func<TimeSpan> mailboxDelay)
    {
        _starting = (process, mailboxDelay);
        return ActorSystem.Create(name, Settings);
    }

    public sealed class Scheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log)
    {
        private readonly SimulatedProcess _process = _starting.Process;
        private readonly Func<TimeSpan> _mailboxDelay = _starting.MailboxDelay;

        public override TimeSpan MonotonicClock => _process.GetElapsedTime(0);

        public override TimeSpan HighResMonotonicClock => MonotonicClock;

        protected override DateTimeOffset TimeNow => _process.GetUtcNow();

        public void Run(IRunnable mailbox) => _process.Post(_mailboxDelay(), mailbox.Run);

        protected override void InternalScheduleTellOnce(
            TimeSpan delay,
            ICanTell receiver,
            object message,
            IActorRef sender,
            ICancelable cancelable
        ) => InternalScheduleOnce(delay, () => receiver.Tell(message, sender), cancelable);

        protected override void InternalScheduleTellRepeatedly(
            TimeSpan initialDelay,
            TimeSpan interval,
            ICanTell receiver,
            object message,
            IActorRef sender,
            ICancelable cancelable
        ) => InternalScheduleRepeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

        protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
            InternalScheduleOnce(delay, action.Run, cancelable);

        protected override void InternalScheduleRepeatedly(
            TimeSpan initialDelay,
            TimeSpan interval,
            IRunnable action,
            ICancelable cancelable
        ) => InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

        protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
            _process.PostTimer(delay, () =>
            {
                if (cancelable?.IsCancellationRequested != true)
                    action();
            });

        protected override void InternalScheduleRepeatedly(
            TimeSpan initialDelay,
            TimeSpan interval,
            Action action,
            ICancelable cancelable
        )
        {
            InternalScheduleOnce(initialDelay, Repeat, cancelable);

            void Repeat()
            {
                action();
                InternalScheduleOnce(interval, Repeat, cancelable);
            }
        }
    }

    public sealed class Configurator(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) => new Executor(id, (Scheduler)Prerequisites.Scheduler);
    }

    private sealed class Executor(string id, Scheduler scheduler) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => scheduler.Run(run);

        public override void Shutdown() { }
    }
}

/// <summary>An address whose messages a function receives at once, with their senders.</summary>
internal sealed class CallbackRef(string name, Action<object, IActorRef?> receive) : MinimalActorRef
{
    public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / name;

    public override IActorRefProvider Provider => throw new NotSupportedException();

    protected override void TellInternal(object message, IActorRef sender) => receive(message, sender);
}
