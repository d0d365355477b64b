using System.Net.Security;
using System.Net.Sockets;
using System.Reflection;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Iridium.Actors;
using Iridium.Actors.Engine.Store;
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

    /// <summary>Stands in for the duration of a snapshot, which the server shows only to its holder's role.</summary>
    private const int MaxSnapshotTransactions = 10_000;

    /// <summary>Keeps a firewall that silently drops packets from stalling the report.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    /// <summary>A node writes to the store every second or two.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(10);

    /// <summary>Leaves operators time to renew a certificate before other nodes reject it.</summary>
    private static readonly TimeSpan ExpiryWarning = TimeSpan.FromDays(30);

    /// <summary>Twice the time after which a node gives up a transaction of its own.</summary>
    private static readonly TimeSpan MaxSnapshotDuration = TimeSpan.FromMinutes(1);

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
        Check("HTTP", () => $"{(new HttpSecurity(settings).UsesHttps ? "https" : "http")}://{settings.Http.Endpoint}");
        IridiumOptions options = new IridiumOptions().ReadHocon(config);
        CheckKeys(options.Secrets);
        await CheckWorkersAsync(options);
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
            Warn("TLS", "the certificate expires soon; renew it with `iridium certs NAME --force`");
        return $"issued by {_certificate.Certificate.Issuer}, valid until {until:yyyy-MM-dd}";
    }

    private string CheckAddress(Config config)
    {
        if (RemotingSecurity.Check(config, PortCheck.IsLoopback) is { } open)
            throw new UserErrorException(open);
        Endpoint own = settings.Server.Endpoint;
        // The node may be running, so any free port stands in for its own.
        PortCheck.FreePort(settings.Server with { Endpoint = new(own.Host, 0) }, "the cluster's endpoint");
        string host = settings.PublicHost ?? (PublicAddress.IsNeeded(own.Host) ? PublicAddress.Find() : own.Host);
        return $"other nodes connect to {own with { Host = host }}";
    }

    private void CheckKeys(SecretOptions secrets)
    {
        if (!string.IsNullOrWhiteSpace(secrets.Keys))
            Write("ok", "keys", "iridium.secrets.keys is set, so a copy of the store opens no secret and no link");
        else
            Warn(
                "keys",
                "iridium.secrets.keys is not set, so whoever has a copy of the store can make links to all programs; "
                    + "make a key with `openssl rand -base64 32`, and give it to all nodes as IRIDIUM_SECRET_KEYS"
            );
    }

    private async Task CheckWorkersAsync(IridiumOptions options)
    {
        const string Subject = "workers";
        try
        {
            if (options.Isolation.Default == $"{TenantIsolation.InProcess}")
                Warn(Subject, "programs run in the node's process, unless their tenant has another isolation");
            else if (await IridiumWorkers.CheckAsync(options, interrupted) is { } reason)
                Warn(Subject, $"they start, but are not confined: {reason}");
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
            string location = settings.StoreIn(settings.DataRoot);
            StoreReport report = await IridiumStore.InspectAsync(location, interrupted);
            RegisteredNode[] live = [.. report.Nodes.Where(node => node.Silence <= MaxSilence)];
            string schema = report.SchemaVersion == 0 ? "empty" : $"schema version {report.SchemaVersion}";
            if (report.Problem is { } problem)
                Fail("store", problem);
            else
                Write("ok", "store", $"{report.Description}, {schema}, live nodes: {live.Length}");
            if (IridiumStore.IsPostgreSql(location))
                CheckSnapshot(report.OldestSnapshot);
            foreach (RegisteredNode silent in report.Nodes.Except(live))
                Warn(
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

    private void CheckSnapshot(HeldSnapshot? oldest)
    {
        const string Subject = "snapshot";
        if (oldest is null)
        {
            Write("ok", Subject, "nobody holds an old snapshot of the database");
            return;
        }
        string duration = oldest.Duration is { } known ? $" and {known.TotalSeconds:0} s" : "";
        string finding = $"the oldest is {oldest.Transactions} transactions{duration} old, and held by {oldest.Holder}";
        if (oldest.Duration >= MaxSnapshotDuration || oldest.Transactions >= MaxSnapshotTransactions)
            Warn(
                Subject,
                $"{finding}. Until it ends, PostgreSQL cannot vacuum the store, which grows and slows down; let it "
                    + $"finish, or end it with `{oldest.Remedy}`"
            );
        else
            Write("ok", Subject, finding);
    }

    private async Task CheckPeersAsync(Config config, RegisteredNode[] nodes)
    {
        string protocol = config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl", false)
            ? "akka.ssl.tcp"
            : "akka.tcp";
        IEnumerable<string> join = settings.Join is { } peer ? [$"{protocol}://{NodeHocon.SystemName}@{peer}"] : [];
        IEnumerable<string> members = nodes
            .Where(node => !node.IsStandby && HasPort(node))
            .Select(node => node.Address);
        foreach (string text in members.Union(config.GetStringList("akka.cluster.seed-nodes", [])).Union(join))
        {
            bool isRegistered = nodes.Any(node => node.Address == text);
            if (!ActorPath.TryParseAddress(text, out Address? address) || address.Port is null)
                Fail("peer", $"{text}: this is not the address of a cluster member");
            else if (await FindProblemAsync(address, protocol, isRegistered) is { } problem)
                Fail("peer", $"{text}: {problem}");
            else if (address.System != NodeHocon.SystemName)
                Warn(
                    "peer",
                    $"{address} replies. Only nodes with the system name {address.System} can join it, and the "
                        + $"tool's is {NodeHocon.SystemName}"
                );
            else if (!CanConnectBack(address))
                Warn("peer", $"{address} replies. To join it with this tool, set --server-bind-host");
            else if (isRegistered)
                Write("ok", "peer", text);
            else
                Warn(
                    "peer",
                    $"{text} replies, but has not registered in this store under that address; check that both "
                        + $"nodes have the same --store"
                );
        }
    }

    private async Task<string?> FindProblemAsync(Address peer, string protocol, bool isRegistered)
    {
        const string Own = NodeHocon.SystemName;
        // An application has its own system name and settings, which this command cannot see.
        if (peer.System != Own && isRegistered)
            return await ConnectAsync(peer, checksTls: false);
        if (peer.System != Own)
            return $"its system name is {peer.System}, and this node's is {Own}; they must be the same";
        if (peer.Protocol != protocol)
            return $"it uses {peer.Protocol}, and this node {protocol}; {TlsOnAll}";
        // UseCluster gives an application the tool's system name, and no TLS. The tool need not be able to join it.
        bool mayBeApplication = isRegistered && peer.Protocol == "akka.tcp";
        if (!CanConnectBack(peer) && !mayBeApplication)
            return "it cannot connect back, because this node listens on the loopback address; set --server-bind-host";
        bool mayExpectTls = protocol == "akka.tcp" && !isRegistered;
        return await ConnectAsync(peer, checksTls: _certificate is not null || mayExpectTls);
    }

    private bool CanConnectBack(Address peer) =>
        PortCheck.IsLoopback(peer.Host!) || !PortCheck.IsLoopback(settings.ServerHost);

    /// <summary>An application without a cluster registers a local address, which has no port.</summary>
    private static bool HasPort(RegisteredNode node) =>
        ActorPath.TryParseAddress(node.Address, out Address? address) && address.Port is not null;

    /// <param name="checksTls">Whether to try a handshake. A peer without TLS logs the attempt as an error.</param>
    private async Task<string?> ConnectAsync(Address peer, bool checksTls)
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
        if (!checksTls)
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
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = peer.Host,
            CertificateChainPolicy = OfflineChain.CreatePolicy(),
            ClientCertificates = _certificate is null ? null : [_certificate.Certificate],
            RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            {
                if (certificate is not null)
                    presented = X509CertificateLoader.LoadCertificate(certificate.GetRawCertData());
                return _certificate is not null && _certificate.WhyNotTrusted(presented) is null;
            },
        };
        try
        {
            await tls.AuthenticateAsClientAsync(options, cancellationToken);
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
            if (node is { IsStandby: true, Problem: { } problem })
                Fail(node.Alias, $"has not joined, and is a standby. {problem}");
            else if (node.IsStandby)
                Write("ok", node.Alias, "is a standby");
            else if (!HasPort(node))
                Write("ok", node.Alias, "runs all programs, without a cluster");
            if (node.Release != Release)
                Warn(node.Alias, $"runs version {node.Release}, and this tool is version {Release}");
            if (functions.Except(node.HostFunctions).ToArray() is { Length: > 0 } missing)
                Warn(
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

    private void Warn(string subject, string text) => Write("warning", subject, text);

    private void Write(string verdict, string subject, string text) =>
        output.WriteLine(TextSanitizer.Of($"{verdict, -8} {subject, -8} {text}"));
}
