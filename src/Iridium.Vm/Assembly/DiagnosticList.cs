using System.Collections.Immutable;

namespace Iridium.Vm.Assembly;

/// <summary>
/// Collects the errors of one assembler run, up to a thousand. A file that is not source code can have millions.
/// </summary>
internal sealed class DiagnosticList
{
    /// <summary>More than anyone reads. A file that is not assembly can have an error on every line.</summary>
    private const int MaxCount = 1000;

    private readonly List<Diagnostic> _diagnostics = [];

    public int Count => _diagnostics.Count;

    public void Add(Diagnostic diagnostic)
    {
        if (Count < MaxCount)
            _diagnostics.Add(diagnostic);
    }

    public void Add(Span span, DiagnosticKind kind, string message, string? hint = null) =>
        Add(Diagnostic.At(span, kind, message, hint));

    public ImmutableArray<Diagnostic> Sorted() =>
        [.. _diagnostics.OrderBy(d => d.File, StringComparer.Ordinal).ThenBy(d => (d.Line, d.Column)).Distinct()];
}
