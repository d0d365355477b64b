namespace Iridium.Actors.Features.Failures;

/// <summary>Adds up one activation's failures until its next commit.</summary>
internal sealed class FailureTally
{
    /// <summary>Bounds the rows that failures add to a commit. Further kinds are counted together.</summary>
    private const int MaxKinds = 32;

    private readonly Dictionary<(string Type, SourceLocation Place, int Version), FailureOccurrence> _kinds = [];

    /// <summary>Each of these has a run, which must learn its group.</summary>
    private readonly List<FailureOccurrence> _open = [];

    public bool IsEmpty => _kinds.Count + _open.Count == 0;

    public void Add(FailureOccurrence failure)
    {
        if (failure.Open is not null)
        {
            _open.Add(failure);
            return;
        }
        if (_kinds.Count >= MaxKinds && !_kinds.ContainsKey(KindOf(failure)))
            failure = failure.AsOther();
        if (_kinds.TryGetValue(KindOf(failure), out FailureOccurrence? earlier))
            failure = failure with { Count = earlier.Count + failure.Count };
        _kinds[KindOf(failure)] = failure;
    }

    public FailureOccurrence[] Take()
    {
        FailureOccurrence[] taken = [.. _kinds.Values, .. _open];
        _open.Clear();
        _kinds.Clear();
        return taken;
    }

    private static (string, SourceLocation, int) KindOf(FailureOccurrence failure) =>
        (failure.Type, failure.Place, failure.Version);
}
