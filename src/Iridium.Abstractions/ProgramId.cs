using System.Globalization;

namespace Iridium.Actors;

/// <summary>Identifies a program in the cluster.</summary>
/// <remarks>
/// A named program is <c>deployment/key</c>, or only <c>deployment</c> for a singleton. An unnamed script is
/// <c>node/number</c>: it runs on one node, and needs no store.
/// </remarks>
public sealed record ProgramId
{
    /// <summary>The tenant of programs for which no other is given.</summary>
    public const string DefaultTenant = "default";

    internal ProgramId(string tenant, string name, string? node = null)
    {
        Tenant = tenant;
        Name = name;
        Node = node;
    }

    /// <summary>The tenant that the program belongs to.</summary>
    public string Tenant { get; }

    /// <summary>The name within the tenant, such as <c>cart/ada</c>, <c>counter</c> or <c>node2/3</c>.</summary>
    public string Name { get; }

    /// <summary>
    /// The alias of the node that runs an unnamed script; <see langword="null"/> for a named program.
    /// </summary>
    public string? Node { get; }

    /// <summary>The part of <see cref="Name"/> before its first slash.</summary>
    public string Deployment => Name.IndexOf('/') is >= 0 and var slash ? Name[..slash] : Name;

    /// <summary>The part of <see cref="Name"/> after its first slash; empty for a singleton.</summary>
    public string Key => Name.IndexOf('/') is >= 0 and var slash ? Name[(slash + 1)..] : "";

    /// <summary>Returns the id of a named program.</summary>
    /// <param name="tenant">1 to 128 of <c>A-Z a-z 0-9 . _ - @</c>.</param>
    /// <param name="deployment">
    /// 1 to 256 bytes of UTF-8 without slashes or control characters, except <c>.</c> and <c>..</c>.
    /// </param>
    /// <param name="key">
    /// Up to 256 bytes of UTF-8 without control characters, except <c>.</c> and <c>..</c>; empty for a singleton.
    /// </param>
    /// <exception cref="ArgumentException">An argument is null or breaks its rule.</exception>
    public static ProgramId Create(string tenant, string deployment, string key = "")
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        Names.ValidateDeployment(deployment, nameof(deployment));
        Names.ValidateKey(key, nameof(key));
        return new ProgramId(tenant, key.Length == 0 ? deployment : $"{deployment}/{key}");
    }

    /// <summary>Returns the id of a named program, splitting <paramref name="name"/> at its first slash.</summary>
    /// <param name="tenant">The tenant.</param>
    /// <param name="name"><c>deployment</c> or <c>deployment/key</c>.</param>
    /// <exception cref="ArgumentException">An argument is null or breaks the rules of <see cref="Create"/>.</exception>
    public static ProgramId Parse(string tenant, string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var unvalidated = new ProgramId(tenant, name);
        return Create(tenant, unvalidated.Deployment, unvalidated.Key);
    }

    /// <summary>Returns the id of an unnamed script.</summary>
    /// <param name="tenant">The tenant.</param>
    /// <param name="node">The alias of the node that runs the script.</param>
    /// <param name="number">The number that the node assigned, from 1.</param>
    /// <exception cref="ArgumentException">An argument is null or invalid.</exception>
    public static ProgramId ForScript(string tenant, string node, long number)
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        NodeAlias.Validate(node, nameof(node));
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(number);
        return new ProgramId(tenant, string.Create(CultureInfo.InvariantCulture, $"{node}/{number}"), node);
    }

    /// <summary>Returns <see cref="Name"/>.</summary>
    public override string ToString() => Name;

    /// <summary>Like <see cref="Parse"/>, but returns null if an argument breaks its rule.</summary>
    internal static ProgramId? TryParse(string tenant, string name)
    {
        try
        {
            return Parse(tenant, name);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
