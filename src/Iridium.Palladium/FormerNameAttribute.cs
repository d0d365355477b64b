namespace Iridium.Palladium;

/// <summary>
/// Keeps a renamed host function or parameter working for the versions that were compiled against its earlier name. New
/// versions can use only the current name.
/// </summary>
/// <param name="name">
/// The earlier name, as it was in C# or in Python. A function's name is given without its module.
/// </param>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Parameter, AllowMultiple = true)]
public sealed class FormerNameAttribute(string name) : Attribute
{
    /// <summary>The earlier name.</summary>
    public string Name => name;

    /// <summary>Returns the former names of a method or parameter.</summary>
    internal static IEnumerable<string> Of(System.Reflection.ICustomAttributeProvider? member) =>
        member
            ?.GetCustomAttributes(typeof(FormerNameAttribute), inherit: true)
            .Select(former => ((FormerNameAttribute)former).Name)
        ?? [];
}
