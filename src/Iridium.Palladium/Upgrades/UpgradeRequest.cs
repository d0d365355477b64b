using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>The input of <see cref="Upgrader.Run"/>.</summary>
/// <param name="Machine">
/// The program to upgrade: between calls, or a script that is blocked in <c>input()</c> or <c>time.sleep</c>. It is not
/// changed. Its image contains the old version's source, and its state records the migrations that it has run and the
/// variables that were set aside.
/// </param>
/// <param name="Version">
/// The new version as it was compiled. What depends only on the two images is cached with this object, so reuse it.
/// </param>
/// <param name="Host">Replies to the requests of top-level code and migrations.</param>
internal sealed record UpgradeRequest(PythonMachine Machine, VerifiedImage Version, IUpgradeHost Host)
{
    /// <summary>
    /// The module whose functions are called, as in <see cref="Exchange.PythonCalls.StartAt"/>; empty for the first.
    /// </summary>
    public string Module { get; init; } = "";

    /// <summary>
    /// The number of the version that the machine runs. Code that is retained from it is labeled with this number.
    /// </summary>
    public int OldVersionNumber { get; init; }

    /// <summary>
    /// The fuel for each step: each version's top-level code, the merge, each migration, and the check.
    /// </summary>
    public long Fuel { get; init; } = Limits.Default.Fuel;

    /// <summary>The limit for the serialized arguments of a timer or watch.</summary>
    public int MaxPayloadBytes { get; init; } = 1 << 20;

    /// <summary>
    /// Whether changed variables that the new version no longer binds are deleted instead of set aside.
    /// </summary>
    public bool Prune { get; init; }

    /// <summary>Ends the upgrade with an <see cref="OperationCanceledException"/>.</summary>
    public CancellationToken CancellationToken { get; init; }

    /// <summary>Receives the fuel that an upgrade has used, if it is cancelled.</summary>
    public Action<long>? Cancelled { get; init; }
}
