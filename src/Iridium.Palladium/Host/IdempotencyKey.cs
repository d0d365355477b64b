namespace Iridium.Palladium;

/// <summary>
/// Names one call of a host function for as long as the world stands. Take it as a parameter and hand it on to whoever must not
/// do a thing twice: a durable program whose node died before the answer was stored calls again, with the same key.
/// </summary>
/// <param name="Program">Drawn when the program was started.</param>
/// <param name="Number">The program's calls, counted from 1.</param>
public readonly record struct IdempotencyKey(Guid Program, long Number)
{
    /// <summary>The group of the program, such as a customer; empty for the host's own programs.</summary>
    public string Tenant { get; init; } = "";

    public override string ToString() => $"{Program:N}-{Number}";
}
