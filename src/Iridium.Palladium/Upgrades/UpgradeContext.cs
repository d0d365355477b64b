namespace Iridium.Palladium.Upgrades;

/// <summary>What all steps of one upgrade share.</summary>
/// <param name="Link">The two versions.</param>
/// <param name="Runner">Runs the code, and is charged for the work.</param>
/// <param name="Report">Receives the findings.</param>
internal sealed record UpgradeContext(
    UpgradeRequest Request,
    UpgradeLink Link,
    UpgradeRunner Runner,
    ReportBuilder Report
);
