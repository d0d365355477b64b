using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Dates;

/// <summary>
/// The results of a user-defined <c>tzinfo</c> for one time. Native code compares, hashes and formats times and cannot
/// call user code, so the zone is queried when the time is created. An exception from it is raised when that result is
/// needed.
/// </summary>
internal sealed class ProgramZone(Value owner) : ZoneObject(Type)
{
    private Value _owner = owner;

    /// <summary>
    /// The results of <c>utcoffset</c>, <c>dst</c> and <c>tzname</c>, followed by the offset for the other <c>fold</c>.
    /// </summary>
    private ListObject? _results;

    public static ClassObject Type { get; } =
        new("zone_results", "datetime", Classes.Object, () => new ProgramZone(Value.None));

    public override Value Visible => _owner;

    /// <summary>The result of <c>tzname</c>, or null if there is none or the method failed.</summary>
    public string? KnownName => _results?.Count > 2 ? PlainData.Unwrap(_results[2]).String : null;

    /// <summary>Creates a zone whose results were obtained in another program.</summary>
    public static ProgramZone WithResults(Value owner, ListObject results) => new(owner) { _results = results };

    /// <summary>
    /// The result of <c>utcoffset</c> or <c>dst</c> at an index of the results, or null if there is none or the method
    /// failed.
    /// </summary>
    public long? KnownDuration(int index) =>
        _results?.Count > index
        && _results[index].Ref is TimeDeltaObject duration
        && Int128.Abs(duration.Total) < TimeDeltaObject.Day
            ? (long)duration.Total
            : null;

    /// <summary>Completes a call with a new time after querying its zone.</summary>
    public Value QueryZone(ref NativeCall call, LibraryObject made)
    {
        call.Meter.Take(Bytes);
        _results = new ListObject(call.Meter);
        return call.Defer("datetime_query_zone", made, _owner, made is DateTimeObject ? made : Value.None, _results);
    }

    public override ZoneObject ForAnotherMoment() => new ProgramZone(_owner);

    public override long? OffsetAt(long local, bool isSecond) => Duration(0, "utcoffset");

    public override long? OffsetOfOtherFold(long local, bool isSecond) =>
        Duration(_results?.Count > 3 ? 3 : 0, "utcoffset");

    public override long? SavingAt(long local, bool isSecond) => Duration(1, "dst");

    public override string? NameAt(long local, bool isSecond) =>
        ResultAt(2).IsNone
            ? null
            : PlainData.Unwrap(ResultAt(2)).String
                ?? throw ProgramErrors.Type(
                    $"tzinfo.tzname() must return None or a string, not '{ResultAt(2).TypeName}'"
                );

    public override long OffsetAtUtc(long utc, out bool isSecond) =>
        throw new InvalidOperationException("This conversion needs the user-defined fromutc.");

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _owner);
        fields.Visit(ref _results);
    }

    private Value ResultAt(int index)
    {
        if (_results is null || index >= _results.Count)
            throw new ProgramError(
                ErrorKind.NotImplementedError,
                "tzinfo methods cannot query a time's offset in Iridium: use dt.replace(tzinfo=None)"
            );
        return _results[index].Ref is ExceptionObject raised ? throw new ProgramError(raised) : _results[index];
    }

    private long? Duration(int index, string method)
    {
        Value reply = ResultAt(index);
        if (reply.IsNone)
            return null;
        if (reply.Ref is not TimeDeltaObject duration)
            throw ProgramErrors.Type($"tzinfo.{method}() must return None or timedelta, not '{reply.TypeName}'");
        return Int128.Abs(duration.Total) < TimeDeltaObject.Day
            ? (long)duration.Total
            : throw ProgramErrors.Value(
                "offset must be a timedelta strictly between -timedelta(hours=24) and timedelta(hours=24)."
            );
    }
}
