namespace Iridium.Palladium;

/// <summary>
/// Keeps a renamed host function, parameter, field of a record or member of an enum working for the versions that were
/// compiled against its earlier name, and for the events that were published with it. Stubs show only the current
/// name.
/// </summary>
/// <param name="name">
/// The earlier name, as it was in C# or in Python. A function's name is given without its module.
/// </param>
[AttributeUsage(
    AttributeTargets.Method | AttributeTargets.Parameter | AttributeTargets.Property | AttributeTargets.Field,
    AllowMultiple = true
)]
public sealed class FormerNameAttribute(string name) : Attribute
{
    /// <summary>The earlier name.</summary>
    public string Name => name;

    /// <summary>Returns the former names of a member or parameter.</summary>
    internal static IEnumerable<string> Of(System.Reflection.ICustomAttributeProvider? member) =>
        member
            ?.GetCustomAttributes(typeof(FormerNameAttribute), inherit: true)
            .Select(former => ((FormerNameAttribute)former).Name)
        ?? [];
}
