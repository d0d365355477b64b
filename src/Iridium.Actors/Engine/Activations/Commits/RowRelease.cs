using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Engine.Activations;

/// <summary>Gives up the row of a program whose activation ends without a last commit, and records why.</summary>
internal sealed class RowRelease(Activation activation, ActivationSettings node, IActivationHost host)
{
    private ActivationFailure? _failure;

    /// <summary>Classifies and logs the exception that ends the activation.</summary>
    public ActivationFailure Report(Exception cause, long liveBytes)
    {
        var failure = ActivationFailure.Of(cause, liveBytes, node.BudgetBytes);
        if (failure.IsBug)
            node.Logger.ActivationCrashed(cause, activation.Id.Tenant, activation.Id.Name);
        // A fault is logged once the row has it. If another activation has taken the row, the history only seemed bad.
        else if (!failure.IsPermanent)
            node.Logger.ProgramStalled(activation.Id.Tenant, activation.Id.Name, Log.Escape(failure.Reason));
        return failure;
    }

    /// <param name="failure">Null if the activation was only interrupted.</param>
    /// <param name="delay">How long to keep the row first, so that the program is not activated again at once.</param>
    public void Begin(ActivationFailure? failure, TimeSpan delay)
    {
        _failure = failure;
        if (delay > TimeSpan.Zero)
            host.StartTimer(ActivationTimer.Release, delay);
        else
            Write();
    }

    public void Write() => host.Release(Change);

    /// <summary>
    /// No other node takes the program while its row names this one, so the release is never given up.
    /// </summary>
    public void RetryLater() => host.StartTimer(ActivationTimer.Release, StoreSession.RetryInterval);

    /// <param name="state">What was written; null if the row is no longer this activation's.</param>
    public void NoteWritten(CatalogState? state)
    {
        ProgramId id = activation.Id;
        if (state is { Status: ProgramStatus.Faulted })
            node.Logger.ProgramFaulted(id.Tenant, id.Name, Log.Escape(state.LastFailure!.Message));
    }

    private CatalogState Change(CatalogState state)
    {
        CatalogState interrupted = ActivationFailure.Interrupted(state, host.Now);
        return _failure?.Apply(interrupted, host.Now) ?? interrupted;
    }
}
