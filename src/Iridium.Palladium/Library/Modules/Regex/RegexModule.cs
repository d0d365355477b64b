using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>The <c>re</c> module, except for its flags.</summary>
internal static class RegexModule
{
    public static NativeModule Module { get; } =
        new(
            "_re",
            new MemberTable
            {
                { "match", "pattern, string, flags=0", Prefix },
                { "fullmatch", "pattern, string, flags=0", FullMatch },
                { "search", "pattern, string, flags=0", Search },
                { "findall", "pattern, string, flags=0", FindAll },
                { "finditer", "pattern, string, flags=0", FindEach },
                { "split", "pattern, string, maxsplit=0, flags=0", Split },
                { "sub", "pattern, repl, string, count=0, flags=0", Substitute },
                { "subn", "pattern, repl, string, count=0, flags=0", SubstituteAndCount },
                { "compile", "pattern, flags=0", Compile },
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
    public static Value Substitute(
        ref NativeCall call,
        PatternObject pattern,
        Value replacement,
        Value source,
        long count,
        bool isCounted
    )
    {
        if (PlainData.Unwrap(replacement).Ref is not (string or BytesObject or ByteArrayObject))
        {
            return replacement.Ref is HeapObject and not (ListObject or DictObject or TupleObject)
                ? call.Defer("re_substitute", pattern, replacement, source, count, isCounted)
                : throw ProgramErrors.Type($"decoding to str: need a bytes-like object, {replacement.TypeName} found");
        }
        RegexTaskKind kind = isCounted ? RegexTaskKind.ReplacedAndCounted : RegexTaskKind.Replaced;
        return new RegexTask(call.Heap, pattern, source, kind)
        {
            Limit = count,
            Template = SubstitutionTemplate.Parse(call.Heap, replacement, pattern.Program),
        }.Run(ref call);
    }

    private static Value Prefix(ref NativeCall call) => First(ref call, MatchKind.Prefix);

    private static Value FullMatch(ref NativeCall call) => First(ref call, MatchKind.Full);

    private static Value Search(ref NativeCall call) => First(ref call, MatchKind.Anywhere);

    private static Value First(ref NativeCall call, MatchKind kind)
    {
        PatternObject pattern = PatternObject.Of(ref call, 0, call.Integer(2));
        return new RegexTask(call.Heap, pattern, call[1], RegexTaskKind.First, kind).Run(ref call);
    }

    private static Value FindAll(ref NativeCall call)
    {
        PatternObject pattern = PatternObject.Of(ref call, 0, call.Integer(2));
        return new RegexTask(call.Heap, pattern, call[1], RegexTaskKind.Strings).Run(ref call);
    }

    private static Value FindEach(ref NativeCall call) =>
        new RegexTask(call.Heap, PatternObject.Of(ref call, 0, call.Integer(2)), call[1], RegexTaskKind.Each);

    private static Value Split(ref NativeCall call)
    {
        PatternObject pattern = PatternObject.Of(ref call, 0, call.Integer(3));
        return new RegexTask(call.Heap, pattern, call[1], RegexTaskKind.Between) { Limit = call.Integer(2) }.Run(
            ref call
        );
    }

    private static Value Substitute(ref NativeCall call)
    {
        PatternObject pattern = PatternObject.Of(ref call, 0, call.Integer(4));
        return Substitute(ref call, pattern, call[1], call[2], call.Integer(3), isCounted: false);
    }

    private static Value SubstituteAndCount(ref NativeCall call)
    {
        PatternObject pattern = PatternObject.Of(ref call, 0, call.Integer(4));
        return Substitute(ref call, pattern, call[1], call[2], call.Integer(3), isCounted: true);
    }

    private static Value Compile(ref NativeCall call) => PatternObject.Of(ref call, 0, call.Integer(1));

    private static Value Escape(ref NativeCall call)
    {
        const string Special = "()[]{}?*+-|^$\\.&~# \t\n\r\v\f";
        Value source = PlainData.Unwrap(call[0]);
        string text = source.Ref switch
        {
            string given => given,
            BytesObject or ByteArrayObject => call.Meter.ScratchLatin1(PlainData.Bytes(source)),
            _ => throw ProgramErrors.Type($"decoding to str: need a bytes-like object, {call[0].TypeName} found"),
        };
        call.Meter.Loop(text.Length);
        var result = new Formatting.TextBuffer(call.Heap);
        foreach (char character in text)
        {
            if (Special.Contains(character))
                result.Append('\\');
            result.Append(character);
        }
        return source.Ref is string ? result.Finish() : result.FinishAsBytes();
    }
}
