using Akka.Actor;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// One activation's share of its node's memory: its reservation, its images, and what the node holds for it. Only its
/// <see cref="VmActor"/> uses it, and gets the budget's notices as messages.
/// </summary>
internal sealed class ProgramMemory(Activation activation, MemoryBudget budget, ProgramCatalog catalog, IActorRef actor)
    : IDisposable
{
    private readonly MemoryBudget.Reservation _reservation = new(activation.Tenant.Memory, activation.IsNamed, notice =>
        actor.Tell(CommandFor(notice), ActorRefs.NoSender)
    );

    private (Blob? Current, Blob? Offered) _images;
    private (ByteWindow.Claim Claim, long Bytes)? _room;
    private long _heldBytes;
    private bool _isDisposed;

    public bool IsAdmitted => _reservation.Bytes > 0;

    /// <returns>False if the program must wait for <see cref="ActivationCommand.Continue"/>.</returns>
    public bool TryAdmit()
    {
        HoldImages();
        return budget.TryAdmit(_reservation, MemoryBudget.BaseBytes + 2 * activation.Record.State.MemoryBytes);
    }

    /// <inheritdoc cref="MemoryBudget.Expedite"/>
    public void Expedite() => budget.Expedite(_reservation);

    /// <inheritdoc cref="MemoryBudget.MayRun"/>
    public bool MayRun() => budget.MayRun(_reservation);

    /// <inheritdoc cref="MemoryBudget.Update"/>
    public void Update(long bytes, MemoryBudget.Activity activity, bool isBlocked)
    {
        HoldImages();
        budget.Update(_reservation, bytes, activity, isBlocked);
    }

    /// <inheritdoc cref="MemoryBudget.Decline"/>
    public void Decline() => budget.Decline(_reservation);

    /// <inheritdoc cref="IActivationHost.TryHold"/>
    public bool TryHold(long bytes)
    {
        long growth = bytes - _heldBytes;
        _heldBytes = bytes;
        return growth == 0 || activation.Tenant.Hold(growth) || growth < 0;
    }

    /// <inheritdoc cref="IActivationHost.ClaimRoom"/>
    public long ClaimRoom(long bytes)
    {
        bool isNew = _room is null;
        _room ??= (activation.Tenant.Requests.Results.Ask(bytes), bytes);
        Task granted = _room.Value.Claim.Granted;
        if (granted.IsCompleted)
            return _room.Value.Bytes;
        if (isNew)
            granted.PipeTo(actor, success: () => new ActivationCommand.Continue());
        return 0;
    }

    /// <inheritdoc cref="IActivationHost.ReleaseRoom"/>
    public void ReleaseRoom()
    {
        _room?.Claim.Dispose();
        _room = null;
    }

    /// <summary>Has the tenant pay for the program's image, and for the one that it has been offered.</summary>
    public void HoldImages()
    {
        Blob? offered = activation.Upgrade?.Target.Image;
        bool isUnchanged =
            ReferenceEquals(_images.Current, activation.Image) && ReferenceEquals(_images.Offered, offered);
        if (isUnchanged || _isDisposed)
            return;
        // An upgrade can give each instance its own copy of the same image.
        if (activation.Image is not null)
            activation.Image = catalog.Intern(activation.Id.Tenant, activation.Image);
        _images = (activation.Image, offered);
        Blob?[] images = [activation.Image, offered];
        budget.Hold(_reservation, [.. images.OfType<Blob>().DistinctBy(image => image.Hash)]);
    }

    public void Dispose()
    {
        _isDisposed = true;
        ReleaseRoom();
        activation.Tenant.Hold(-_heldBytes);
        budget.Release(_reservation);
    }

    private static ActivationCommand CommandFor(MemoryBudget.Notice notice) =>
        notice == MemoryBudget.Notice.Granted
            ? new ActivationCommand.Continue()
            : new ActivationCommand.Passivate(Passivation.Pressure);
}
