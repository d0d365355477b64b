namespace Iridium.Actors;

/// <summary>
/// Manages one tenant's secrets: credentials that its programs can use in HTTPS requests, but never read.
/// </summary>
/// <remarks>
/// A program only names a secret, as in <c>http.get(url, secret="stripe")</c>, and the node puts it into the request as
/// its <see cref="SecretUse"/> says. No method returns a value. Every operation needs the store, and throws
/// <see cref="StoreUnavailableException"/> without it.
/// </remarks>
public interface IIridiumSecrets
{
    /// <summary>Stores a secret, or replaces the one of that name. The next request on any node uses it.</summary>
    /// <param name="name">1 to 64 of <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="value">8 to 8,192 printable ASCII characters.</param>
    /// <param name="use">Where it is sent.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">An argument is invalid.</exception>
    /// <exception cref="IridiumException">
    /// The node has no <see cref="SecretOptions.Keys"/>, or the tenant runs in a shared worker.
    /// </exception>
    /// <exception cref="QuotaExceededException">
    /// The tenant has 1,000 secrets, or 100 for that host, or stores too much.
    /// </exception>
    Task SetAsync(string name, string value, SecretUse use, CancellationToken cancellationToken = default);

    /// <summary>Lists the secrets without their values, ordered by name.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<SecretDescription>> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Deletes a secret.</summary>
    /// <param name="name">The secret's name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether it existed.</returns>
    Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default);
}

/// <summary>A secret, without its value.</summary>
public sealed record SecretDescription
{
    /// <summary>The name that programs pass as <c>secret=</c>.</summary>
    public required string Name { get; init; }

    /// <summary>Where it is sent.</summary>
    public required SecretUse Use { get; init; }

    /// <summary>When its value was last set.</summary>
    public required DateTimeOffset UpdatedAt { get; init; }
}

/// <summary>The result of <see cref="IIridiumTenants.RotateSecretsAsync"/>.</summary>
public sealed record SecretRotation
{
    /// <summary>The secrets that were encrypted again.</summary>
    public required long Rotated { get; init; }

    /// <summary>The secrets that none of the node's keys decrypts. They were left as they are.</summary>
    public required long Unreadable { get; init; }
}
