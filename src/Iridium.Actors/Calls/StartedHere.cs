using System.Collections.Concurrent;
using Akka.Actor;

namespace Iridium.Actors;

/// <summary>The started programs in this node's memory. A caller in the same process goes straight to their mailboxes,
/// past node actor and directory, which would take all calls of the node one by one.</summary>
internal sealed class StartedHere : IExtension
{
    private readonly ConcurrentDictionary<string, IActorRef> _programs = [];

    public static StartedHere Of(ActorSystem system) => system.WithExtension<StartedHere, Provider>();

    public void Add(string name, IActorRef actor) => _programs[name] = actor;

    /// <summary>Before the actor is told to stop.</summary>
    public void Remove(string name, IActorRef actor) => _programs.TryRemove(new(name, actor));

    /// <returns>Null if the program is not here.</returns>
    public Task<CallMessages.IAnswer>? TryAsk(CallMessages.Call call)
    {
        if (!_programs.TryGetValue(call.Program, out IActorRef? actor)) return null;
        var caller = new Caller(((IInternalActorRef)actor).Provider);
        actor.Tell(call, caller);
        // If it is still there, the call is in its mailbox before the order to stop.
        if (!ReferenceEquals(_programs.GetValueOrDefault(call.Program), actor))
            caller.Tell(new CallMessages.Failed(call.Id, CallFailure.Ended, $"the program {call.Program} has ended"));
        return caller.Answer.Task;
    }

    private sealed class Provider : ExtensionIdProvider<StartedHere>
    {
        public override StartedHere CreateExtension(ExtendedActorSystem system) => new();
    }

    /// <summary>As the sender of an <c>Ask</c>, without a path: it never leaves the process.</summary>
    private sealed class Caller(IActorRefProvider provider) : MinimalActorRef
    {
        public TaskCompletionSource<CallMessages.IAnswer> Answer { get; } = new(
            TaskCreationOptions.RunContinuationsAsynchronously);

        public override ActorPath Path => provider.DeadLetters.Path;

        public override IActorRefProvider Provider => provider;

        protected override void TellInternal(object message, IActorRef sender) =>
            Answer.TrySetResult((CallMessages.IAnswer)message);
    }
}
