using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using Akka.Remote.Transport.DotNetty;

namespace Iridium.Node.Hosting;

/// <summary>
/// Akka.Remote's TCP transport shuts its actor system down when an outbound TLS handshake fails, even if the peer
/// merely died during it. This wrapper gives the transport an idle actor system whose shutdown does nothing, so that
/// one node's crash cannot stop another.
/// </summary>
internal sealed class TlsTransport : Transport
{
    private const string IdleSettings = """
        akka { loggers = [], loglevel = OFF, stdout-loglevel = OFF, scheduler.tick-duration = 1s }
        akka.coordinated-shutdown {
          terminate-actor-system = off
          run-by-actor-system-terminate = off
          run-by-clr-shutdown-hook = off
        }
        """;

    private readonly ActorSystem _idle;
    private readonly Transport _inner;

    public TlsTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        BootstrapSetup bootstrap = BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString(IdleSettings));
        // Without --tls there is no setup, and the transport reads its certificate from the configuration.
        _idle = system.Settings.Setup.Get<DotNettySslSetup>() is { HasValue: true } tls
            ? ActorSystem.Create(system.Name, bootstrap.And(tls.Value))
            : ActorSystem.Create(system.Name, bootstrap);
        _idle.EventStream.Subscribe<Error>(_idle.ActorOf(Props.Create(() => new ErrorRelay(system.EventStream))));
        Type tcp = typeof(DotNettySslSetup).Assembly.GetType(
            "Akka.Remote.Transport.DotNetty.TcpTransport",
            throwOnError: true
        )!;
        _inner = (Transport)Activator.CreateInstance(tcp, _idle, config)!;
        SchemeIdentifier = _inner.SchemeIdentifier;
        MaximumPayloadBytes = _inner.MaximumPayloadBytes;
    }

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() => _inner.Listen();

    public override bool IsResponsibleFor(Address remote) => _inner.IsResponsibleFor(remote);

    public override Task<AssociationHandle> Associate(Address remoteAddress) => _inner.Associate(remoteAddress);

    public override async Task<bool> Shutdown()
    {
        bool isClosed = await _inner.Shutdown();
        _ = _idle.Terminate();
        return isClosed;
    }

    private sealed class ErrorRelay : ReceiveActor
    {
        public ErrorRelay(EventStream log) => Receive<Error>(log.Publish);
    }
}
