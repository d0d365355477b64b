using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Engine.Routing;

/// <summary>
/// The number of the latest deletion that this node knows to be committed; see <see cref="DeletionLog"/>. The node
/// reads it with its lease and with each placement, and hears it in announcements and replies. It is thread-safe.
/// </summary>
/// <remarks>
/// A number that is behind can have a new request rejected. One that is ahead could let a request run twice, so no
/// number from a worker or an archive may get here.
/// </remarks>
/// <param name="store">Returns the cluster's store; null if this node cannot use it.</param>
internal sealed class LatestDeletion(Func<ProgramStore?> store)
{
    private readonly HighWaterMark _known = new();

    /// <summary>Null if the node has neither read nor heard one.</summary>
    public long? Value
    {
        get
        {
            _known.Raise(store()?.Database.LatestDeletion.Value);
            return _known.Value;
        }
    }

    public void Raise(long? heard) => _known.Raise(heard);
}
