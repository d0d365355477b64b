using System.Collections.Concurrent;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;

namespace Iridium.Vm.Values;

/// <summary>
/// The strings that the library hands to every program, such as type names and error messages. Memory is counted by
/// string identity, so a restored machine must get these very objects back. With copies it would count more than the
/// original did, and a replay could reach a limit at another instruction.
/// </summary>
/// <remarks>
/// The literals of the VM and of the library need no registration: their metadata lists them, and ECMA-335 requires a
/// literal to be the interned string. Pass any other string that the library keeps and returns through
/// <see cref="Share"/>.
/// </remarks>
internal sealed class LibraryStrings
{
    private static readonly ConcurrentDictionary<string, bool> Registered = new(ReferenceEqualityComparer.Instance);
    private static readonly ConcurrentDictionary<System.Reflection.Assembly, LibraryStrings> ByAssembly = new();

    /// <summary>The contents of the literals. An entry gets the interned object when it is first asked for.</summary>
    private readonly Dictionary<string, string?[]> _literals = [];
    private readonly int _maxLength;

    private LibraryStrings(System.Reflection.Assembly library)
    {
        if (FindLiteral is not null)
            return;
        foreach (string text in LiteralsOf(typeof(LibraryStrings).Assembly).Concat(LiteralsOf(library)))
        {
            _literals[text] = [null];
            _maxLength = Math.Max(_maxLength, text.Length);
        }
    }

    /// <summary>
    /// Returns the literal with some content, or null. Native AOT neither lists literals nor interns them, so a native
    /// process must set this before anything is interned, or a copy would take a literal's place.
    /// </summary>
    public static Func<string, string?>? FindLiteral { get; set; }

    public static LibraryStrings Of(ILibrary library) =>
        ByAssembly.GetOrAdd(library.GetType().Assembly, static assembly => new LibraryStrings(assembly));

    /// <summary>
    /// Returns the process's one object with this content. It is never collected, so do not pass a program's data.
    /// </summary>
    public static string Intern(string text) => FindLiteral?.Invoke(text) ?? string.Intern(text);

    /// <summary>Like <see cref="Intern"/>, and makes the result one of the library's strings.</summary>
    public static string Share(string text)
    {
        if (FindLiteral?.Invoke(text) is { } literal)
            return literal;
        string shared = string.Intern(text);
        Registered.TryAdd(shared, true);
        return shared;
    }

    /// <remarks><see cref="string.IsInterned"/> would take a process-wide lock.</remarks>
    public bool Contains(string text)
    {
        if (ReferenceEquals(FindLiteral?.Invoke(text), text) || Registered.ContainsKey(text))
            return true;
        if (text.Length > _maxLength || !_literals.TryGetValue(text, out string?[]? literal))
            return false;
        // A program's own string must not become the interned one, so a copy is offered.
        literal[0] ??= string.Intern(new string(text));
        return ReferenceEquals(literal[0], text);
    }

    public static unsafe List<string> LiteralsOf(System.Reflection.Assembly assembly)
    {
        if (!assembly.TryGetRawMetadata(out byte* blob, out int length))
            throw new PlatformNotSupportedException($"Iridium needs the metadata of {assembly.GetName().Name}.");
        var metadata = new MetadataReader(blob, length);
        UserStringHandle handle = metadata.GetNextHandle(MetadataTokens.UserStringHandle(0));
        List<string> literals = [""];
        for (; !handle.IsNil; handle = metadata.GetNextHandle(handle))
            literals.Add(metadata.GetUserString(handle));
        return literals;
    }
}
