namespace Iridium.Actors;

/// <summary>The rules for a node's alias: the name by which people and programs address it.</summary>
/// <remarks>
/// Nodes exchange their aliases in the Hello handshake. The <c>iridium</c> tool also publishes its alias as the cluster
/// role <c>alias-&lt;name&gt;</c>, where other tools and joining members can see it before the handshake.
/// </remarks>
internal static class NodeAlias
{
    /// <summary>The maximum length of an alias, in characters.</summary>
    public const int MaxLength = 64;

    private const string RolePrefix = "alias-";

    /// <summary>Returns whether a string is 1 to <see cref="MaxLength"/> of <c>A-Z a-z 0-9 . _ -</c>.</summary>
    /// <param name="alias">The string to test.</param>
    public static bool IsValid(string? alias) =>
        alias is { Length: > 0 and <= MaxLength }
        && alias.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    /// <summary>Returns the cluster role that publishes an alias.</summary>
    /// <param name="alias">A valid alias.</param>
    /// <exception cref="ArgumentException">The alias is invalid.</exception>
    public static string ToRole(string alias)
    {
        Validate(alias, nameof(alias));
        return RolePrefix + alias;
    }

    /// <summary>Returns the alias among a member's roles, or <see langword="null"/> if there is none.</summary>
    /// <param name="roles">The member's roles. Of several aliases, the first in ordinal order is used.</param>
    public static string? FromRoles(IEnumerable<string> roles) =>
        roles
            .Where(role => role.StartsWith(RolePrefix, StringComparison.Ordinal))
            .Select(role => role[RolePrefix.Length..])
            .Where(IsValid)
            .Order(StringComparer.Ordinal)
            .FirstOrDefault();

    internal static void Validate(string alias, string parameter)
    {
        ArgumentNullException.ThrowIfNull(alias, parameter);
        if (!IsValid(alias))
            throw new ArgumentException($"A node's alias must be 1 to {MaxLength} of A-Z a-z 0-9 . _ -.", parameter);
    }
}
