namespace Iridium.Palladium;

/// <summary>
/// An idempotency key for one host function call. It stays the same when the call is retried, which happens if a
/// durable program's node fails before the result is persisted. No other call gets it, even after the store has been
/// restored from a backup. Declare a parameter of this type and pass the key to downstream services.
/// </summary>
public readonly record struct IdempotencyKey
{
    /// <summary>Creates a key, such as for the test of a host function.</summary>
    public IdempotencyKey(Guid id) => Id = id;

    /// <summary>A value that looks random.</summary>
    public Guid Id { get; init; }

    /// <summary>The program's tenant, or an empty string for the host's own programs.</summary>
    public string Tenant { get; init; } = "";

    /// <summary>
    /// Formats the key as 32 hexadecimal digits, which are suitable for an <c>Idempotency-Key</c> header.
    /// </summary>
    public override string ToString() => Id.ToString("N");
}
