using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>The <c>re</c> module, except for its flags.</summary>
internal static class RegexModule
{
    private const string SubstituteParameters = "pattern, repl, string, count=0, flags=0";

    public static NativeModule Module { get; } =
        new(
            "_re",
            new MemberTable
            {
                { "match", "pattern, string, flags=0", (ref call) => First(ref call, MatchKind.Prefix) },
                { "fullmatch", "pattern, string, flags=0", (ref call) => First(ref call, MatchKind.Full) },
                { "search", "pattern, string, flags=0", (ref call) => First(ref call, MatchKind.Anywhere) },
                {
                    "findall",
                    "pattern, string, flags=0",
                    (ref call) => Start(ref call, RegexTaskKind.Strings).Run(ref call)
                },
                { "finditer", "pattern, string, flags=0", (ref call) => Start(ref call, RegexTaskKind.Each) },
                { "split", "pattern, string, maxsplit=0, flags=0", (ref call) => Split(ref call, Compile(ref call)) },
                {
                    "sub",
                    SubstituteParameters,
                    (ref call) => Substitute(ref call, Compile(ref call), isCounted: false)
                },
                {
                    "subn",
                    SubstituteParameters,
                    (ref call) => Substitute(ref call, Compile(ref call), isCounted: true)
                },
                { "compile", "pattern, flags=0", (ref call) => Compile(ref call) },
                { "escape", "pattern", Escape },
                { "purge", "", (ref _) => Value.None },
                { "_continue", RegexTask.Continue },
                { "Pattern", PatternObject.Type },
                { "Match", MatchObject.Type },
                { "error", RegexError.Class },
                { "PatternError", RegexError.Class },
            }
        )
        {
            Price = 2,
            Types =
            {
                [PatternObject.Type] = PatternMembers.Table,
                [MatchObject.Type] = MatchMembers.Table,
                [RegexTask.Type] = [],
                [DecodedSubject.Type] = [],
                [RegexError.Class] = RegexError.Table,
            },
        };

    /// <summary>Replaces matches by a template, or lets the prelude call a function for each.</summary>
    public static Value Substitute(ref NativeCall call, PatternObject pattern, bool isCounted)
    {
        (Value replacement, Value source, long count) = (call[1], call[2], call.Integer(3));
        bool isTemplate = PlainData.Unwrap(replacement).Ref is string or BytesObject or ByteArrayObject;
        if (!isTemplate && replacement.Ref is HeapObject and not (ListObject or DictObject or TupleObject))
            return call.Defer("re_substitute", pattern, replacement, source, count, isCounted);
        RegexTaskKind kind = isCounted ? RegexTaskKind.ReplacedAndCounted : RegexTaskKind.Replaced;
        return new RegexTask(call.Heap, pattern, source, kind)
        {
            Limit = count,
            Template = SubstitutionTemplate.Parse(call.Heap, replacement, pattern.Program),
        }.Run(ref call);
    }

    public static Value Split(ref NativeCall call, PatternObject pattern) =>
        new RegexTask(call.Heap, pattern, call[1], RegexTaskKind.Between) { Limit = call.Integer(2) }.Run(ref call);

    /// <summary>Every function takes the pattern first, and the flags last.</summary>
    private static PatternObject Compile(ref NativeCall call) =>
        PatternObject.Of(ref call, 0, call.Integer(call.Count - 1));

    private static Value First(ref NativeCall call, MatchKind kind) =>
        new RegexTask(call.Heap, Compile(ref call), call[1], RegexTaskKind.First, kind).Run(ref call);

    private static RegexTask Start(ref NativeCall call, RegexTaskKind kind) =>
        new(call.Heap, Compile(ref call), call[1], kind);

    private static Value Escape(ref NativeCall call)
    {
        const string Special = "()[]{}?*+-|^$\\.&~# \t\n\r\v\f";
        string text = CodePointText.Read(call.Meter, call[0]);
        call.Meter.Loop(text.Length);
        var result = new Formatting.TextBuffer(call.Heap);
        foreach (char character in text)
        {
            if (Special.Contains(character))
                result.Append('\\');
            result.Append(character);
        }
        return PlainData.Unwrap(call[0]).Ref is string ? result.Finish() : result.FinishAsBytes();
    }
}
