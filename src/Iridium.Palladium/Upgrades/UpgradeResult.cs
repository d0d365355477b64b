using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>The outcome of <see cref="Upgrader.Run"/>.</summary>
/// <param name="FuelUsed">The fuel that all steps used together. It is not added to the machine's.</param>
internal abstract record UpgradeResult(long FuelUsed)
{
    /// <param name="Machine">
    /// The upgraded program, with the old machine's id, limits, fuel and pending request. Its image is
    /// <see cref="UpgradeRequest.Version"/> itself unless old code was retained. In that case it is a linked image,
    /// which must be stored with the snapshot; instances that retain the same code get the same one.
    /// </param>
    public sealed record Upgraded(PythonMachine Machine, UpgradeReport Report, long FuelUsed) : UpgradeResult(FuelUsed);

    /// <param name="Reason">What failed, where, and what to do next.</param>
    /// <param name="Traceback">The traceback if Python code raised an exception; otherwise empty.</param>
    public sealed record Rejected(string Reason, string Traceback, long FuelUsed) : UpgradeResult(FuelUsed);
}
