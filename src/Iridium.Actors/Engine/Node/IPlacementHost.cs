using Iridium.Actors.Engine.Activations;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Node;

/// <summary>The world of a <see cref="PlacementMachine"/>. No method blocks or calls the machine back.</summary>
internal interface IPlacementHost
{
    /// <summary>A monotonic clock, in milliseconds.</summary>
    long Milliseconds { get; }

    ClusterView View { get; }

    StoreStatus Store { get; }

    /// <summary>Reads the program's row and code, and calls <see cref="PlacementMachine.OnPlaced"/>.</summary>
    void Place(Request request);

    /// <summary>Starts a VmActor, which calls <see cref="PlacementMachine.OnEnded"/> in the end.</summary>
    /// <returns>Its address.</returns>
    object Start(Activation activation);

    /// <summary>Stops the VmActor of an ended script, once its subscribers have had time for its last output.</summary>
    void Stop(object address);

    /// <param name="sender">Null if the message needs no reply.</param>
    void Tell(object address, object message, object? sender = null);

    /// <summary>Passes a request to another node's NodeActor.</summary>
    void Redirect(Peer node, Request request, object sender);

    /// <summary>
    /// Offers programs the latest versions of their deployments. If that fails, it calls
    /// <see cref="PlacementMachine.OnOffersFailed"/>.
    /// </summary>
    void OfferUpgrades(ActiveProgram[] programs);

    /// <summary>Calls <see cref="PlacementMachine.OnDeletedFound"/>.</summary>
    void FindDeleted(ActiveProgram[] programs, Acknowledgement? done);

    /// <summary>Reads the rows that name this node, and calls <see cref="PlacementMachine.OnOwnedListed"/>.</summary>
    void ListOwned();

    /// <summary>Has programs activated, and calls <see cref="PlacementMachine.OnOrphansWoken"/>.</summary>
    void Wake(ProgramId[] orphans);
}
