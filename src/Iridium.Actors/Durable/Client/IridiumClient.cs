using Akka.Actor;
using Akka.Hosting;

namespace Iridium.Actors;

/// <summary>
/// Starts and finds durable programs from C#. An application has one, made by its services:
/// <c>builder.Services.AddSingleton&lt;IridiumClient&gt;()</c> beside
/// <see cref="IridiumHostingExtensions.WithIridium"/>, with <see cref="StoreOptions.Location"/> set.
/// </summary>
public sealed partial class IridiumClient
{
    private readonly ActorSystem _system;
    private readonly IActorRef _node;
    private readonly IActorRef _outbox;

    public IridiumClient(ActorSystem system, IRequiredActor<NodeActor> node)
    {
        _system = system;
        _node = node.ActorRef;
        _calls = new CallClient(
            _node, system.Settings.Setup.Get<IridiumSetup>().GetOrElse(null!)?.Options.Host, StartedHere.Of(system));
        _outbox = system.ActorOf(OutboxActor.Props(_node));
    }

    /// <summary>Starts a program that goes on when its node dies. The same program under the same name is one program:
    /// who spawns it again gets the one that runs, or the result of the one that has ended.</summary>
    /// <param name="name">Its own in the whole cluster, see <see cref="ProgramName"/>.</param>
    /// <param name="image">As the assembler made it.</param>
    /// <exception cref="InvalidOperationException">Another program has this name, the image is none, or the store is
    /// not there; the message says which.</exception>
    public async Task<DurableProgram> Spawn(string name, byte[] image, params string[] arguments)
    {
        var program = new ProgramFile(name, image) { Arguments = [.. arguments] };
        return await _node.Ask(new DurableMessages.Spawn(name, program), DurableProgram.Timeout) switch
        {
            DurableMessages.Refused refused =>
                throw new InvalidOperationException($"{name} was not spawned: {refused.Reason}."),
            _ => Program(name),
        };
    }

    /// <summary>The program of this name; whether there is one turns out when it is used.</summary>
    public DurableProgram Program(string name) => new(name, _system, _node, _outbox, _calls);
}
