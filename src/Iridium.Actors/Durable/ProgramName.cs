namespace Iridium.Actors;

/// <summary>What a durable program may be called: by nearly any text, but not by digits alone, which are a program's
/// number at the prompt. Before a slash may stand the name of a group, <c>acme/counter</c>: that is how the host puts a
/// program into one. Programs themselves never write it. They know those of their own group, by the names behind the
/// slash, and no others.</summary>
public static class ProgramName
{
    public const string Rule = "1 to 128 letters, digits, spaces within and . _ - @ : +, not digits alone";

    public static bool IsValid(string name)
    {
        string group = GroupOf(name), own = WithoutGroup(name);
        return own.Length <= 128 && own.Trim() == own && !own.All(char.IsAsciiDigit)
            && own.All(letter => char.IsLetterOrDigit(letter) || " ._-@:+".Contains(letter))
            && (own.Length == name.Length || Alias.IsValid(group));
    }

    /// <summary>Empty for programs of the host itself.</summary>
    public static string GroupOf(string name) => name[..Math.Max(0, name.IndexOf('/', StringComparison.Ordinal))];

    /// <summary>As the programs of its group know it.</summary>
    public static string WithoutGroup(string name) => name[(name.IndexOf('/', StringComparison.Ordinal) + 1)..];

    /// <summary>As the host knows it.</summary>
    internal static string In(string group, string name) => group.Length > 0 ? $"{group}/{name}" : name;
}
