namespace Iridium.Palladium;

/// <summary>
/// An idempotency key for one host function call. It stays the same when the call is retried, which happens if a
/// durable program's node fails before the result is persisted. Declare a parameter of this type and pass the key to
/// downstream services.
/// </summary>
/// <param name="Program">A random identifier assigned when the program started.</param>
/// <param name="Number">The sequence number of the call within the program, starting at 1.</param>
public readonly record struct IdempotencyKey(Guid Program, long Number)
{
    /// <summary>The program's tenant, or an empty string for the host's own programs.</summary>
    public string Tenant { get; init; } = "";

    /// <summary>
    /// Formats the key as <c>program-number</c>, which is suitable for an <c>Idempotency-Key</c> header.
    /// </summary>
    public override string ToString() => $"{Program:N}-{Number}";
}
