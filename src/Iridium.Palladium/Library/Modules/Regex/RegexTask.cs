using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>The result that a search produces.</summary>
internal enum RegexTaskKind
{
    /// <summary>The first one, or None.</summary>
    First,

    /// <summary>An iterator over them: <c>finditer</c>.</summary>
    Each,

    /// <summary>A list of the matched strings: <c>findall</c>.</summary>
    Strings,

    /// <summary>A list of the text between matches: <c>split</c>.</summary>
    Between,

    /// <summary>The string with matches replaced: <c>sub</c>.</summary>
    Replaced,

    /// <summary>The string with matches replaced, and their count: <c>subn</c>.</summary>
    ReplacedAndCounted,
}

/// <summary>
/// A search and the result being built from it. Every few thousand steps it yields to the machine, which calls
/// <see cref="Continue"/>. A pattern with catastrophic backtracking therefore costs fuel, and can be aborted or
/// snapshotted in mid-search.
/// </summary>
internal sealed class RegexTask : NativeIterator
{
    /// <summary>Bounds how long a search holds the thread before it is charged and can pause.</summary>
    private const long StepsPerSlice = 50_000;

    private int _kind;
    private int _matchKind;
    private PatternObject? _pattern;
    private Value _source;
    private RegexSubject? _subject;
    private MatchState? _state;
    private int _from;
    private int _to;
    private ListObject? _list;
    private TextBuffer _text;
    private Value[]? _template;
    private long _limit;
    private int _found;

    /// <summary>Where the last match ended.</summary>
    private int _copied;

    private RegexTask()
        : base(Type) { }

    public RegexTask(
        Heap heap,
        PatternObject pattern,
        Value source,
        RegexTaskKind kind,
        MatchKind matchKind = MatchKind.Anywhere
    )
        : base(Type)
    {
        _pattern = pattern;
        _source = source;
        _subject = RegexSubject.Of(source);
        if (_subject.IsString != pattern.IsString)
        {
            throw ProgramErrors.Type(
                pattern.IsString
                    ? "cannot use a string pattern on a bytes-like object"
                    : "cannot use a bytes pattern on a string-like object"
            );
        }
        _kind = (int)kind;
        _matchKind = (int)matchKind;
        _to = _subject.Length(heap);
        // The registers are allocated on the first step, where an iterator pays for them.
        if (kind != RegexTaskKind.Each)
            heap.Meter.Take(4L * pattern.Program.Registers);
    }

    public static ClassObject Type { get; } =
        new("callable_iterator", "builtins", Classes.Object, () => new RegexTask());

    /// <summary>The native function that resumes a suspended task.</summary>
    public static NativeFunction Continue { get; } = new("_continue", "task, /", Resume);

    public override long Bytes => 200 + _text.Bytes + (_state?.Bytes ?? 0) + 16L * (_template?.Length ?? 0);

    /// <summary>The maximum number of matches to process, or 0 for all.</summary>
    public long Limit
    {
        init => _limit = value;
    }

    /// <summary>The replacement for each match. See <see cref="SubstitutionTemplate"/>.</summary>
    public Value[] Template
    {
        init => _template = value;
    }

    /// <summary>Restricts the search to a range: <c>pattern.search(text, pos, endpos)</c>.</summary>
    public void Restrict(long from, long to)
    {
        _to = (int)Math.Clamp(to, 0, _to);
        _from = (int)Math.Clamp(from, 0, _to);
    }

    public override Value Next(ref NativeCall call) => Run(ref call);

