using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// What an upgrade needs from the runtime that hosts the program. No member may have an effect outside the upgrade.
/// </summary>
internal interface IUpgradeHost
{
    /// <summary>Replies to a request for the clock, a random number, an argument, or a setting.</summary>
    HostReply Read(HostRequest request, UpgradeStep step);

    /// <summary>
    /// Replies to a request of the module <c>iridium</c> that an upgrade allows, such as <c>me</c>, <c>info</c>,
    /// <c>find</c>, <c>send</c> or a named <c>start</c>. Host functions, calls to other programs, sleeping and
    /// <c>start</c> without a name never get here.
    /// </summary>
    /// <remarks>
    /// For <see cref="UpgradeStep.Migration"/>, the host records timers, their cancellation and watches, and applies
    /// them when it commits the upgrade. For the other steps, a request that would have an effect gets a result of the
    /// usual type and does nothing, but the host notes their schedules for <see cref="MergeSchedules"/>.
    /// </remarks>
    HostResultData ResultOf(HostCallRequest request, UpgradeStep step);

    /// <summary>
    /// Lists the calls that the host will make to the program later. It is called after the migrations, which can add
    /// and cancel timers.
    /// </summary>
    IEnumerable<HeldCall> ListHeldCalls();

    /// <summary>
    /// Decides which schedules the commit adds, replaces and removes, after the top-level code of both versions has
    /// run, and before the migrations.
    /// </summary>
    /// <param name="isInSource">Whether the new source contains a schedule that its top-level code has not set.</param>
    void MergeSchedules(Func<MissingSchedule, bool> isInSource, ReportBuilder report);
}

/// <summary>
/// A schedule that the program has from its top-level code, and that the new top-level code has not set.
/// </summary>
/// <param name="Function">The name of the function that it calls.</param>
/// <param name="Name">Null if it has none.</param>
/// <param name="WasSetAgain">
/// Whether the old top-level code has set it in this upgrade, where no guard kept it from that.
/// </param>
internal sealed record MissingSchedule(string Function, string? Name, bool WasSetAgain);

/// <summary>The code that is running during an upgrade.</summary>
internal enum UpgradeStep
{
    /// <summary>
    /// The old version's top-level code, which is run to find the constants. <c>info()</c> should give the old
    /// version's number.
    /// </summary>
    OldTopLevel,

    /// <summary>The new version's top-level code.</summary>
    TopLevel,

    Migration,
}

/// <summary>A call to one of the program's own functions that has not started yet.</summary>
/// <param name="Kind">What holds the call, for messages: "a timer", "a schedule", "a watch" or "a queued call".</param>
/// <param name="Arguments">
/// The arguments as <see cref="PythonCalls.Begin(string, ReadOnlyMemory{byte}, bool)"/> will receive them.
/// </param>
internal sealed record HeldCall(string Kind, string Function, ReadOnlyMemory<byte> Arguments)
{
    /// <summary>Whether this upgrade has set it, or has compared it with the new top-level code.</summary>
    public bool IsNew { get; init; }
}
