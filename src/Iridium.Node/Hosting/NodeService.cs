using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;
using Iridium.Actors;
using Iridium.Actors.Engine.Protocol;
using Iridium.Node.Demo;
using Iridium.Node.Endpoints;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Iridium.Node.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Iridium.Node.Hosting;

/// <summary>
/// Runs the visible parts of a node: its endpoints, its local session, and its startup and shutdown messages.
/// </summary>
internal sealed class NodeService(
    NodeSettings options,
    NodeResources resources,
    ActorSystem system,
    IServiceProvider services,
    HttpSecurity security,
    IridiumCluster cluster,
    Sessions sessions,
    ShutdownResult result
) : BackgroundService
{
    /// <summary>
    /// If this variable is set, the node stops when its standard input closes, and so cannot outlive its parent
    /// process.
    /// </summary>
    public const string EndsWithInput = "IRIDIUM_ENDS_WITH_INPUT";

    /// <summary>A terminal that is paused with Ctrl+S must not delay the shutdown.</summary>
    private static readonly TimeSpan ScreenTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Lets the node join soon after its peer is ready, without retrying in a tight loop.</summary>
    private static readonly TimeSpan JoinRetryDelay = TimeSpan.FromMilliseconds(250);

    private Address Self => Cluster.Get(system).SelfAddress;

    private Endpoint ClusterEndpoint => new(Self.Host!, Self.Port!.Value);

    private NodeOptions Node => services.GetRequiredService<IOptions<IridiumOptions>>().Value.Node;

    private bool StartsCluster => options.StartCluster && options.Join is null;

    /// <summary>
    /// Whether readiness depends on other nodes, which scripts may start only after they have read this node's
    /// addresses.
    /// </summary>
    private bool NeedsJoin =>
        options.Join is not null
        || !Cluster.Get(system).Settings.SeedNodes.IsEmpty
        || ClusterFeatures.From(system.Settings.Config).StoreMembership
        || new IridiumOptions().ReadHocon(system.Settings.Config).Node.AwaitCluster
        || (StartsCluster && !resources.FormerMembers.IsEmpty);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            _ = StopOnAliasConflictAsync(stoppingToken);
            await ServeAsync(stoppingToken);
        }
        catch (UserErrorException error)
        {
            result.End(error);
        }
        catch (Exception failure)
        {
            // The host would only log this and exit with 0. After a signal it has no effect, because the first reason
            // is kept.
            string reason = CoordinatedShutdown.Get(system).ShutdownReason is null
                ? $"{failure}"
                : "its actor system has terminated";
            string where = options.ConfigFile ?? "options and variables";
            result.End(new($"the node cannot run: {reason}", where, "see the node's log", ExitCode.NotStarted));
        }
    }

    private async Task ServeAsync(CancellationToken stopping)
    {
        // A daemon's summary has the process id.
        if (!options.DaemonMode)
            resources.Notes.Add($"This is {resources.Alias}, process {Environment.ProcessId}.");
        NoteClusterEndpoint();
        await security.CheckAuthenticationAsync(services, stopping);
        Socket http = Open(options.Http, "the HTTP endpoint");
        Node.Api.Listen(PublicAddress.IsNeeded(options.Http.Endpoint.Host) ? null : LocalUrlOf(http));
        using IDisposable? registration = RunningNodes.Register(resources.Alias, LocalUrlOf(http));
        if (security.IsOpenToNetwork)
            resources.Notes.Add(
                $"insecure = on: until a token is created, anyone who can reach {http.LocalEndPoint} controls "
                    + $"this node."
            );
        // A script that reads the node's output finds the address in the summary.
        if (options.DevNodes > 1 || options.IsDemo || resources.HasTerminal)
            resources.Notes.Add($"The dashboard is at {LocalUrlOf(http)}/{(options.IsDemo ? "automations" : "")}");
        Socket? remote = options.RemoteAccess ? Open(options.RemoteShell, "the remote shell") : null;
        var shell = new RemoteShell(ShellOptions.From(system.Settings.Config).Remote, screen => sessions.Open(screen));
        // The sockets already queue connections, so an interactive node can show its prompt before ASP.NET Core starts.
        var endpoints = new Lazy<Task<EndpointServer>>(() =>
            Task.Run(() => EndpointServer.StartAsync(services, http, remote, shell, () => resources.DemoNotice))
        );
        try
        {
            await RunAsync(() => endpoints.Value, Summary(http, remote), stopping);
        }
        finally
        {
            if (endpoints.IsValueCreated)
                await (await endpoints.Value).DisposeAsync();
        }
    }

    private async Task RunAsync(Func<Task> startEndpoints, string summary, CancellationToken stopping)
    {
        if (options.DaemonMode || options.Join is not null)
            _ = startEndpoints();
        if (Environment.GetEnvironmentVariable(EndsWithInput) is { Length: > 0 })
            EndWithInput();

        // An interactive node types the command, so that the user sees its usual output.
        bool typesStart = StartsCluster && !options.DaemonMode && resources.FormerMembers.IsEmpty;
        if (StartsCluster && !typesStart)
            await StartClusterAsync(stopping);
        if (options.DaemonMode)
        {
            // Waiting also starts the warm-up, which a joining node needs as well.
            Task ready = cluster.WaitUntilReadyAsync(stopping);
            if (!NeedsJoin)
                await ready;
            await startEndpoints();
            resources.Notes.Add(summary);
        }
        await RunLocalSessionAsync(typesStart ? "!start_cluster" : null, startEndpoints, stopping);
    }

    private async Task RunLocalSessionAsync(string? firstLine, Func<Task> startEndpoints, CancellationToken stopping)
    {
        ILocalScreen screen = OpenScreen();
        using IDisposable? terminal = screen as IDisposable;
        screen.Write([.. resources.Notes.Select(note => ScreenLine.Of(note, TextStyle.Quiet))]);
        Action<ScreenEvent>? session = null;
        // A session prompts as soon as it is created, and piped input arrives before Open returns.
        var opening = new Lock();
        screen.Start(effect =>
        {
            lock (opening)
            {
                if (session is not null)
                    session(effect);
                else if (effect is not ScreenEvent.LineTyped)
                    result.End(ExitCode.Interrupted);
            }
        });
        if (options.Join is { } peer)
            await JoinAsync(peer, screen, stopping);
        DemoShop? demo = options.IsDemo ? new(services.GetRequiredService<IridiumClient>(), cluster, stopping) : null;
        void Report(string text) => screen.Write(ScreenLine.Lines(text));
        // A node's first order needs seconds of compiling and new workers, so the shop opens before the others start.
        if (demo is not null)
        {
            _ = startEndpoints();
            if (firstLine is not null)
                await StartClusterAsync(stopping);
            firstLine = null;
            Report("Opening the shop...");
            string outcome = await demo.StartAsync();
            resources.DemoNotice = null;
            Report(outcome);
        }
        // The other nodes have new ports after each start, which would break the links that they have made.
        NodeSettings shared = options with { PublicUrl = await Node.Api.FindServerAsync(stopping) };
        await using DevCluster? others =
            options.DevNodes > 1
                ? new DevCluster(ClusterEndpoint, shared, resources.Folder, text =>
                    screen.Write(ScreenLine.Lines(text, TextStyle.Bad))
                )
                : null;
        // docs/get-started/demo.md first places a program on node2, so the prompt waits for that node.
        if (demo is not null && others is not null)
            await demo.WaitForNodesAsync(options.DevNodes, Report);

        lock (opening)
            session = sessions.Open(screen, firstLine);
        await startEndpoints();
        resources.Startup?.Dispose();

        await Task.WhenAny(screen.Closed, Task.Delay(Timeout.Infinite, stopping));
        if (screen.Closed.IsCompleted)
            result.End((ExitCode)await screen.Closed);
        else if (result.Code is null)
            result.EndOf(system);
        if (result.Text is { } last)
            screen.Write([ScreenLine.Of(last, TextStyle.Warning)]);
        // Show the last lines and remove the prompt before anything else is written.
        screen.Close((int)ExitCode.Ok);
        await Task.WhenAny(screen.Closed, Task.Delay(ScreenTimeout, CancellationToken.None));
    }

    private ILocalScreen OpenScreen()
    {
        if (options.DaemonMode || options.IgnoresInput)
            return new PlainScreen(input: null, Console.Out, echo: false);
        if (!resources.HasTerminal)
            return new PlainScreen(StandardStreams.Input, Console.Out, echo: Console.IsInputRedirected);
        var completion = new LineCompletion(sessions.Known, sessions.Complete);
        return new ConsoleScreen(completion.For, color: Environment.GetEnvironmentVariable("NO_COLOR") is null or "");
    }

    private async Task StopOnAliasConflictAsync(CancellationToken stopping)
    {
        await foreach (AliasTaken taken in cluster.SubscribeAsync(stopping).OfType<AliasTaken>())
        {
            result.End(
                ExitCode.NotJoined,
                $"{taken.Holder} has the alias {taken.Alias}, so this node leaves. Start it with another --node-alias."
            );
        }
    }

    private async Task StartClusterAsync(CancellationToken stopping)
    {
        var akka = Cluster.Get(system);
        if (!resources.FormerMembers.IsEmpty)
        {
            akka.JoinSeedNodes([akka.SelfAddress, .. resources.FormerMembers]);
            return;
        }
        try
        {
            await cluster.StartClusterAsync(stopping);
        }
        catch (JoinFailedException failed)
        {
            throw NotJoined(Texts.JoinFailed(failed.Reason, failed.Detail), "option --start-cluster");
        }
    }

    private async Task JoinAsync(Endpoint peer, ILocalScreen screen, CancellationToken stopping)
    {
        screen.Write([ScreenLine.Of(Texts.JoinAttempt)]);
        try
        {
            await JoinWithRetriesAsync(peer, screen, stopping);
            screen.Write([ScreenLine.Of(Texts.JoinSuccess, TextStyle.Good)]);
        }
        catch (JoinFailedException failed)
        {
            string reason = Texts.JoinFailed(failed.Reason, failed.Detail);
            screen.Write([ScreenLine.Of(Texts.CouldNotJoin, TextStyle.Bad), ScreenLine.Of(reason, TextStyle.Bad)]);
            if (!options.DaemonMode)
                return;
            throw NotJoined(reason, $"{peer}");
        }
    }

    private static UserErrorException NotJoined(string reason, string where) =>
        new(
            $"the cluster was not joined: {reason}",
            where,
            "check the other node with `iridium pbm`, and see this node's log",
            ExitCode.NotJoined
        );

    /// <summary>
    /// Retries transient failures: the peer may still be starting, and after a crash this node's previous incarnation
    /// remains a member for a few seconds.
    /// </summary>
    private async Task JoinWithRetriesAsync(Endpoint peer, ILocalScreen screen, CancellationToken stopping)
    {
        TimeSpan timeout = Node.JoinTimeout;
        long started = Stopwatch.GetTimestamp();
        bool wasConflictShown = false;
        while (true)
        {
            try
            {
                await cluster.JoinAsync(peer.Host, peer.Port, stopping);
                return;
            }
            catch (JoinFailedException failed)
                when (Stopwatch.GetElapsedTime(started) < timeout
                    && failed.Reason is JoinFailure.CannotConnect or JoinFailure.NoCluster or JoinFailure.AliasTaken
                )
            {
                if (failed.Reason == JoinFailure.AliasTaken && !wasConflictShown)
                {
                    screen.Write([ScreenLine.Of(Texts.AliasStillTaken(failed.Detail, timeout), TextStyle.Quiet)]);
                    wasConflictShown = true;
                }
            }
            await Task.Delay(JoinRetryDelay, stopping);
        }
    }

    private Socket Open(ListenOptions at, string what)
    {
        (Socket socket, string? note) = PortCheck.Open(at, what);
        if (note is not null)
            resources.Notes.Add(note);
        var address = (IPEndPoint)socket.LocalEndPoint!;
        services.GetRequiredService<NodePorts>().Add(address.Port);
        if (at.Endpoint.Port == 0)
            resources.Notes.Add($"{Capitalize(what)} is at {address}.");
        return socket;
    }

    /// <summary>Returns the URL at which this machine reaches the HTTP endpoint.</summary>
    private string LocalUrlOf(Socket http)
    {
        var address = (IPEndPoint)http.LocalEndPoint!;
        if (address.Address.Equals(IPAddress.Any))
            address = new IPEndPoint(IPAddress.Loopback, address.Port);
        else if (address.Address.Equals(IPAddress.IPv6Any))
            address = new IPEndPoint(IPAddress.IPv6Loopback, address.Port);
        return $"{(security.UsesHttps ? "https" : "http")}://{address}";
    }

    private void NoteClusterEndpoint()
    {
        Endpoint wanted = options.Server.Endpoint;
        if (options.Insecure && !PortCheck.IsLoopback(wanted.Host))
            resources.Notes.Add(
                $"insecure = on: anyone who can reach {ClusterEndpoint} can join the cluster and control this node."
            );
        if (ClusterEndpoint.Port == wanted.Port)
            return;
        // An explicit port is never replaced, so in that case the difference comes from a configured public port.
        resources.Notes.Add(
            wanted.Port == 0 || options.Server.IsExplicit
                ? $"The cluster's endpoint is at {ClusterEndpoint}."
                : PortCheck.Moved(wanted, "the cluster's endpoint", ClusterEndpoint.Port)
        );
    }

    private string Summary(Socket http, Socket? remote) =>
        new NodeStarted(
            resources.Alias,
            $"{ClusterEndpoint}",
            $"{(security.UsesHttps ? "https://" : "")}{http.LocalEndPoint}",
            remote?.LocalEndPoint?.ToString(),
            Environment.ProcessId
        ).ToText(options.Json);

    private void EndWithInput() =>
        new Thread(() =>
        {
            while (Console.In.Read() >= 0)
                continue;
            result.End(ExitCode.Ok);
        })
        {
            IsBackground = true,
            Name = "parent watcher",
        }.Start();

    private static string Capitalize(string text) => char.ToUpperInvariant(text[0]) + text[1..];
}
