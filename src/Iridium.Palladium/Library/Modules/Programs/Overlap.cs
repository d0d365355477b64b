namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>What becomes of a schedule's occurrence while the previous one has not ended.</summary>
/// <remarks>The numbers are stored.</remarks>
internal enum Overlap
{
    Skip = 0,
    Queue = 1,
    Allow = 2,
}
