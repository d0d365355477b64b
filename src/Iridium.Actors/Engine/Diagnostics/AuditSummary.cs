using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Diagnostics;

/// <summary>A line of the audit log.</summary>
/// <param name="Address">Null if there is no request.</param>
internal sealed record AuditEntry(
    LogLevel Level,
    string Caller,
    string? Address,
    string Tenant,
    string Request,
    string Outcome
);

/// <summary>
/// Decides which frequent entries of one interval the audit log lists, and counts the others. It is not thread-safe.
/// </summary>
/// <remarks>Each source has a share of its own, so that a flood hides nobody else's entries.</remarks>
internal sealed class AuditSummary
{
    /// <summary>The different entries that one source has listed.</summary>
    public const int MaxOfSource = 1000;

    /// <summary>Beyond this many entries in all, a source lists only its first few. This bounds the memory.</summary>
    public const int MaxEntries = 5000,
        ReservedOfSource = 5;

    /// <summary>Any further sources share one name. Only an identity provider with many users can cause that.</summary>
    private const int MaxSources = 2000;

    private readonly Dictionary<AuditEntry, long> _repetitions = [];
    private readonly Dictionary<string, (int Listed, long Omitted)> _sources = [];

    /// <returns>Whether to write the entry now. Otherwise it has been counted.</returns>
    public bool TryList(string source, AuditEntry entry)
    {
        if (_repetitions.TryGetValue(entry, out long repetitions))
        {
            _repetitions[entry] = repetitions + 1;
            return false;
        }
        if (_sources.Count >= MaxSources && !_sources.ContainsKey(source))
            source = "other callers";
        (int listed, long omitted) = _sources.GetValueOrDefault(source);
        bool hasRoom = listed < (_repetitions.Count < MaxEntries ? MaxOfSource : ReservedOfSource);
        _sources[source] = hasRoom ? (listed + 1, omitted) : (listed, omitted + 1);
        if (hasRoom)
            _repetitions[entry] = 0;
        return hasRoom;
    }

    /// <summary>Ends the interval, and returns an entry for each count.</summary>
    public AuditEntry[] Close()
    {
        AuditEntry[] counts =
        [
            .. from repeated in _repetitions
            where repeated.Value > 0
            select repeated.Key with
            {
                Outcome = $"{repeated.Key.Outcome} (repeated {repeated.Value} times in the last minute)",
            },
            .. from source in _sources
            where source.Value.Omitted > 0
            let outcome = $"{source.Value.Omitted} further entries of the last minute were only counted"
            select new AuditEntry(LogLevel.Warning, source.Key, Address: null, Tenant: "-", Request: "", outcome),
        ];
        _repetitions.Clear();
        _sources.Clear();
        return counts;
    }
}
