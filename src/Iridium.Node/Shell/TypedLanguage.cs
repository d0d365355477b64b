using System.Text.RegularExpressions;
using Iridium.Vm.Isa;

namespace Iridium.Node.Shell;

/// <summary>Tells assembly from Python at the prompt, where both may be typed.</summary>
internal static partial class TypedLanguage
{
    /// <summary>A word, a label before it, and what an operand of an instruction begins with.</summary>
    [GeneratedRegex(@"^\s*(?:(?<label>\w+):\s*)?(?<word>\.?\w*)(?<rest>\s*$|\s*;|\s+[$#@'])?")]
    private static partial Regex Shape { get; }

    [GeneratedRegex(@"^[^'""#]*\$\d")]
    private static partial Regex Register { get; }

    /// <param name="line">What was typed.</param>
    /// <param name="isName">Whether a word has a meaning in Python: an instruction of that name is hidden by
    /// it.</param>
    public static bool IsAssembly(string line, Func<string, bool> isName)
    {
        // No Python has a register, so a word before it was meant to be an instruction.
        if (line.TrimStart() is ['.' or ';', ..] || Register.IsMatch(line)) return true;
        Match shape = Shape.Match(line);
        string word = shape.Groups["word"].Value;
        if (word.Length == 0) return shape.Groups["label"] is { Success: true } label && !isName(label.Value);
        return shape.Groups["rest"].Success && InstructionSet.Find(word) is { Version: <= InstructionSet.NewestVersion }
            && !isName(word);
    }
}
