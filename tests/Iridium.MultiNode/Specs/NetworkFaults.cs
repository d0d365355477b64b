using System.Reflection;
using Akka.Actor;
using Akka.Remote.Transport;

namespace Iridium.MultiNode.Specs;

/// <summary>Cuts or slows the network between actor systems that use the transport adapter <c>trttl</c>.</summary>
internal static class NetworkFaults
{
    /// <summary>Applies to both directions.</summary>
    public static async Task ThrottleAsync(this ActorSystem system, ActorSystem other, ThrottleMode mode)
    {
        // The adapter's commands are public, but the transport that takes them is not.
        IActorRefProvider provider = ((ExtendedActorSystem)system).Provider;
        object transport = provider.GetType().GetProperty("Transport")!.GetValue(provider)!;
        MethodInfo command = transport.GetType().GetMethod("ManagementCommand", [typeof(object)])!;
        var throttle = new SetThrottle(
            ((ExtendedActorSystem)other).Provider.DefaultAddress,
            ThrottleTransportAdapter.Direction.Both,
            mode
        );
        Assert.True(await (Task<bool>)command.Invoke(transport, [throttle])!);
    }
}
