using System.Text.RegularExpressions;
using Iridium.Vm.Isa;

namespace Iridium.Runtime.Prompt;

/// <summary>Distinguishes assembly from Python at the prompt.</summary>
internal static partial class TypedLanguage
{
    /// <summary>An optional label, a word, and the first character of an operand.</summary>
    [GeneratedRegex(@"^\s*(?:(?<label>\w+):\s*)?(?<word>\.?\w*)(?<rest>\s*$|\s*;|\s+[$#@'])?")]
    private static partial Regex Shape { get; }

    [GeneratedRegex(@"^[^'""#]*\$\d")]
    private static partial Regex Register { get; }

    /// <param name="isName">
    /// Returns whether a word is defined in Python, which hides an instruction of that name.
    /// </param>
    public static bool IsAssembly(string line, Func<string, bool> isName)
    {
        // Python has no registers, so a line with one is meant as assembly.
        if (line.TrimStart() is ['.' or ';', ..] || Register.IsMatch(line))
            return true;
        Match shape = Shape.Match(line);
        string word = shape.Groups["word"].Value;
        if (word.Length == 0)
            return shape.Groups["label"] is { Success: true } label && !isName(label.Value);
        return shape.Groups["rest"].Success
            && InstructionSet.Find(word) is { Version: <= InstructionSet.NewestVersion }
            && !isName(word);
    }
}
