using System.Text;

namespace Iridium.Vm.Assembly;

/// <summary>The kind of an assembler error.</summary>
internal enum DiagnosticKind
{
    /// <summary>A syntax error, such as an unexpected character or an unterminated string.</summary>
    Syntax,

    /// <summary>A label, directive or instruction before the first section.</summary>
    NoSection,

    /// <summary>The source does not have both a <c>.data</c> and a <c>.code</c> section.</summary>
    MissingSection,

    /// <summary>An instruction in <c>.data</c>, or a constant in <c>.code</c>.</summary>
    WrongSection,

    /// <summary>A data directive that has no label.</summary>
    ConstantWithoutLabel,

    /// <summary>A label or name that is already declared.</summary>
    SymbolAlreadyDeclared,

    /// <summary>A directive that does not exist.</summary>
    UnknownDirective,

    /// <summary>A mnemonic that is neither an instruction nor a macro.</summary>
    UnknownInstruction,

    /// <summary>A label or constant that is not declared.</summary>
    UnknownSymbol,

    /// <summary>Too few operands, too many, or one of the wrong kind.</summary>
    Operand,

    /// <summary>A number that is out of range.</summary>
    Range,

    /// <summary>Bytes that are not UTF-8 text.</summary>
    Encoding,

    /// <summary>An instruction that is newer than the requested version.</summary>
    Version,

    /// <summary>An included file that cannot be found or that includes itself.</summary>
    Include,

    /// <summary>A macro that is unterminated, is recursive, or gets the wrong arguments.</summary>
    Macro,

    /// <summary>The image is larger than the limit.</summary>
    TooLarge,
}

/// <summary>An assembler error, with its location and a suggested fix.</summary>
/// <param name="Line">The 1-based line number.</param>
/// <param name="Column">The 1-based column number.</param>
/// <param name="Length">The number of characters to underline, at least 1.</param>
/// <param name="Hint">A suggested fix, or null.</param>
internal sealed record Diagnostic(
    DiagnosticKind Kind,
    string File,
    int Line,
    int Column,
    int Length,
    string LineText,
    string Message,
    string? Hint
)
{
    /// <summary>For a longer line, only the part around the error is shown.</summary>
    private const int MaxCharactersShown = 400;

    /// <summary>
    /// Formats the error with its source line and a caret:
    /// <code>
    /// demo.iasm:3:8: error: there is no register $40
    ///   3 | add $1 $40 $2
    ///     |        ^^^ registers are $0 to $31
    /// </code>
    /// </summary>
    public string ToText()
    {
        string number = Line.ToString();
        var text = new StringBuilder();
        text.Append(File).Append(':').Append(Line).Append(':').Append(Column).Append(": error: ").AppendLine(Message);
        int cut = LineText.Length <= MaxCharactersShown ? 0 : Math.Max(0, Column - 1 - MaxCharactersShown / 2);
        string line = LineText.Substring(cut, Math.Min(MaxCharactersShown, LineText.Length - cut));
        int column = Column - 1 - cut;
        text.Append("  ").Append(number).Append(" | ").AppendLine(line);
        text.Append(' ', number.Length + 2).Append(" | ");
        // Keep tabs so that the caret lines up.
        for (int i = 0; i < column && i < line.Length; i++)
            text.Append(line[i] == '\t' ? '\t' : ' ');
        text.Append('^', Math.Max(1, Math.Min(Length, line.Length - column)));
        if (Hint is not null)
            text.Append(' ').Append(Hint);
        return text.ToString().ReplaceLineEndings("\n");
    }

    /// <inheritdoc/>
    public override string ToString() => ToText();

    internal static Diagnostic At(Span span, DiagnosticKind kind, string message, string? hint = null)
    {
        (int line, int column) = span.File.Locate(span.Start);
        return new(
            kind,
            span.File.Name,
            line,
            column,
            Math.Max(1, span.End - span.Start),
            span.File.Line(line),
            message,
            hint
        );
    }
}
