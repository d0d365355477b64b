using System.Globalization;
using Iridium.Palladium.Errors;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Linkage;

/// <summary>A parameter of a host function, as it was when a version was compiled.</summary>
/// <remarks>
/// A signature is text with one line for each parameter, such as <c>count: int = 1</c> or <c>*lines: str</c>. A last
/// line can have the function's whole contract as JSON. Images and snapshots store it, so it must stay readable.
/// </remarks>
/// <param name="Type">The annotation, or empty.</param>
/// <param name="Default">The default's source text, or empty.</param>
internal readonly record struct DeclaredParameter(string Name, bool IsRest, string Type = "", string Default = "")
{
    /// <summary>Far more than the 255 parameters of a function need. A worker supplies the signature.</summary>
    public const int MaxSignatureLength = 100_000;

    /// <summary>A type only explains an error, and that of an enum can list hundreds of values.</summary>
    private const int MaxTypeLength = 80;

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

    public static string Format(IEnumerable<DeclaredParameter> signature) =>
        string.Join(
            '\n',
            from one in signature
            select (one.IsRest ? "*" : "")
                + one.Name
                + (one.Type.Length > 0 ? $": {one.Type}" : "")
                + (one.Default.Length > 0 ? $" = {one.Default.ReplaceLineEndings(" ")}" : "")
        );

    /// <summary>Accepts any text, because a worker supplies it.</summary>
    public static DeclaredParameter[] Parse(string signature) =>
        [
            .. from line in signature.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            where line[0] != '{'
            let parts = line.Split('=', 2, StringSplitOptions.TrimEntries)
            let head = parts[0].Split(':', 2, StringSplitOptions.TrimEntries)
            select new DeclaredParameter(
                head[0].TrimStart('*'),
                line[0] == '*',
                head.ElementAtOrDefault(1) ?? "",
                parts.ElementAtOrDefault(1) ?? ""
            ),
        ];
}
