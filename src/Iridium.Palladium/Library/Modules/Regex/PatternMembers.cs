using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Members of <c>re.Pattern</c>.</summary>
internal static class PatternMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "match", "self, string, pos=0, endpos=", (ref call) => First(ref call, MatchKind.Prefix) },
            { "fullmatch", "self, string, pos=0, endpos=", (ref call) => First(ref call, MatchKind.Full) },
            { "search", "self, string, pos=0, endpos=", (ref call) => First(ref call, MatchKind.Anywhere) },
            {
                "findall",
                "self, string, pos=0, endpos=",
                (ref call) => Start(ref call, RegexTaskKind.Strings).Run(ref call)
            },
            { "finditer", "self, string, pos=0, endpos=", (ref call) => Start(ref call, RegexTaskKind.Each) },
            { "split", "self, string, maxsplit=0", (ref call) => RegexModule.Split(ref call, Self(ref call)) },
            { "sub", "self, repl, string, count=0", (ref call) => Substitute(ref call, isCounted: false) },
            { "subn", "self, repl, string, count=0", (ref call) => Substitute(ref call, isCounted: true) },
            { "pattern", (ref call) => Self(ref call).Source },
            { "flags", (ref call) => (long)Self(ref call).Program.Flags },
            { "groups", (ref call) => Self(ref call).Program.Groups },
            { "groupindex", GroupIndex },
            { "__repr__", "self, /", (ref call) => call.NewString(Self(ref call).Describe(call.Meter)) },
            { "__copy__", "self, /", (ref call) => call[0] },
            { "__deepcopy__", "self, memo, /", (ref call) => call[0] },
        };

    private static PatternObject Self(ref NativeCall call) => call.Object<PatternObject>(0);

    private static Value First(ref NativeCall call, MatchKind kind) =>
        Start(ref call, RegexTaskKind.First, kind).Run(ref call);

    private static RegexTask Start(ref NativeCall call, RegexTaskKind kind, MatchKind matchKind = MatchKind.Anywhere)
    {
        var task = new RegexTask(call.Heap, Self(ref call), call[1], kind, matchKind);
        long end = call.Integer(3, int.MaxValue);
        long start = call.Integer(2);
        if (start != 0 || call.Has(3))
            task.Restrict(start, end);
        return task;
    }

    private static Value Substitute(ref NativeCall call, bool isCounted) =>
        RegexModule.Substitute(ref call, Self(ref call), isCounted);

    private static Value GroupIndex(ref NativeCall call)
    {
        call.Meter.Loop(Self(ref call).Length);
        var names = new DictObject(call.Heap);
        foreach ((string name, int number) in Self(ref call).Program.Names)
            names.Set(call.Heap, name, number);
        return names;
    }
}
