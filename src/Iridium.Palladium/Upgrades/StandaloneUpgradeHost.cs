using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// The host of a <see cref="PythonProgram"/>'s upgrade. Such a program has no timers and no other programs.
/// </summary>
internal sealed class StandaloneUpgradeHost(Func<HostRequest, HostReply> read) : IUpgradeHost
{
    public HostReply Read(HostRequest request, UpgradeStep step) => read(request);

    public HostResultData ResultOf(HostCallRequest request, UpgradeStep step) =>
        HostResultData.HostError("this function needs a node that runs programs, and this one runs alone");

    public IEnumerable<HeldCall> ListHeldCalls() => [];

    public void MergeSchedules(Func<MissingSchedule, bool> isInSource, ReportBuilder report) { }
}
