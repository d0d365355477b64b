using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Actors;
using Iridium.Node.Client;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;

namespace Iridium.Node.Hosting;

/// <summary>Opens shell sessions on this node, local and remote, and supplies completions for the local one.</summary>
internal sealed class Sessions(
    ActorSystem system,
    IridiumClient client,
    IridiumCluster cluster,
    IServiceProvider services
)
{
    /// <summary>A tenant can have millions, and a screen has room for about this many.</summary>
    private const int MaxOfferedPrograms = 100;

    private int _count;
    private IActorRef _local = ActorRefs.Nobody;

    /// <summary>How long Tab may block the terminal.</summary>
    public TimeSpan CompletionTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <returns>The receiver of the screen's input.</returns>
    public Action<ScreenEvent> Open(IScreen screen, string? firstLine = null)
    {
        ShellOptions options = ShellOptions.From(system.Settings.Config) with { FirstLine = firstLine };
        ToolRunner tool = new ShellTool(services, options).RunAsync;
        var files = new SourceFiles(client.HostFunctions);
        IActorRef session = system.ActorOf(
            Props.Create(() => new ReplActor(options, client, cluster, screen, files, tool)),
            $"session-{Interlocked.Increment(ref _count)}"
        );
        if (screen is ILocalScreen)
            _local = session;
        return input => session.Tell(input);
    }

    /// <summary>Returns the aliases or program names that start with a prefix.</summary>
    public IEnumerable<string> Known(ArgumentKind kind, string prefix) =>
        kind switch
        {
            ArgumentKind.Alias => WithinTimeout(async token =>
                (await cluster.GetMembersAsync(token)).Select(member => member.Alias).OfType<string>()
            ),
            ArgumentKind.Tool => ShellTool.Complete(prefix),
            ArgumentKind.NamedProgram => NamedPrograms(prefix, _ => true),
            _ => NamedPrograms(prefix, _ => true)
                .Concat(
                    WithinTimeout(async token =>
                        (await client.ListScriptsAsync(token))
                            .Scripts.Where(script => !script.HasEnded)
                            .Select(script => script.Id.Name)
                    )
                ),
        };

    /// <summary>Completes a Python name at the local terminal, including the names of services.</summary>
    public IEnumerable<string> Complete(string typed)
    {
        IEnumerable<string> names = WithinTimeout(async token =>
            await _local.Ask<ImmutableArray<string>>(new ReplActor.Complete(typed), token)
        );
        if (typed.Contains('.'))
            return names;
        IEnumerable<string> services = NamedPrograms(typed, program =>
                program is { Kind: ProgramKind.Service, HasEnded: false }
            )
            .Where(name => !name.ContainsAny('.', '-', '/'));
        return names.Union(services).Order(StringComparer.Ordinal);
    }

    private IEnumerable<string> NamedPrograms(string prefix, Func<ProgramDescription, bool> filter) =>
        WithinTimeout(async token =>
            await client
                .ListProgramsAsync(new ProgramQuery { NamePrefix = prefix.Length == 0 ? null : prefix }, token)
                .Take(MaxOfferedPrograms)
                .Where(filter)
                .Select(program => program.Id.Name)
                .ToArrayAsync(token)
        );

    /// <summary>Completion is a convenience, so a slow or failed query offers nothing.</summary>
    private IEnumerable<string> WithinTimeout(Func<CancellationToken, Task<IEnumerable<string>>> query)
    {
        using var timeout = new CancellationTokenSource(CompletionTimeout);
        try
        {
            return query(timeout.Token).GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is OperationCanceledException or IridiumException or ArgumentException)
        {
            return [];
        }
    }
}
