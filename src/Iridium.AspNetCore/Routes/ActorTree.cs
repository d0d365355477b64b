using Akka.Actor;

namespace Iridium.AspNetCore.Routes;

/// <param name="Depth">The number of levels below the start.</param>
internal sealed record ActorEntry(string Path, int Depth);

/// <param name="IsTruncated">Whether there are more actors than one response lists.</param>
internal sealed record ActorList(IReadOnlyList<ActorEntry> Actors, bool IsTruncated);

/// <summary>Lists a node's actors, parents before their children and siblings by name.</summary>
internal static class ActorTree
{
    /// <summary>Bounds the response, because the number of actors grows with the active programs.</summary>
    private const int MaxActors = 10_000;

    /// <param name="start">A path below the root, such as <c>/user/iridium</c>.</param>
    /// <param name="depth">The levels to descend; 0 lists only the start.</param>
    /// <returns>Null if there is no such actor.</returns>
    public static ActorList? List(IActorRef root, string start, int depth)
    {
        string[] names = start.Split('/', StringSplitOptions.RemoveEmptyEntries);
        IActorRef? actor = names.Aggregate((IActorRef?)root, (parent, name) =>
            ChildrenOf(parent).FirstOrDefault(child => child.Path.Name == name)
        );
        if (actor is null)
            return null;
        List<ActorEntry> actors =
        [
            .. Walk(actor, new ActorEntry("/" + string.Join('/', names), 0), depth).Take(MaxActors + 1),
        ];
        return new ActorList([.. actors.Take(MaxActors)], actors.Count > MaxActors);
    }

    private static IEnumerable<ActorEntry> Walk(IActorRef actor, ActorEntry entry, int depth) =>
        entry.Depth == depth
            ? [entry]
            : ChildrenOf(actor)
                .OrderBy(child => child.Path.Name, StringComparer.Ordinal)
                .SelectMany(child =>
                    Walk(child, new ActorEntry($"{entry.Path.TrimEnd('/')}/{child.Path.Name}", entry.Depth + 1), depth)
                )
                .Prepend(entry);

    private static IEnumerable<IActorRef> ChildrenOf(IActorRef? actor) =>
        actor is ActorRefWithCell cell ? cell.Children : [];
}
