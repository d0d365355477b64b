using System.Globalization;
using Iridium.Palladium.Errors;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Linkage;

/// <summary>A parameter of a host function, as it was when a version was compiled.</summary>
/// <remarks>
/// A signature is text with one line for each parameter, such as <c>count: int = 1</c> or <c>*lines: str</c>. Former
/// names follow the name, as in <c>receiver target: str</c>. Images and snapshots store it, so it must stay readable.
/// </remarks>
/// <param name="Type">Empty in an image that has only the names.</param>
/// <param name="Default">The default's source text, or empty.</param>
internal readonly record struct DeclaredParameter(string Name, bool IsRest, string Type = "", string Default = "")
{
    /// <summary>A type only explains an error, and that of an enum can list hundreds of values.</summary>
    private const int MaxTypeLength = 80;

    private const string AnnotatedStart = "Annotated[";
    private const string FormerStart = ", \"formerly ";

    /// <summary>The names that it had before this version, by which an upgrade recognizes it.</summary>
    public string[] FormerNames { get; init; } = [];

    /// <summary>The default, if it is one of the literals that stubs have; otherwise an unbound value.</summary>
    public Value Literal =>
        Default switch
        {
            "None" => Value.None,
            "True" => true,
            "False" => false,
            ['"', .. var text, '"'] when !text.Contains('\\') => text,
            _ when long.TryParse(Default, CultureInfo.InvariantCulture, out long number) => number,
            _ => default(Value),
        };

    /// <summary>Returns a type as a signature has it, without the characters that end it there.</summary>
    public static string TypeOf(string annotation) =>
        Excerpt.Of(annotation.ReplaceLineEndings(" ").Replace('=', ' '), MaxTypeLength).Trim();

    /// <summary>Returns a stub's annotation, such as <c>Annotated[str, "formerly target"]</c>.</summary>
    public static string Annotate(string type, string[] formerNames) =>
        formerNames.Length == 0 ? type : $"{AnnotatedStart}{type}{FormerStart}{string.Join(' ', formerNames)}\"]";

    /// <summary>Reads a parameter of a stub, whose annotation can come from <see cref="Annotate"/>.</summary>
    public static DeclaredParameter OfStub(string name, bool isRest, string annotation, string @default)
    {
        int end = annotation.LastIndexOf(FormerStart, StringComparison.Ordinal);
        if (end < 0 || !annotation.StartsWith(AnnotatedStart, StringComparison.Ordinal))
            return new DeclaredParameter(name, isRest, TypeOf(annotation), @default);
        return new DeclaredParameter(name, isRest, TypeOf(annotation[AnnotatedStart.Length..end]), @default)
        {
            FormerNames = annotation[(end + FormerStart.Length)..].Split('"')[0].Split(' '),
        };
    }

    public static string Format(IEnumerable<DeclaredParameter> signature) =>
        string.Join(
            '\n',
            from one in signature
            select (one.IsRest ? "*" : "")
                + string.Join(' ', [one.Name, .. one.FormerNames])
                + (one.Type.Length > 0 ? $": {one.Type}" : "")
                + (one.Default.Length > 0 ? $" = {one.Default.ReplaceLineEndings(" ")}" : "")
        );

    /// <summary>Accepts any text, because a worker supplies it.</summary>
    public static DeclaredParameter[] Parse(string signature) =>
        [
            .. from line in signature.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            let parts = line.Split('=', 2, StringSplitOptions.TrimEntries)
            let head = parts[0].Split(':', 2, StringSplitOptions.TrimEntries)
            let names = head[0].TrimStart('*').Split(' ')
            select new DeclaredParameter(
                names[0],
                line[0] == '*',
                head.ElementAtOrDefault(1) ?? "",
                parts.ElementAtOrDefault(1) ?? ""
            )
            {
                FormerNames = names[1..],
            },
        ];
}
