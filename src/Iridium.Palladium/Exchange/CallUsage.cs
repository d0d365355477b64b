namespace Iridium.Palladium.Exchange;

/// <summary>
/// What the steps of the event loop that are charged to one call of a <see cref="PythonProgram"/> have used of its
/// limits.
/// </summary>
internal sealed class CallUsage
{
    public long Fuel { get; set; }

    /// <summary>In UTF-8 bytes.</summary>
    public long Output { get; set; }
}
