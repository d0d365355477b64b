using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Linkage;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Finds the code that two versions share, and that means something else in the second, because the host has changed
/// between them. If it has swapped two parameters, <c>move(a, b)</c> would be reversed by a deploy that adds a comment.
/// </summary>
internal sealed class MeaningReview(ProgramCode old, ProgramCode fresh)
{
    private const string Override =
        "If the line is right as it is, deploy with --allow-failures (AllowFailures in the API)";

    private HostUses[] Before => field ??= HostUses.Of(old);

    private HostUses[] After => field ??= HostUses.Of(fresh);

    private HashSet<string> OldLines => field ??= [.. Before.SelectMany(module => module.Lines.Values)];

    /// <param name="includesDoubts">Whether to include the code that may still be right.</param>
    /// <returns>A line for each place, with the change and what to do.</returns>
    public IEnumerable<string> FindChanges(bool includesDoubts) =>
        (
            from was in HostSignatures.Of(old)
            let name = HostRenames.Of(fresh).FunctionOf(was.Key)
            let now = HostSignatures.Of(fresh).GetValueOrDefault(name, was.Value)
            where now != was.Value
            let change = new Change(was.Key, name, was.Value, now)
            from finding in FindInCalls(change).Concat(includesDoubts ? FindDoubts(change) : [])
            select finding
        ).Distinct();

    private static string At(HostUses module, int line, string text) => $"{module.Source.Name}:{line}  {text}";

    private static string At(HostUses.Call call, string text) =>
        At(call.Module, call.Module.Source.LineOf(call.Whole.Span.Start), text);

    private static (HostUses, Span) PlaceOf(HostUses.Call call) => (call.Module, call.Whole.Span);

    private static string TextOf(HostUses.Call call, IEnumerable<Argument> arguments) =>
        string.Join(',', arguments.Select(one => one.Name + call.Module.Normalize(one.Value.Span)));

    private static bool Concerns(Hazard hazard, string line)
    {
        bool readsKey =
            (Has($"[ '{hazard.Name}' ]") && !Has($"[ '{hazard.Name}' ] =")) || Has($"get ( '{hazard.Name}'");
        return hazard.Kind switch
        {
            HazardKind.Field => readsKey || Has($". {hazard.Name}"),
            HazardKind.Key => readsKey,
            HazardKind.Member => Has($"'{hazard.Name}'"),
            _ => false,
        };

        bool Has(string tokens) => line.Contains($" {tokens} ", StringComparison.Ordinal);
    }

    /// <summary>Returns the calls of which a part is the same as in a call of the old version.</summary>
    private IEnumerable<HostUses.Call> FindUnchanged(Change change, Func<HostUses.Call, IEnumerable<Argument>> part)
    {
        HashSet<string> known =
        [
            .. Before.SelectMany(module => module.CallsOf(change.OldName)).Select(call => TextOf(call, part(call))),
        ];
        return After
            .SelectMany(module => module.CallsOf(change.Name))
            .Where(call => known.Contains(TextOf(call, part(call))));
    }

    private IEnumerable<string> FindInCalls(Change change) =>
        FindUnchanged(change, change.MovedIn)
            .Where(call => change.MovedIn(call).Any())
            .UnionBy(
                FindUnchanged(change, call => call.Arguments).Where(call => change.DefaultsOf(call).Any()),
                PlaceOf
            )
            .Select(call => At(call, $"{change}. {change.Advise(call)}"));

    /// <summary>Returns edited calls that have left an argument in its old position, as <c>move(c, b)</c>.</summary>
    private IEnumerable<HostUses.Call> FindPartlyEdited(Change change)
    {
        HashSet<(int, string)> known = [.. Before.SelectMany(one => one.CallsOf(change.OldName)).SelectMany(Moved)];
        return After
            .SelectMany(module => module.CallsOf(change.Name))
            .Where(call => Moved(call).Any(known.Contains))
            .ExceptBy(FindUnchanged(change, change.MovedIn).Select(PlaceOf), PlaceOf);

        IEnumerable<(int, string)> Moved(HostUses.Call call) =>
            change.MovedIn(call).Select(one => TextOf(call, [one])).Index();
    }

