using System.Collections;

namespace Iridium.Vm.Assembly;

/// <summary>
/// The errors of one assembly. Nobody reads more than a thousand, and a file that is no source has millions.
/// </summary>
internal sealed class DiagnosticList : IReadOnlyCollection<Diagnostic>
{
    private const int MaxCount = 1000;

    private readonly List<Diagnostic> _diagnostics = [];

    public int Count => _diagnostics.Count;

    public void Add(Diagnostic diagnostic)
    {
        if (Count < MaxCount) _diagnostics.Add(diagnostic);
    }

    public IEnumerator<Diagnostic> GetEnumerator() => _diagnostics.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
