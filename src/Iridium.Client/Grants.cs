using System.Text.Json;

namespace Iridium.Actors;

/// <summary>What programs may use. The node checks each host call, request and message against the grants.</summary>
/// <remarks>
/// A tenant has grants, and a deployment can have its own. A program may use only what both allow, so a deployment's
/// grants can only take something away. A new object takes nothing away.
/// </remarks>
public sealed record Grants
{
    /// <summary>Bounds the lists against which each host call, request and message is checked.</summary>
    private const int MaxNames = 200;

    /// <summary>Leaves room for the longest DNS name, which has 253 characters.</summary>
    private const int MaxNameLength = 260;

    /// <summary>
    /// The host modules that programs may import, such as <c>kv</c> or <c>billing</c>. A package includes its
    /// submodules. The default, <see langword="null"/>, is all of them.
    /// </summary>
    public IReadOnlyList<string>? HostModules
    {
        get;
        init => field = value?.ToArray();
    }

    /// <summary>
    /// The public hosts that <c>iridium.http</c> may reach, written as in <c>HttpOptions.AllowedHosts</c>.
    /// The default, <see langword="null"/>, is that setting for a tenant, and the tenant's hosts for a deployment.
    /// </summary>
    public IReadOnlyList<string>? HttpHosts
    {
        get;
        init => field = value?.ToArray();
    }

    /// <summary>
    /// The hosts with private addresses that <c>iridium.http</c> may reach: names, addresses or ranges, such as
    /// <c>crm.internal</c>, <c>10.1.2.3:8080</c> or <c>10.0.0.0/8</c>. Without a port, each covers all ports. The
    /// default, <see langword="null"/>, is none for a tenant. For a deployment it is those of the tenant, or if it has
    /// <see cref="HttpHosts"/>, those of them that it names there.
    /// </summary>
    public IReadOnlyList<string>? PrivateHosts
    {
        get;
        init => field = value?.ToArray();
    }

    /// <summary>Whether programs may call other programs, and send to them. The default is true.</summary>
    public bool CallPrograms { get; init; } = true;

    /// <summary>Whether programs may use <c>iridium.start</c>. The default is true.</summary>
    public bool StartPrograms { get; init; } = true;

    /// <summary>Whether programs may end other programs. The default is true.</summary>
    public bool EndPrograms { get; init; } = true;

    /// <summary>Returns whether two objects have the same values, comparing lists by their items.</summary>
    /// <param name="other">The other grants.</param>
    public bool Equals(Grants? other) =>
        other is not null
        && AreEqual(HostModules, other.HostModules)
        && AreEqual(HttpHosts, other.HttpHosts)
        && AreEqual(PrivateHosts, other.PrivateHosts)
        && (CallPrograms, StartPrograms, EndPrograms) == (other.CallPrograms, other.StartPrograms, other.EndPrograms);

    /// <inheritdoc/>
    public override int GetHashCode() =>
        HashCode.Combine(HostModules?.Count, HttpHosts?.Count, CallPrograms, StartPrograms, EndPrograms);

    /// <summary>Reads the result of <see cref="ToStored"/>. Text that is not valid grants nothing.</summary>
    internal static Grants FromStored(string stored)
    {
        try
        {
            Grants grants = stored.Length == 0 ? new() : JsonSerializer.Deserialize<Grants>(stored) ?? new();
            grants.Validate(nameof(stored));
            return grants;
        }
        catch (Exception invalid) when (invalid is JsonException or ArgumentException)
        {
            return new Grants
            {
                HostModules = [],
                HttpHosts = [],
                PrivateHosts = [],
                CallPrograms = false,
                StartPrograms = false,
                EndPrograms = false,
            };
        }
    }

    /// <summary>Returns the form in which tenants and templates keep grants. It is empty for the defaults.</summary>
    internal string ToStored() => this == new Grants() ? "" : JsonSerializer.Serialize(this);

    /// <exception cref="ArgumentException">A list is too long, or has an invalid item.</exception>
    internal void Validate(string parameter)
    {
        Validate(HostModules, IsModule, "host-modules", "a module's name, such as billing or crm.orders", parameter);
        Validate(HttpHosts, HostPattern.IsValid, "http-hosts", HostPattern.Examples, parameter);
        Validate(PrivateHosts, HostPattern.IsValidPrivate, "private-hosts", HostPattern.PrivateExamples, parameter);
    }

    private static void Validate(
        IReadOnlyList<string>? names,
        Func<string, bool> isValid,
        string grant,
        string expected,
        string parameter
    )
    {
        if (names?.Count > MaxNames)
            throw new ArgumentException($"The grant {grant} can have at most {MaxNames} items.", parameter);
        foreach (string? name in names ?? [])
        {
            if (name is null || name.Length > MaxNameLength)
                throw new ArgumentException($"Each item of the grant {grant} must be {expected}.", parameter);
            if (!isValid(name))
                throw new ArgumentException($"The grant {grant} has '{name}', which is not {expected}.", parameter);
        }
    }

    private static bool IsModule(string name) =>
        name.Split('.').All(part => part.Length > 0 && part.All(one => char.IsAsciiLetterOrDigit(one) || one == '_'));

    private static bool AreEqual(IReadOnlyList<string>? one, IReadOnlyList<string>? other) =>
        one is null || other is null ? one == other : one.SequenceEqual(other);
}
