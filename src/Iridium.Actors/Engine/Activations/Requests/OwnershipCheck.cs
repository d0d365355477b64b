namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// Has the requests wait for a look at the row, unless a recent commit vouches for it. A deletion, a restore, a
/// retry or a move takes the row, and its node can fail before it has told this one. No commit would reveal that to
/// a program that only answers queries, or says that a call is still pending.
/// </summary>
internal sealed class OwnershipCheck(Activation activation, CatalogRow row, CommitGate gate, IActivationHost host)
{
    /// <summary>How long a commit shows that the row is still this activation's.</summary>
    private const int OwnershipMilliseconds = 2000;

    private long _confirmedAt = host.Milliseconds;

    public bool IsPending { get; private set; }

    public void Request()
    {
        bool isInDoubt = host.Milliseconds - _confirmedAt > OwnershipMilliseconds && gate.IsOpen;
        if (!isInDoubt || IsPending || !activation.IsNamed || !row.IsClaimed || !host.HasLease)
            return;
        IsPending = true;
        host.CheckRow(row.Claim);
    }

    public void Confirm() => _confirmedAt = host.Milliseconds;

    public void Complete()
    {
        IsPending = false;
        Confirm();
    }
}
