using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// The world of a <see cref="TransmitterMachine"/>. No method blocks or calls the machine back, and any message that it
/// sends can be lost.
/// </summary>
internal interface ITransmitterHost
{
    /// <summary>A monotonic clock, in milliseconds.</summary>
    long Milliseconds { get; }

    ClusterView View { get; }

    /// <param name="activation">The sender of an earlier reply.</param>
    void SendToActivation(object activation, Request request);

    void SendToNode(Peer node, Request request);

    /// <summary>Has the node's later requests come after this deletion.</summary>
    void NoteDeletion(long number);

    /// <summary>Calls <see cref="TransmitterMachine.OnReply"/> for a request that cannot be sent.</summary>
    void Answer(Reply reply);

    /// <summary>
    /// Calls <see cref="TransmitterMachine.OnReply"/> with the whole reply, or with <see cref="Resend"/>.
    /// </summary>
    void Fetch(PendingRequest request, Reply reply, LargeBody body, object sender);

    /// <summary>Calls <see cref="TransmitterMachine.OnTick"/> after a delay.</summary>
    void ScheduleTick(TimeSpan delay);
}
