using System.Collections.Immutable;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Upgrades;

/// <summary>Merges a program's state into a new version. The merge is not implemented yet, so every upgrade is rejected.</summary>
internal static class Upgrader
{
    public static UpgradeResult Run(UpgradeRequest request) => new UpgradeResult.Rejected("This build of Iridium cannot merge state into a new version yet.", "", 0);

    public static ImmutableArray<string> MigrationsOf(VerifiedImage version) => [];
}
