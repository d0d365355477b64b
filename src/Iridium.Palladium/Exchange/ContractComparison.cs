using System.Reflection;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Linkage;
using Members = System.Collections.Generic.Dictionary<string, Iridium.Palladium.Exchange.ContractMember>;

namespace Iridium.Palladium.Exchange;

/// <summary>Finds the changes of a host function or a declared event that a version cannot rely on.</summary>
/// <remarks>
/// A worker supplies the version's side. So the work is linear in its length, and only today's types can deepen the
/// recursion.
/// </remarks>
internal sealed class ContractComparison
{
    private readonly Dictionary<string, Members?> _oldRecords = [];
    private readonly Dictionary<string, Members?> _newRecords = [];
    private readonly FunctionContract? _today;
    private readonly bool _isEvent;

    /// <summary>The records that have the same place. Their names can differ, because no call has them.</summary>
    private readonly OrderedDictionary<(string Old, string New, bool IsResult), bool> _pairs = [];

    /// <param name="signature">What the version has recorded.</param>
    /// <param name="today">Null if the host lacks the function.</param>
    public ContractComparison(string signature, FunctionContract? today)
    {
        _today = today;
        _isEvent = signature.StartsWith(HostSignatures.EventStart, StringComparison.Ordinal);
        if (today is not null && signature.EndsWith(today.Text, StringComparison.Ordinal))
            return;
        if (today is null || FunctionContract.Parse(signature) is not { } old)
        {
            Changes.Add(
                today is null ? $"the missing {(_isEvent ? "declaration" : "function")}" : "an unreadable signature"
            );
            return;
        }
        _oldRecords = old.Records ?? _oldRecords;
        _newRecords = today.Records ?? _newRecords;
        Compare(old.Parameters, today.Parameters, "parameter ", isResult: false);
        CompareTypes(old.Result, today.Result, _isEvent ? "data" : "result", isResult: true, _isEvent ? "data" : null);
        for (int index = 0; index < _pairs.Count; index++)
        {
            (string was, string now, bool isResult) = _pairs.GetAt(index).Key;
            Compare(_oldRecords[was]!, _newRecords[now]!, $"field {now}.", isResult);
        }
    }

    /// <summary>Each is a noun phrase, such as "the new required parameter author".</summary>
    public List<string> Changes { get; } = [];

    /// <summary>The fields and the members of enums in results that the version knows by a former name.</summary>
    public List<(MemberInfo? Field, string Name)> FormerNames { get; } = [];

    /// <summary>The changes after which the same source, compiled again, would mean something else.</summary>
    public List<Hazard> Hazards { get; } = [];

    /// <param name="kind">Precedes a member's name in a message.</param>
    private void Compare(Members old, Members current, string kind, bool isResult)
    {
        HashSet<string> reached = [];
        foreach ((string name, ContractMember was) in old)
        {
            string subject = kind + Excerpt.Of(name);
            (string? newName, ContractMember now) = current.FirstOrDefault(one =>
                one.Key == name || one.Value.FormerNames?.Contains(name) == true
            );
            if (newName is null || !reached.Add(newName))
            {
                Changes.Add($"the missing {subject}");
                if (isResult)
                    Hazards.Add(new Hazard(HazardKind.Field, name, Changes[^1]));
                continue;
            }
            CompareTypes(was.Type, now.Type, subject, isResult, isResult ? name : null);
            // A version passes any other default itself.
            if (!isResult && was.Default == "..." && now.Default is null)
                Changes.Add($"the missing default of the {subject}");
            if (isResult && newName != name)
                NoteRename(HazardKind.Key, now.Source, name, newName);
        }
        foreach ((string name, ContractMember added) in current)
            if (!isResult && added.Default is null && !reached.Contains(name))
                Changes.Add($"the new required {kind}{name}");
    }

    /// <param name="field">The name by which a script reads it; null if only a call does.</param>
    private void CompareTypes(string? was, string? now, string subject, bool isResult, string? field)
    {
        int hazards = Hazards.Count;
        if (was is null || now is null || Fits(was, now, isResult))
            return;
        Changes.Add($"the change of the {subject} from {Excerpt.Of(was, 200)} to {Excerpt.Of(now, 200)}");
        // An enum's missing member concerns only the code that names it.
        if (Hazards.Count == hazards)
            Hazards.Add(new Hazard(field is null ? HazardKind.Call : HazardKind.Field, field ?? "", Changes[^1]));
    }

    private bool HasMembers(string was, string now, bool isResult)
    {
        Members renamed = _today!.Enums?.GetValueOrDefault(now) ?? [];
        bool hasAll = true;
        foreach (string name in ContractTypes.MembersOf(was).Except(ContractTypes.MembersOf(now)))
        {
            (string? newName, ContractMember member) = renamed.FirstOrDefault(one =>
                one.Value.FormerNames?.Contains(name) == true
            );
            hasAll &= newName is not null;
            if (newName is null)
                Hazards.Add(new Hazard(HazardKind.Member, name, $"the missing member '{Excerpt.Of(name)}'"));
            else if (isResult)
                NoteRename(HazardKind.Member, member.Source, name, newName);
        }
        return hasAll;
    }

    private void NoteRename(HazardKind kind, MemberInfo? source, string name, string newName)
    {
        FormerNames.Add((source, name));
        Hazards.Add(new Hazard(kind, name, $"the change of the name '{name}' to '{newName}'"));
    }

    /// <summary>
    /// A parameter must take all that it took. A result may also become None: stubs do not say whether every result
    /// can be, so turning on nullable annotations would otherwise break all versions. An event's struct may not.
    /// </summary>
    private bool Fits(string was, string now, bool isResult)
    {
        List<string> options = ContractTypes.Split(now, '|');
        if (_isEvent && ContractTypes.ExcludesNone(was) && options.Contains("None"))
            return false;
        return ContractTypes
            .Split(was, '|')
            .TrueForAll(one => (isResult && one == "None") || options.Exists(other => Matches(one, other, isResult)));
    }

    private bool Matches(string was, string now, bool isResult)
    {
        if (_oldRecords.GetValueOrDefault(was) is not null && _newRecords.GetValueOrDefault(now) is not null)
            return _pairs[(was, now, isResult)] = true;
        (string oldName, List<string> oldItems) = ContractTypes.Parse(was);
        (string newName, List<string> newItems) = ContractTypes.Parse(now);
        return (oldName, newName) switch
        {
            (_, "Any") or ("Literal", "str") => true,
            ("Literal", "Literal") => HasMembers(was, now, isResult),
            _ when oldName == newName => oldItems.Count == newItems.Count
                && oldItems.Zip(newItems).All(pair => Fits(pair.First, pair.Second, isResult)),
            ("Any", _) or ("str", "Literal") or ("float", "int") => isResult,
            ("int", "float") or ("int" or "float", "Decimal") => !isResult,
            _ => false,
        };
    }
}

/// <summary>A change, and the code that it concerns.</summary>
/// <param name="Name">That of the field or member, as the version knows it.</param>
/// <param name="Change">A noun phrase.</param>
internal sealed record Hazard(HazardKind Kind, string Name, string Change);

internal enum HazardKind
{
    /// <summary>Each call of the function.</summary>
    Call,

    /// <summary>Reading a field as an attribute or by its key.</summary>
    Field,

    /// <summary>Reading a field by its key, for which a former name does not work.</summary>
    Key,

    /// <summary>A string that names a member of an enum.</summary>
    Member,
}
