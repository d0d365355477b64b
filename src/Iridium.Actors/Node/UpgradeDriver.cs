using System.Diagnostics;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Protocol;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Node;

/// <summary>
/// Passes the versions that an activation is offered to its runtime, and records how each upgrade went. Only its
/// VmActor uses it.
/// </summary>
internal sealed class UpgradeDriver(
    ProgramRuntime runtime,
    Activation activation,
    NodeServices node,
    ProgramJournal journal
)
{
    private UpgradeOffer? _seen;

    /// <summary>It must be called before the requests that arrived after the offer are handled.</summary>
    public void Update()
    {
        if (activation.Upgrade is not { } offer || ReferenceEquals(offer, _seen))
            return;
        _seen = offer;
        if (offer.Version > journal.HeldVersion)
            runtime.Upgrades.Offer(offer);
    }

    /// <summary>Upgrades now, even to a version that the program has rejected before.</summary>
    /// <returns>
    /// Null if the program has been upgraded, has rejected the version, or waits for something outside.
    /// </returns>
    public Busy? Retry()
    {
        if (activation.Upgrade is { } offer && offer.Version == journal.HeldVersion && journal.Rejection is not null)
            runtime.Upgrades.Offer(offer);
        long began = Stopwatch.GetTimestamp();
        if (runtime.Upgrades.IsDue)
            runtime.RunSlice(node.Engine, 1, node.Clock.Now);
        Record(began);
        return runtime.Upgrades.IsPending && (runtime.CanRun || runtime.Upgrades.IsUntaken)
            ? new Busy("it is running")
            : null;
    }

    /// <summary>Records the upgrade that the latest slice has attempted, if any.</summary>
    /// <param name="began">The slice's start, as a <see cref="Stopwatch"/> timestamp.</param>
    public void Record(long began)
    {
        if (runtime.Upgrades.TakeOutcome() is not { } outcome)
            return;
        journal.Upgraded(outcome);
        activation.Tenant.FuelRate?.Spend(outcome.Fuel);
        Telemetry.RecordUpgrade(activation.Id.Tenant, activation.Template.Deployment, outcome.Rejection is null, began);
        if (outcome.Rejection is { } reason)
            node.Logger.UpgradeRejected(activation.Id.Tenant, activation.Id.Name, outcome.Version, Log.Escape(reason));
        else
            (activation.Template, activation.Image) = outcome.Code!;
        activation.Description = activation.Description with
        {
            Version = activation.Template.Version,
            File = activation.Template.File,
            Rejection = outcome.Rejection is null
                ? null
                : new UpgradeRejection(activation.Id.Name, outcome.Version, outcome.Rejection),
        };
    }
}
