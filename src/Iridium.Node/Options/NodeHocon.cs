using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Akka.Actor;
using Akka.Configuration;
using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>
/// Builds the actor system's configuration: the settings override the user's file, which overrides the reference.
/// </summary>
internal static class NodeHocon
{
    public const string SystemName = "iridium";

    /// <summary>The environment variable that marks a child process.</summary>
    public const string DevChildVariable = "IRIDIUM_DEV_CHILD";

    private const string StoreMembershipKey = "iridium.cluster.store-membership";

    private const string JoinTimeoutKey = "iridium.node.join-timeout";

    /// <summary>A key in Base64 can contain a plus sign, which JSON's default escapes.</summary>
    private static readonly JsonSerializerOptions Unescaped = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private const string TransportKey = "akka.remote.dot-netty.tcp.transport-class";

    /// <param name="alias">The node's alias, which is also published as a cluster role.</param>
    /// <param name="port">The cluster port; 0 for any free port.</param>
    /// <param name="file">The user's configuration file.</param>
    /// <param name="former">The former members of this node's cluster that are still listening.</param>
    public static Config Of(NodeSettings options, string alias, int port, Config file, ImmutableArray<Address> former)
    {
        IEnumerable<string> roles = file.GetStringList("akka.cluster.roles").Append(NodeAlias.ToRole(alias)).Distinct();
        var chosen = new JsonObject
        {
            ["akka.loglevel"] = options.LogLevel,
            ["akka.remote.dot-netty.tcp.hostname"] = options.Server.Endpoint.Host,
            ["akka.remote.dot-netty.tcp.public-hostname"] = options.PublicHost ?? "",
            ["akka.remote.dot-netty.tcp.port"] = $"{port}",
            ["akka.cluster.roles"] = new JsonArray([.. roles.Select(role => JsonValue.Create(role))]),
            ["iridium.node.alias"] = alias,
            ["iridium.node.public-url"] = options.PublicUrl ?? "",
            ["iridium.node.insecure"] = options.Insecure ? "on" : "off",
            ["iridium.isolation.default"] = options.DefaultIsolation,
            ["iridium.isolation.confinement"] = options.Confinement,
            ["iridium.vm.threads"] = $"{options.Threads}",
        };
        if (options.SecretKeys is { } keys)
            chosen["iridium.secrets.keys"] = keys;
        if (options.Tls is not null || file.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl", false))
        {
            chosen["akka.remote.dot-netty.tcp.enable-ssl"] = "on";
            if (!file.HasPath(TransportKey))
                chosen[TransportKey] = "Iridium.Node.Hosting.TlsTransport, iridium";
        }
        if (FindsClusterInStore(options, file) && !file.HasPath(StoreMembershipKey))
            chosen[StoreMembershipKey] = "on";
        // The nodes of `iridium dev` start at once and compete for the cores, and their peer is known to be running.
        if (!file.HasPath(JoinTimeoutKey) && IsDevChild)
            chosen[JoinTimeoutKey] = "2m";
        var own = new Endpoint(options.PublicHost ?? options.Server.Endpoint.Host, port);
        string hocon = string.Concat(
            chosen
                .Concat(SeedNodes.Choose(file, own, former))
                .Select(setting => $"{setting.Key} = {setting.Value!.ToJsonString(Unescaped)}\n")
        );
        return ConfigurationFactory.ParseString(hocon).WithFallback(file).WithFallback(ReferenceConfig.AkkaOverrides);
    }

    /// <exception cref="UserErrorException">The store's location is invalid, with any other options.</exception>
    private static bool FindsClusterInStore(NodeSettings options, Config file)
    {
        try
        {
            return options.Store is { } store
                && IridiumStore.IsPostgreSql(store)
                && options is { DaemonMode: true, Join: null, StartCluster: false }
                && file.GetStringList("akka.cluster.seed-nodes").Count == 0;
        }
        catch (StoreUnavailableException invalid)
        {
            const string Where = "--store or iridium.store.location";
            throw new UserErrorException(invalid.Message, Where, "correct this and try again", ExitCode.NotStarted);
        }
    }

    /// <summary>Whether this process is one of the nodes that <c>iridium dev</c> has started.</summary>
    private static bool IsDevChild => Environment.GetEnvironmentVariable(DevChildVariable) is { Length: > 0 };
}
