using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Iridium.Actors;
using Iridium.Node.Endpoints;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Microsoft.Extensions.Hosting;

namespace Iridium.Node.Hosting;

/// <summary>What people and scripts see of a running node: its endpoints, its first session, and its words at the start
/// and the end.</summary>
internal sealed class NodeService(
    NodeOptions options, NodeHome home, ActorSystem system, IRequiredActor<NodeActor> node, Sessions sessions,
    ShutdownResult result) : BackgroundService
{
    /// <summary>A parent process that sets this variable holds the node's standard input open for as long as the node
    /// shall run; so the node ends with its parent, however that ends.</summary>
    public const string EndsWithInput = "IRIDIUM_ENDS_WITH_INPUT";

    /// <summary>A terminal that is stopped with ctrl-s shows nothing, and must not hold up the end of the
    /// node.</summary>
    private static readonly TimeSpan ScreenTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan PauseBetweenJoins = TimeSpan.FromMilliseconds(250);

    private Endpoint ClusterEndpoint
    {
        get
        {
            Address address = Cluster.Get(system).SelfAddress;
            return new Endpoint(address.Host!, address.Port!.Value);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await Serve(stoppingToken);
        }
        catch (UserErrorException error)
        {
            result.End(error);
        }
        catch (Exception failed)
        {
            // The host would log it and end with 0. After a signal it is no news: the first reason counts.
            string reason = CoordinatedShutdown.Get(system).ShutdownReason is null
                ? $"{failed}"
                : "its actor system has ended";
            result.End(new UserErrorException(new(
                $"the node cannot run: {reason}", options.ConfigFile ?? "options and variables", "its log says more",
                ExitCode.NotStarted)));
        }
    }

    private async Task Serve(CancellationToken stopping)
    {
        NoteClusterEndpoint();
        Socket pbm = Open(options.Pbm, "the command endpoint");
        Socket? remote = options.RemoteAccess ? Open(options.RemoteShell, "the remote shell") : null;
        await using EndpointServer endpoints = await EndpointServer.Start(
            pbm, new PbmEndpoint(new PbmCommandHandler(system, node.ActorRef)),
            remote, new RemoteShell(RemoteShellLimits.From(system.Settings.Config), screen => sessions.Open(screen)));
        if (options.DaemonMode) home.Notes.Add(Summary(pbm, remote));
        if (Environment.GetEnvironmentVariable(EndsWithInput) is { Length: > 0 }) EndWithInput();

        ILocalScreen screen = OpenScreen();
        using IDisposable? terminal = screen as IDisposable;
        await using DevCluster? others = options.DevNodes > 1
            ? DevCluster.Start(
                ClusterEndpoint, options, home.Folder, text => screen.Write(ScreenLine.Lines(text, TextStyle.Bad)))
            : null;
        screen.Write([.. home.Notes.Select(note => ScreenLine.Of(note, TextStyle.Quiet))]);
        Action<ShellEffect>? session = null;
        // A session prompts as soon as it is made, and a script answers at once.
        var opening = new Lock();
        screen.Start(effect =>
        {
            lock (opening)
            {
                if (session is not null) session(effect);
                else if (effect is not ShellEffect.Submit) result.End(ExitCode.Interrupted);
            }
        });
        if (options.Join is { } peer) await Join(peer, screen, stopping);
        bool starts = options.StartCluster && options.Join is null;
        // A shell shows what a person would see who had typed it.
        bool isTyped = starts && !options.DaemonMode && home.FormerMembers.IsEmpty;
        lock (opening) session = sessions.Open(screen, isTyped ? "!start_cluster" : null);
        if (starts && !isTyped) StartCluster();

        await Task.WhenAny(screen.Closed, Task.Delay(Timeout.Infinite, stopping));
        if (screen.Closed.IsCompleted) result.End((ExitCode)await screen.Closed);
        else if (result.Code is null) result.EndOf(system);
        if (result.Text is { } last) screen.Write([ScreenLine.Of(last, TextStyle.Warning)]);
        // The last lines are shown, and the prompt is gone, before anything else is said.
        screen.Close((int)ExitCode.Ok);
        await Task.WhenAny(screen.Closed, Task.Delay(ScreenTimeout, CancellationToken.None));
    }

    private ILocalScreen OpenScreen()
    {
        if (options.DaemonMode) return new DaemonScreen(Console.Out);
        if (!home.HasTerminal)
            return new PlainScreen(StandardStreams.Input, Console.Out, echo: Console.IsInputRedirected);
        var completion = new LineCompletion(sessions.Known, sessions.Complete);
        return new ConsoleScreen(completion.For, colour: Environment.GetEnvironmentVariable("NO_COLOR") is null or "");
    }

    private void StartCluster()
    {
        var cluster = Cluster.Get(system);
        if (home.FormerMembers.IsEmpty) node.ActorRef.Tell(new ClusterMessages.StartCluster());
        else cluster.JoinSeedNodes([cluster.SelfAddress, .. home.FormerMembers]);
    }

    /// <summary>What may change soon is tried again: the peer may have been started in the same moment, and a node that
    /// was killed and started again at another port finds its former life still a member for some seconds.</summary>
    private async Task Join(Endpoint peer, ILocalScreen screen, CancellationToken stopping)
    {
        screen.Write([ScreenLine.Of(Texts.JoinAttempt)]);
        TimeSpan timeout = system.Settings.Config.GetTimeSpan("iridium.node.join-timeout");
        long began = Stopwatch.GetTimestamp();
        bool isToldOfFormerLife = false;
        object answer = await Ask();
        while (answer is ClusterMessages.JoinFailed { Reason: var reason } refused
            && reason is JoinRefusal.CannotConnect or JoinRefusal.NoCluster or JoinRefusal.AliasTaken
            && Stopwatch.GetElapsedTime(began) < timeout
            && !await IsStopped(stopping, PauseBetweenJoins))
        {
            if (reason == JoinRefusal.AliasTaken && !isToldOfFormerLife)
            {
                screen.Write([ScreenLine.Of(Texts.AliasStillTaken(refused.Detail, timeout), TextStyle.Quiet)]);
                isToldOfFormerLife = true;
            }
            answer = await Ask();
        }

        if (answer is not ClusterMessages.JoinFailed failed)
        {
            screen.Write([ScreenLine.Of(Texts.JoinSuccess, TextStyle.Good)]);
            return;
        }
        string why = Texts.JoinFailed(failed.Reason, failed.Detail);
        screen.Write([ScreenLine.Of(Texts.JoinFailure, TextStyle.Bad), ScreenLine.Of(why, TextStyle.Bad)]);
        if (!options.DaemonMode) return;
        throw new UserErrorException(new(
            $"the cluster was not joined: {why}", $"{peer}",
            "`iridium pbm` shows what the node there knows; this node's log has more", ExitCode.NotJoined));

        Task<object> Ask() => node.ActorRef.Ask(new ClusterMessages.JoinCluster(peer.Host, peer.Port), stopping);
    }

    private static async Task<bool> IsStopped(CancellationToken stopping, TimeSpan within)
    {
        await Task.WhenAny(Task.Delay(within, stopping));
        return stopping.IsCancellationRequested;
    }

    private Socket Open(ListenOptions at, string what)
    {
        (Socket socket, string? note) = PortCheck.Open(at, what);
        if (note is not null) home.Notes.Add(note);
        var address = (IPEndPoint)socket.LocalEndPoint!;
        if (at.Endpoint.Port == 0) home.Notes.Add($"{Capital(what)} is at {address}.");
        if (!IPAddress.IsLoopback(address.Address))
            home.Notes.Add($"{Capital(what)} asks for no password: whoever reaches {address} commands this node.");
        return socket;
    }

    private void NoteClusterEndpoint()
    {
        Endpoint wanted = options.Server.Endpoint;
        if (options.Insecure && !PortCheck.IsLoopback(wanted.Host))
            home.Notes.Add(
                $"insecure = on: whoever reaches {ClusterEndpoint} can join the cluster and command this node.");
        if (ClusterEndpoint.Port == wanted.Port) return;
        // A port that was asked for never gives way: the other one is its public port.
        home.Notes.Add(wanted.Port == 0 || options.Server.IsExplicit
            ? $"The cluster's endpoint is at {ClusterEndpoint}."
            : PortCheck.Moved(wanted, "the cluster's endpoint", ClusterEndpoint.Port));
    }

    private string Summary(Socket pbm, Socket? remote) => new NodeStarted(
        home.Alias, $"{ClusterEndpoint}", $"{pbm.LocalEndPoint}", remote?.LocalEndPoint?.ToString())
            .ToText(options.Json);

    private void EndWithInput() => new Thread(() =>
    {
        while (Console.In.Read() >= 0) continue;
        result.End(ExitCode.Ok);
    }) { IsBackground = true, Name = "parent's end" }.Start();

    private static string Capital(string text) => char.ToUpperInvariant(text[0]) + text[1..];
}
