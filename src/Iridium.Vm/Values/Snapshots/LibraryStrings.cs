using System.Collections.Concurrent;

namespace Iridium.Vm.Values;

/// <summary>
/// The strings that the library hands to every program, such as type names and error messages. Memory is counted by
/// string identity, so a restored machine must get these very objects back. With copies it would count more than the
/// original did, and a replay could reach a limit at another instruction.
/// </summary>
/// <remarks>
/// Literals need no registration. Pass any other string that the library keeps and returns through <see cref="Share"/>.
/// </remarks>
internal static class LibraryStrings
{
    private static readonly ConcurrentDictionary<string, bool> Registered = new(ReferenceEqualityComparer.Instance);

    /// <summary>
    /// Returns the process's one object with this content. It is never collected, so do not pass a program's data.
    /// </summary>
    public static string Share(string text)
    {
        string shared = string.Intern(text);
        if (!IsLiteral(shared))
            Registered.TryAdd(shared, true);
        return shared;
    }

    /// <remarks><see cref="string.IsInterned"/> would take a process-wide lock for each string in a snapshot.</remarks>
    public static bool Contains(string text) => IsLiteral(text) || Registered.ContainsKey(text);

    /// <summary>
    /// .NET allocates literals outside the garbage-collected heap, and reports this generation for them.
    /// </summary>
    private static bool IsLiteral(string text) => GC.GetGeneration(text) == int.MaxValue;
}
