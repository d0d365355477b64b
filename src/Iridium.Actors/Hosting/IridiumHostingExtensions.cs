using System.Globalization;
using Akka.Actor;
using Akka.Hosting;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>Adds Iridium to an application's actor system.</summary>
public static class IridiumHostingExtensions
{
    /// <summary>
    /// Runs programs in this actor system. <c>IRequiredActor&lt;NodeActor&gt;</c> then answers <see
    /// cref="NodeMessages"/> and <see cref="ClusterMessages"/>. With <c>WithClustering</c>, before or after, it is
    /// one node of the cluster's.
    /// </summary>
    /// <remarks>The dispatcher of programs and the serializer of this package's messages come with it; nothing is
    /// changed for the application's own actors and messages.</remarks>
    /// <exception cref="ArgumentException">An option makes no sense; the message names it.</exception>
    public static AkkaConfigurationBuilder WithIridium(
        this AkkaConfigurationBuilder builder, Action<IridiumOptions>? configure = null)
    {
        var options = new IridiumOptions();
        configure?.Invoke(options);
        OptionsBinder.Check(options);
        IActorRef node = ActorRefs.Nobody;
        if (options.Functions.Store) new StoreFunctions(() => node).AddTo(options.Host ??= new HostFunctions());
        if (options.Functions.Http.AllowedHosts.Length > 0)
            new HttpFunctions(options.Functions.Http, InsideAddress.Is).AddTo(options.Host ??= new HostFunctions());
        if (options.Store.Location is { Length: > 0 } store)
            builder.AddHocon(StoreConfig.Hocon(store), HoconAddMode.Append);
        return builder
            .AddSetup(new IridiumSetup(options))
            .AddHocon(Hocon(options), HoconAddMode.Append)
            .WithActors((system, registry) =>
                registry.Register<NodeActor>(node = system.ActorOf(NodeActor.Props(options), NodeActor.Name)));
    }

    /// <summary>What the actor system must know by name. Programs run on threads of their own, one slice a turn, so
    /// that an endless loop never delays the application's actors and heartbeats.</summary>
    internal static string Hocon(IridiumOptions options) => string.Create(CultureInfo.InvariantCulture, $$"""
        {{JitCompilation.Dispatcher}} {
          type = ForkJoinDispatcher
          throughput = 1
          dedicated-thread-pool { thread-count = {{options.Vm.Threads}}, threadtype = background }
        }
        akka.actor {
          serializers.iridium = "{{NameOf<IridiumSerializer>()}}"
          serialization-bindings { "{{NameOf<IIridiumMessage>()}}" = iridium }
          serialization-identifiers { "{{NameOf<IridiumSerializer>()}}" = 4077 }
        }
        """);

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";
}

/// <summary>The options of the node, for whoever has its actor system.</summary>
internal sealed class IridiumSetup(IridiumOptions options) : Akka.Actor.Setup.Setup
{
    public IridiumOptions Options => options;
}