    public Value Run(ref NativeCall call)
    {
        Heap heap = call.Heap;
        RegexProgram program = _pattern!.Program;
        _subject ??= RegexSubject.Of(_source);
        int[]? codes = _subject.Decode(call.Machine);
        MatchState state = _state ?? Begin(heap.Meter, program);
        _state = null;
        long steps = StepsPerSlice;
        while (true)
        {
            MatchOutcome outcome =
                _limit != 0 && _found >= _limit
                    ? MatchOutcome.Failed
                    : _subject.Search(program, state, (MatchKind)_matchKind, codes, _to, heap.Meter, ref steps);
            if (outcome == MatchOutcome.Suspended)
            {
                call.Work(StepsPerSlice - steps);
                _state = state.Trim(heap.Meter);
                return call.Call(Continue, this);
            }
            // A match can take no steps at all, so charge for each after the first few.
            if (_found >= 16)
                steps -= 2 + program.Groups;
            if (outcome == MatchOutcome.Matched)
                steps -= (_template?.Length ?? 0) / 2 * 2;
            Value result = outcome == MatchOutcome.Matched ? Take(heap, program, state) : Finish(heap);
            if (result.IsBound || outcome == MatchOutcome.Failed)
            {
                call.Work(StepsPerSlice - steps);
                if (_kind == (int)RegexTaskKind.Each)
                    _state = state.Trim(heap.Meter);
                else
                    MatchState.Return(state);
                return result;
            }
        }
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _kind);
        fields.Visit(ref _matchKind);
        fields.Visit(ref _pattern);
        fields.Visit(ref _source);
        fields.Visit(ref _from);
        fields.Visit(ref _to);
        fields.Visit(ref _list);
        fields.Visit(ref _template);
        fields.Visit(ref _limit);
        fields.Visit(ref _found);
        fields.Visit(ref _copied);
        if (fields.CountsOnly)
            return;
        _text.VisitText(fields);
        byte[]? state = _state?.ToBytes();
        fields.Visit(ref state);
        if (fields.IsReading)
            _state = state is null ? null : MatchState.FromBytes(state);
    }

    private static Value Resume(ref NativeCall call)
    {
        RegexTask task = call.Object<RegexTask>(0);
        Value result = task.Run(ref call);
        return !result.IsBound && call.Machine.Outcome == NativeOutcome.Nothing
            ? call.Raise(new ExceptionObject(Classes.Of(ErrorKind.StopIteration)))
            : result;
    }

    private MatchState Begin(Meter meter, RegexProgram program)
    {
        // An iterator keeps its registers and its stack. A charge in the constructor would be forgotten by a recount
        // before the first step.
        if (_kind == (int)RegexTaskKind.Each)
            meter.Take(4L * program.Registers + 1200);
        MatchState state = MatchState.Rent();
        state.Begin(program, _from);
        return state;
    }

    /// <summary>Processes a match.</summary>
    /// <returns>The result if it is complete; otherwise an unbound value.</returns>
    private Value Take(Heap heap, RegexProgram program, MatchState state)
    {
        ReadOnlySpan<int> marks = state.Registers.AsSpan(0, program.LastGroupRegister + 1);
        int start = marks[0];
        int end = marks[1];
        _found++;
        Value result = default;
        switch ((RegexTaskKind)_kind)
        {
            case RegexTaskKind.First or RegexTaskKind.Each:
                heap.Meter.Take(MatchObject.FixedBytes);
                result = new MatchObject(_pattern, _source, _subject, heap.Meter.Copy(marks), _from, _to);
                break;
            case RegexTaskKind.Strings:
                List(heap.Meter).Add(heap, MatchedStrings(heap, program, marks));
                break;
            case RegexTaskKind.Between:
                heap.Meter.WorkInBulk(program.Groups);
                ListObject list = List(heap.Meter);
                list.Add(heap, _subject!.Slice(heap, _copied, start));
                for (int group = 1; group <= program.Groups; group++)
                    list.Add(heap, _subject.Group(heap, marks, group, Value.None));
                break;
            default:
                Replace(heap, marks);
                break;
        }
        _copied = end;
        // The next match may begin where this one ended, but a second empty one there would be the same again.
        state.Forbidden = end == start ? end : -1;
        state.Restart(end);
        return result;
    }

    private Value Finish(Heap heap)
    {
        switch ((RegexTaskKind)_kind)
        {
            case RegexTaskKind.First:
                return Value.None;
            case RegexTaskKind.Each:
                return default;
            case RegexTaskKind.Strings:
                return List(heap.Meter);
            case RegexTaskKind.Between:
                List(heap.Meter).Add(heap, _subject!.Slice(heap, _copied, _subject.Length(heap)));
                return List(heap.Meter);
        }
        Value result;
        if (_found == 0)
            result = _subject!.Slice(heap, 0, _subject.Length(heap));
        else
        {
            _subject!.AppendTo(ref _text, _copied, _subject.Length(heap));
            result = _subject.Finish(ref _text);
        }
        return _kind == (int)RegexTaskKind.Replaced ? result : new TupleObject(result, _found);
    }

    private ListObject List(Meter meter) => _list ??= new ListObject(meter);

    private Value MatchedStrings(Heap heap, RegexProgram program, ReadOnlySpan<int> marks)
    {
        if (program.Groups <= 1)
            return _subject!.Group(heap, marks, program.Groups, _subject.Slice(heap, 0, 0));
        heap.Meter.Take(TupleObject.BytesFor(0));
        Value[] strings = heap.Meter.NewArray<Value>(program.Groups);
        for (int group = 1; group <= strings.Length; group++)
            strings[group - 1] = _subject!.Group(heap, marks, group, _subject.Slice(heap, 0, 0));
        return new TupleObject(strings);
    }

    private void Replace(Heap heap, ReadOnlySpan<int> marks)
    {
        if (!_text.IsOpen)
            _text = new TextBuffer(heap);
        int before = _text.Length;
        _subject!.AppendTo(ref _text, _copied, marks[0]);
        foreach (Value part in _template!)
        {
            if (part.Ref is string text)
                _text.Append(text);
            else if (marks[2 * (int)part.Bits] >= 0)
                _subject.AppendTo(ref _text, marks[2 * (int)part.Bits], marks[2 * (int)part.Bits + 1]);
        }
        heap.Meter.Work(1 + (_text.Length - before) / 64);
    }
}
