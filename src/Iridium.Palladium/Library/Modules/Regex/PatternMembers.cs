using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Members of <c>re.Pattern</c>.</summary>
internal static class PatternMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "match", "self, string, pos=0, endpos=", Prefix },
            { "fullmatch", "self, string, pos=0, endpos=", FullMatch },
            { "search", "self, string, pos=0, endpos=", Search },
            { "findall", "self, string, pos=0, endpos=", FindAll },
            { "finditer", "self, string, pos=0, endpos=", FindEach },
            { "split", "self, string, maxsplit=0", Split },
            { "sub", "self, repl, string, count=0", Substitute },
            { "subn", "self, repl, string, count=0", SubstituteAndCount },
            { "pattern", (ref call) => Self(ref call).Source },
            { "flags", (ref call) => (long)Self(ref call).Program.Flags },
            { "groups", (ref call) => Self(ref call).Program.Groups },
            { "groupindex", GroupIndex },
            { "__repr__", "self, /", (ref call) => call.NewString(Self(ref call).Describe(call.Meter)) },
            { "__copy__", "self, /", (ref call) => call[0] },
            { "__deepcopy__", "self, memo, /", (ref call) => call[0] },
        };

    private static PatternObject Self(ref NativeCall call) => call.Object<PatternObject>(0);

    private static Value Prefix(ref NativeCall call) =>
        Start(ref call, RegexTaskKind.First, MatchKind.Prefix).Run(ref call);

    private static Value FullMatch(ref NativeCall call) =>
        Start(ref call, RegexTaskKind.First, MatchKind.Full).Run(ref call);

    private static Value Search(ref NativeCall call) =>
        Start(ref call, RegexTaskKind.First, MatchKind.Anywhere).Run(ref call);

    private static Value FindAll(ref NativeCall call) =>
        Start(ref call, RegexTaskKind.Strings, MatchKind.Anywhere).Run(ref call);

    private static Value FindEach(ref NativeCall call) => Start(ref call, RegexTaskKind.Each, MatchKind.Anywhere);

    private static RegexTask Start(ref NativeCall call, RegexTaskKind kind, MatchKind matchKind)
    {
        var task = new RegexTask(call.Heap, Self(ref call), call[1], kind, matchKind);
        long end = call.Integer(3, int.MaxValue);
        long start = call.Integer(2);
        if (start != 0 || call.Has(3))
            task.Restrict(start, end);
        return task;
    }

    private static Value Split(ref NativeCall call) =>
        new RegexTask(call.Heap, Self(ref call), call[1], RegexTaskKind.Between) { Limit = call.Integer(2) }.Run(
            ref call
        );

    private static Value Substitute(ref NativeCall call) =>
        RegexModule.Substitute(ref call, Self(ref call), call[1], call[2], call.Integer(3), isCounted: false);

    private static Value SubstituteAndCount(ref NativeCall call) =>
        RegexModule.Substitute(ref call, Self(ref call), call[1], call[2], call.Integer(3), isCounted: true);

    private static Value GroupIndex(ref NativeCall call)
    {
        call.Meter.Loop(Self(ref call).Length);
        var names = new DictObject(call.Heap);
        foreach ((string name, int number) in Self(ref call).Program.Names)
            names.Set(call.Heap, name, number);
        return names;
    }
}
