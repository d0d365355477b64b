namespace Iridium.Actors.Features.Failures;

/// <summary>Adds up one activation's failures until its next commit, in a bounded number of rows.</summary>
internal sealed class FailureTally
{
    /// <summary>Bounds the rows that failures add to a commit. Further kinds are counted together.</summary>
    private const int MaxKinds = 32;

    private readonly Dictionary<(string Type, SourceLocation Place, int Version), FailureOccurrence> _kinds = [];

    public bool IsEmpty => _kinds.Count == 0;

    public void Add(FailureOccurrence failure)
    {
        if (_kinds.Count >= MaxKinds && !_kinds.ContainsKey(KindOf(failure)))
            failure = failure.AsOther();
        if (_kinds.TryGetValue(KindOf(failure), out FailureOccurrence? earlier))
            failure = failure with { Count = earlier.Count + failure.Count, Open = failure.Open ?? earlier.Open };
        _kinds[KindOf(failure)] = failure;
    }

    public FailureOccurrence[] Take()
    {
        FailureOccurrence[] taken = [.. _kinds.Values];
        _kinds.Clear();
        return taken;
    }

    private static (string, SourceLocation, int) KindOf(FailureOccurrence failure) =>
        (failure.Type, failure.Place, failure.Version);
}
