using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>Members of <c>re.Match</c>.</summary>
internal static class MatchMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "group", "self, /, *groups", Group },
            { "__getitem__", "self, group, /", (ref call) => One(ref call, call[1]) },
            { "groups", "self, default=None", Groups },
            { "groupdict", "self, default=None", GroupDict },
            { "start", "self, group=0, /", Start },
            { "end", "self, group=0, /", End },
            { "span", "self, group=0, /", Span },
            { "expand", "self, template", Expand },
            { "pos", (ref call) => Self(ref call).From },
            { "endpos", (ref call) => Self(ref call).To },
            { "string", (ref call) => Self(ref call).Source },
            { "re", (ref call) => Self(ref call).Pattern },
            { "regs", Registers },
            { "lastindex", (ref call) => Self(ref call).LastGroup is > 0 and var last ? last : Value.None },
            { "lastgroup", LastGroup },
            { "__repr__", "self, /", (ref call) => call.NewString(Self(ref call).Describe(call.Heap)) },
            { "__copy__", "self, /", (ref call) => call[0] },
            { "__deepcopy__", "self, memo, /", (ref call) => call[0] },
        };

    private static MatchObject Self(ref NativeCall call) => call.Object<MatchObject>(0);

    private static MatchObject ChargeForAllGroups(ref NativeCall call)
    {
        call.Meter.WorkInBulk(Self(ref call).Groups + Self(ref call).Pattern.Length / 32);
        return Self(ref call);
    }

    private static Value One(ref NativeCall call, Value group) =>
        Find(ref call, group) is >= 0 and var number ? Self(ref call).Group(call.Heap, number, Value.None) : default;

    private static Value Group(ref NativeCall call)
    {
        TupleObject wanted = call.Object<TupleObject>(1);
        if (wanted.Count == 0)
            return One(ref call, 0);
        if (wanted.Count == 1)
            return One(ref call, wanted[0]);
        Value[] strings = call.Meter.NewArray<Value>(wanted.Count);
        for (int index = 0; index < strings.Length; index++)
        {
            strings[index] = One(ref call, wanted[index]);
            if (!strings[index].IsBound)
                return default;
        }
        return new TupleObject(strings);
    }

    private static Value Groups(ref NativeCall call)
    {
        MatchObject match = ChargeForAllGroups(ref call);
        Value[] strings = call.Meter.NewArray<Value>(match.Groups);
        for (int index = 0; index < strings.Length; index++)
            strings[index] = match.Group(call.Heap, index + 1, call[1]);
        return new TupleObject(strings);
    }

    private static Value GroupDict(ref NativeCall call)
    {
        MatchObject match = ChargeForAllGroups(ref call);
        var result = new DictObject(call.Heap);
        result.Reserve(call.Meter, match.Pattern.Program.Names.Count);
        foreach ((string name, int number) in match.Pattern.Program.Names)
            result.Set(call.Heap, name, match.Group(call.Heap, number, call[1]));
        return result;
    }

    private static Value Start(ref NativeCall call) =>
        Find(ref call, call[1]) is >= 0 and var group ? Self(ref call).Start(group) : default(Value);

    private static Value End(ref NativeCall call) =>
        Find(ref call, call[1]) is >= 0 and var group ? Self(ref call).End(group) : default(Value);

    private static Value Span(ref NativeCall call) =>
        Find(ref call, call[1]) is >= 0 and var group ? Span(Self(ref call), group) : default;

    private static int Find(ref NativeCall call, Value wanted)
    {
        int group = Self(ref call).FindGroup(call.Meter, wanted);
        if (group < 0)
            call.Raise(ErrorKind.IndexError, "no such group");
        return group;
    }

    private static Value Span(MatchObject match, int group) => new TupleObject(match.Start(group), match.End(group));

    private static Value Registers(ref NativeCall call)
    {
        MatchObject match = ChargeForAllGroups(ref call);
        call.Meter.Take((match.Groups + 1) * TupleObject.BytesFor(3));
        return new TupleObject([.. Enumerable.Range(0, match.Groups + 1).Select(group => Span(match, group))]);
    }

    private static Value LastGroup(ref NativeCall call)
    {
        MatchObject match = ChargeForAllGroups(ref call);
        foreach ((string name, int number) in match.Pattern.Program.Names)
            if (number == match.LastGroup)
                return name;
        return Value.None;
    }

    private static Value Expand(ref NativeCall call)
    {
        MatchObject match = Self(ref call);
        var result = new Formatting.TextBuffer(call.Heap);
        foreach (Value part in SubstitutionTemplate.Parse(call.Heap, call[1], match.Pattern.Program))
        {
            int group = part.Ref is string ? 0 : (int)part.Bits;
            call.Work(1);
            if (part.Ref is string text)
                result.Append(text);
            else if (match.Start(group) >= 0)
                match.Subject.AppendTo(ref result, match.Start(group), match.End(group));
        }
        return match.Subject.Finish(ref result);
    }
}