    private IEnumerable<string> FindDoubts(Change change)
    {
        foreach (HostUses.Call call in FindPartlyEdited(change))
            yield return At(call, $"{change}. Pass its arguments by keyword. {Override}");
        foreach (HostUses module in change.HasMoved ? After : [])
        foreach (int line in module.FindEscapes(change.Name).Where(line => OldLines.Contains(module.Lines[line])))
            yield return At(module, line, $"{change}. Use a lambda here that passes keywords. {Override}");
        foreach (Hazard hazard in change.Hazards)
        {
            string text = $"Adapt this line to {hazard.Change} in {change.Name}. {Override}";
            foreach (
                HostUses.Call call in hazard.Kind == HazardKind.Call
                    ? FindUnchanged(change, call => call.Arguments)
                    : []
            )
                yield return At(call, text);
            foreach (HostUses module in After)
            foreach ((int number, string line) in module.Lines)
                if (Concerns(hazard, line) && OldLines.Contains(line))
                    yield return At(module, number, text);
        }
    }

    /// <summary>A function, method or event whose signature differs between the versions.</summary>
    private sealed class Change(string oldName, string name, string was, string now)
    {
        private readonly DeclaredParameter[] _before = DeclaredParameter.Parse(was);
        private readonly DeclaredParameter[] _after = DeclaredParameter.Parse(now);
        private readonly FunctionContract? _contract = FunctionContract.Parse(now);

        public string OldName => oldName;

        public string Name => name;

        public List<Hazard> Hazards { get; } = new ContractComparison(was, FunctionContract.Parse(now)).Hazards;

        public bool HasMoved => Enumerable.Range(0, _before.Length).Any(IsMoved);

        /// <summary>Returns the positional arguments that would reach another parameter.</summary>
        public IEnumerable<Argument> MovedIn(HostUses.Call call) =>
            call.Arguments.Where(one => !one.IsNamed).Where((one, index) => one.IsUnpacked ? HasMoved : IsMoved(index));

        /// <summary>Returns the keywords for the defaults on which a call relies, and which have changed.</summary>
        public IEnumerable<string> DefaultsOf(HostUses.Call call) =>
            from omitted in _before.Skip(call.Arguments.Count(one => !one.IsNamed))
            let current = _after.ElementAtOrDefault(PlaceOf(omitted))
            where omitted.Literal.IsBound && current.Name is not null && current.Default != omitted.Default
            where !call.Arguments.Any(one => one.IsUnpacked || one.Name == current.Name)
            select $"{current.Name}={omitted.Default}";

        public string Advise(HostUses.Call call)
        {
            List<string> arguments =
                call.Arguments.Length < call.Whole.Arguments.Length ? [call.Module.TextOf(call.Function.Span)] : [];
            foreach ((int index, Argument given) in call.Arguments.Index())
            {
                string text = call.Module.TextOf(given.Span);
                if (given.IsNamed)
                    arguments.Add(text);
                else if (given.IsUnpacked || index >= _before.Length || _before[index].IsRest)
                    return "Pass its arguments by keyword, or in the new order";
                else if (PlaceOf(_before[index]) is >= 0 and var place)
                    arguments.Add($"{_after[place].Name}={text}");
                else
                    return $"It no longer has the parameter {_before[index].Name}. Pass its arguments by keyword";
            }
            string written = string.Join(", ", arguments.Concat(DefaultsOf(call))).ReplaceLineEndings(" ");
            return $"To keep the meaning, write {call.Module.TextOf(call.Whole.Function.Span)}({written})";
        }

        public override string ToString() =>
            $"{name.Replace(':', '.')}({Format(_before)}) now takes ({Format(_after)})";

        private static string Format(DeclaredParameter[] parameters) =>
            Excerpt.Of(
                string.Join(", ", parameters.Select(one => one.Default is "" ? one.Name : $"{one.Name}={one.Default}"))
            );

        private bool IsMoved(int position) => position < _before.Length && PlaceOf(_before[position]) != position;

        /// <returns>The index among the new parameters; -1 if it is gone.</returns>
        private int PlaceOf(DeclaredParameter old)
        {
            string star = old.IsRest ? "*" : "";
            return Array.FindIndex(_after, one =>
                one.Name == old.Name
                || _contract?.Parameters.GetValueOrDefault(star + one.Name).FormerNames?.Contains(star + old.Name)
                    == true
            );
        }
    }
}
