using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.Node.Programs;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;

namespace Iridium.Node.Hosting;

/// <summary>Opens sessions of the shell on this node, at its own terminal and at remote ones.</summary>
internal sealed class Sessions(ActorSystem system, IRequiredActor<NodeActor> node)
{
    private int _last;
    private IActorRef _local = ActorRefs.Nobody;

    /// <summary>A person who pressed Tab notices no more than this.</summary>
    public TimeSpan CompletionTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <returns>Who takes what is typed at the screen.</returns>
    public Action<ShellEffect> Open(IScreen screen, string? firstLine = null)
    {
        ShellOptions options = ShellOptions.From(system.Settings.Config) with { FirstLine = firstLine };
        IActorRef session = system.ActorOf(
            ReplActor.Props(options, node.ActorRef, screen, new SourceFiles()).WithMailbox(SessionMailbox.Id),
            $"session-{Interlocked.Increment(ref _last)}");
        if (screen is ILocalScreen) _local = session;
        return effect => session.Tell(effect switch
        {
            ShellEffect.Submit submit => new ReplMessages.LineTyped(submit.Line),
            ShellEffect.Interrupt => ReplMessages.Interrupted.Instance,
            _ => ReplMessages.InputEnded.Instance,
        });
    }

    /// <summary>What Tab offers of the cluster: its aliases, or its programs.</summary>
    public IEnumerable<string> Known(ArgumentKind kind) => (kind switch
    {
        ArgumentKind.Alias => Cluster.Get(system).State.Members.Select(member => Alias.FromRoles(member.Roles)),
        ArgumentKind.Pid => Programs().Select(row => row.Name ?? (HasEnded(row) ? null : $"{row.Pid}")),
        _ => Programs().Select(row => row.Name),
    }).OfType<string>().Distinct();

    /// <summary>Names of Python that may be meant at this node's own terminal, those of programs among them.</summary>
    public IEnumerable<string> Complete(string typed)
    {
        IEnumerable<string> names = Ask<ReplMessages.Completed>(_local, new ReplMessages.Complete(typed))?.Names ?? [];
        if (typed.Contains('.')) return names;
        // What was started in memory is listed by its name, in the place of its file's.
        IEnumerable<string> programs = Programs().Where(row => !HasEnded(row)).Select(row => row.Name ?? row.Program)
            .Where(name => name.StartsWith(typed, StringComparison.Ordinal) && !name.ContainsAny('.', '-', '/'));
        return names.Union(programs).Order(StringComparer.Ordinal);
    }

    private IEnumerable<ProgramRow> Programs() =>
        Ask<NodeMessages.Programs>(node.ActorRef, new NodeMessages.List())?.Nodes.SelectMany(one => one.Rows) ?? [];

    private static bool HasEnded(ProgramRow row) => row.State
        is ProgramState.Finished or ProgramState.Crashed or ProgramState.Killed or ProgramState.Failed;

    /// <returns>Null if the actor is too busy.</returns>
    private T? Ask<T>(IActorRef actor, object question)
        where T : class
    {
        try
        {
            return actor.Ask<T>(question, CompletionTimeout).GetAwaiter().GetResult();
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
