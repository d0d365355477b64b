using System.Net.Security;
using System.Net.Sockets;
using System.Reflection;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Iridium.Actors;
using Iridium.Node.Endpoints;
using Iridium.Node.Hosting;
using Iridium.Node.Options;
using Iridium.Node.Text;

namespace Iridium.Node.Operations;

/// <summary>
/// <c>iridium doctor</c>: says why a node with these settings does not join or is not ready. It changes nothing, and
/// joins nothing.
/// </summary>
internal sealed class DoctorCommand(
    NodeSettings settings,
    Config file,
    TextWriter output,
    CancellationToken interrupted
)
{
    private const string TlsOnAll = "use TLS (--tls) on all nodes or on none";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    /// <summary>A node writes to the store every second or two.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ExpiryWarning = TimeSpan.FromDays(30);

    private static readonly string Release = typeof(DoctorCommand)
        .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
        .InformationalVersion;

    private NodeCertificate? _certificate;
    private int _problems;

    public async Task<ExitCode> RunAsync()
    {
        Config config = NodeHocon.Of(settings, settings.Alias ?? "doctor", settings.ServerPort, file, []);
        Check("TLS", CheckCertificate);
        Check("address", () => CheckAddress(config));
        Check("HTTP", () =>
            new HttpSecurity(settings).UsesHttps
                ? $"https://{settings.Http.Endpoint}"
                : $"http://{settings.Http.Endpoint}"
        );
        await CheckWorkersAsync(new IridiumOptions().ReadHocon(config));
        RegisteredNode[] nodes = await CheckStoreAsync();
        await CheckPeersAsync(config, nodes);
        CheckNodes(nodes);
        output.WriteLine(_problems == 0 ? "No problem was found." : $"Problems: {_problems}.");
        return _problems == 0 ? ExitCode.Ok : ExitCode.Stopped;
    }

    private void Check(string subject, Func<string> check)
    {
        try
        {
            Write("ok", subject, check());
        }
        catch (UserErrorException failure)
        {
            Fail(subject, $"{failure.Errors[0].What} ({failure.Errors[0].Where}); {failure.Errors[0].Next}");
        }
    }

    private string CheckCertificate()
    {
        if (settings.Tls is null)
            return "--tls is not set";
        _certificate = NodeCertificate.Load(settings.Tls);
        DateTime until = _certificate.Certificate.NotAfter;
        if (until - DateTime.Now < ExpiryWarning)
            Write("warning", "TLS", "the certificate expires soon; renew it with `iridium certs NAME --force`");
        return $"issued by {_certificate.Certificate.Issuer}, valid until {until:yyyy-MM-dd}";
    }

    private string CheckAddress(Config config)
    {
        if (RemotingSecurity.Check(config, PortCheck.IsLoopback) is { } open)
            throw new UserErrorException(open);
        // The node may be running, so any free port stands in for its own.
        PortCheck.FreePort(
            settings.Server with
            {
                Endpoint = settings.Server.Endpoint with { Port = 0 },
            },
            "the cluster's endpoint"
        );
        string host = settings.PublicHost
            ?? (
                PublicAddress.IsNeeded(settings.Server.Endpoint.Host)
                    ? PublicAddress.Find()
                    : settings.Server.Endpoint.Host
            );
        return $"other nodes connect to {settings.Server.Endpoint with { Host = host }}";
    }

    private async Task CheckWorkersAsync(IridiumOptions options)
    {
        const string Subject = "workers";
        try
        {
            if (options.Isolation.Default == $"{TenantIsolation.InProcess}")
                Write(
                    "warning",
                    Subject,
                    "programs run in the node's process, unless their tenant has another isolation"
                );
            else if (await IridiumWorkers.CheckAsync(options, interrupted) is { } reason)
                Write("warning", Subject, $"they start, but are not confined: {reason}");
            else
                Write("ok", Subject, "they start, and are confined by seccomp");
        }
        catch (NodeUnavailableException failure)
        {
            Fail(Subject, failure.Message);
        }
    }

    /// <returns>The live nodes that use the store.</returns>
    private async Task<RegisteredNode[]> CheckStoreAsync()
    {
        try
        {
            StoreReport report = await IridiumStore.InspectAsync(settings.StoreIn(settings.DataRoot), interrupted);
            RegisteredNode[] live = [.. report.Nodes.Where(node => node.Silence <= MaxSilence)];
            Write(
                "ok",
                "store",
                $"{report.Description}, "
                    + $"{(report.SchemaVersion == 0 ? "empty" : $"schema version {report.SchemaVersion}")}, live "
                    + $"nodes: {live.Length}"
            );
            foreach (RegisteredNode silent in report.Nodes.Except(live))
                Write(
                    "warning",
                    silent.Alias,
                    $"has not reached the store for {silent.Silence.TotalSeconds:0} s; it was at {silent.Address}"
                );
            return live;
        }
        catch (StoreUnavailableException unavailable)
        {
            Fail("store", unavailable.Message);
            return [];
        }
    }

    private async Task CheckPeersAsync(Config config, RegisteredNode[] nodes)
    {
        string protocol = config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl", false)
            ? "akka.ssl.tcp"
            : "akka.tcp";
        IEnumerable<string> join = settings.Join is { } peer ? [$"{protocol}://{NodeHocon.SystemName}@{peer}"] : [];
        foreach (
            string text in nodes
                .Where(node => !node.IsJoining)
                .Select(node => node.Address)
                .Union(config.GetStringList("akka.cluster.seed-nodes", []))
                .Union(join)
        )
        {
            // An application has its own system name and settings, which this command cannot see.
            bool isRegistered = nodes.Any(node => node.Address == text);
            if (isRegistered && Address.TryParse(text, out Address? member) && member.System != NodeHocon.SystemName)
            {
                await CheckApplicationAsync(member);
                continue;
            }
            string? problem =
                !ActorPath.TryParseAddress(text, out Address? address) || address.Port is null
                    ? "this is not the address of a cluster member"
                : address.System != NodeHocon.SystemName
                    ? $"its system name is {address.System}, and this node's is {NodeHocon.SystemName}; "
                        + $"they must be the same"
                : address.Protocol != protocol ? $"it uses {address.Protocol}, and this node {protocol}; {TlsOnAll}"
                : !PortCheck.IsLoopback(address.Host!) && PortCheck.IsLoopback(settings.Server.Endpoint.Host)
                    ? "it cannot connect back, because this node listens on the loopback address; set "
                        + "--server-bind-host"
                : await ConnectAsync(
                    address,
                    mayUseTls: protocol == "akka.tcp" && !nodes.Any(node => node.Address == text)
                );
            if (problem is not null)
                Fail("peer", $"{text}: {problem}");
            else if (nodes.Any(node => node.Address == text))
                Write("ok", "peer", text);
            else
                Write(
                    "warning",
                    "peer",
                    $"{text} replies, but has not registered in this store under that address; check that both "
                        + $"nodes have the same --store"
                );
        }
    }

    private async Task CheckApplicationAsync(Address member)
    {
        using var socket = new TcpClient();
        try
        {
            await socket
                .ConnectAsync(member.Host!, member.Port!.Value, interrupted)
                .AsTask()
                .WaitAsync(ConnectTimeout, interrupted);
            Write(
                "warning",
                "peer",
                $"{member} replies. Only nodes with the system name {member.System} can join it, and the "
                    + $"tool's is {NodeHocon.SystemName}"
            );
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException)
        {
            Fail("peer", $"{member}: {failure.Message}");
        }
    }

    /// <param name="mayUseTls">
    /// Whether to find out if the peer expects TLS that this node lacks. A peer without TLS logs the attempt as an
    /// error.
    /// </param>
    private async Task<string?> ConnectAsync(Address peer, bool mayUseTls)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        timeout.CancelAfter(ConnectTimeout);
        using var socket = new TcpClient();
        try
        {
            await socket.ConnectAsync(peer.Host!, peer.Port!.Value, timeout.Token);
        }
        catch (Exception failure)
            when (failure is SocketException or OperationCanceledException && !interrupted.IsCancellationRequested)
        {
            return failure is OperationCanceledException
                ? $"no reply within {ConnectTimeout.TotalSeconds} s; check the firewall and that node's --public-host"
                : $"{failure.Message.TrimEnd('.')}; check that it runs, and that its --server-bind-host and "
                    + $"--public-host can be reached from here";
        }
        if (_certificate is null && !mayUseTls)
            return null;
        using X509Certificate2? presented = await ReadCertificateAsync(socket, peer, timeout.Token);
        return (_certificate, presented) switch
        {
            (null, null) => null,
            (null, _) => $"it uses TLS, and this node does not; {TlsOnAll}",
            (_, null) => $"it accepts connections, but does not reply to a TLS handshake; {TlsOnAll}",
            _ => _certificate.WhyNotTrusted(presented) is { } distrust
                ? $"its certificate is not valid under this node's authority ({distrust}); issue all from one "
                    + $"`iridium certs` folder"
                : null,
        };
    }

    /// <returns>Null if the peer presents no certificate.</returns>
    private async Task<X509Certificate2?> ReadCertificateAsync(
        TcpClient socket,
        Address peer,
        CancellationToken cancellationToken
    )
    {
        X509Certificate2? presented = null;
        await using var tls = new SslStream(socket.GetStream());
        try
        {
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = peer.Host,
                    ClientCertificates = _certificate is null ? null : [_certificate.Certificate],
                    RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                    {
                        presented = certificate is null
                            ? null
                            : X509CertificateLoader.LoadCertificate(certificate.GetRawCertData());
                        return presented is not null
                            && _certificate is not null
                            && _certificate.WhyNotTrusted(presented) is null;
                    },
                },
                cancellationToken
            );
        }
        catch (Exception failure)
            when (failure is IOException or AuthenticationException or OperationCanceledException
                && !interrupted.IsCancellationRequested
            )
        {
            // What the peer has presented says why.
        }
        return presented;
    }

    private void CheckNodes(RegisteredNode[] nodes)
    {
        string[] functions = [.. nodes.SelectMany(node => node.HostFunctions).Distinct()];
        foreach (RegisteredNode node in nodes)
        {
            if (node.IsJoining)
                Fail(node.Alias, $"has not joined. {node.Problem}");
            if (node.Release != Release)
                Write("warning", node.Alias, $"runs version {node.Release}, and this tool is version {Release}");
            if (functions.Except(node.HostFunctions).ToArray() is { Length: > 0 } missing)
                Write(
                    "warning",
                    node.Alias,
                    $"hosts no program that needs these host functions, which other nodes have: "
                        + $"{string.Join(", ", missing)}"
                );
        }
    }

    private void Fail(string subject, string text)
    {
        _problems++;
        Write("PROBLEM", subject, text);
    }

    private void Write(string verdict, string subject, string text) =>
        output.WriteLine(TextSanitizer.Of($"{verdict, -8} {subject, -8} {text}"));
}
