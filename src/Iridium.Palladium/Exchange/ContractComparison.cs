using System.Reflection;
using Iridium.Palladium.Errors;
using Members = System.Collections.Generic.Dictionary<string, Iridium.Palladium.Exchange.ContractMember>;

namespace Iridium.Palladium.Exchange;

/// <summary>Finds the changes of a host function that can fail a call which was valid for a version.</summary>
/// <remarks>
/// A worker supplies the version's side. So the work is linear in its length, and only today's types can deepen the
/// recursion.
/// </remarks>
internal sealed class ContractComparison
{
    private readonly Dictionary<string, Members?> _oldRecords = [];
    private readonly Dictionary<string, Members?> _newRecords = [];

    /// <summary>The records that have the same place. Their names can differ, because no call has them.</summary>
    private readonly OrderedDictionary<(string Old, string New, bool IsResult), bool> _pairs = [];

    /// <param name="signature">What the version has recorded.</param>
    /// <param name="today">Null if the host lacks the function.</param>
    public ContractComparison(string signature, FunctionContract? today)
    {
        if (today is not null && signature.EndsWith(today.Text, StringComparison.Ordinal))
            return;
        if (today is null || FunctionContract.Parse(signature) is not { } old)
        {
            Changes.Add(today is null ? "the missing function" : "an unreadable signature");
            return;
        }
        _oldRecords = old.Records ?? _oldRecords;
        _newRecords = today.Records ?? _newRecords;
        Compare(old.Parameters, today.Parameters, "parameter ", isResult: false);
        CompareTypes(old.Result, today.Result, "result", isResult: true);
        for (int index = 0; index < _pairs.Count; index++)
        {
            (string was, string now, bool isResult) = _pairs.GetAt(index).Key;
            Compare(_oldRecords[was]!, _newRecords[now]!, $"field {now}.", isResult);
        }
    }

    /// <summary>Each is a noun phrase, such as "the new required parameter author".</summary>
    public List<string> Changes { get; } = [];

    /// <summary>The fields in results that the version knows by a former name.</summary>
    public List<(MemberInfo? Field, string Name)> FormerNames { get; } = [];

    /// <summary>Splits a union or a list of type arguments, but not inside brackets or quotes.</summary>
    private static List<string> Split(string text, char separator)
    {
        List<string> parts = [];
        (int start, int depth, bool isQuoted) = (0, 0, false);
        foreach ((int index, char letter) in text.Index())
        {
            isQuoted ^= letter == '\'';
            if (!isQuoted && letter is '[' or ']')
                depth += letter == '[' ? 1 : -1;
            if (letter != separator || isQuoted || depth > 0)
                continue;
            parts.Add(text[start..index].Trim());
            start = index + 1;
        }
        return [.. parts, text[start..].Trim()];
    }

    private static (string Name, List<string> Arguments) ParseType(string type) =>
        type.Split('[', 2) is [var name, [.. var arguments, ']']] ? (name, Split(arguments, ',')) : (type, []);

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
                continue;
            }
            CompareTypes(was.Type, now.Type, subject, isResult);
            // A version passes any other default itself.
            if (!isResult && was.Default == "..." && now.Default is null)
                Changes.Add($"the missing default of the {subject}");
            if (isResult && newName != name)
                FormerNames.Add((now.Source, name));
        }
        foreach ((string name, ContractMember added) in current)
            if (!isResult && added.Default is null && !reached.Contains(name))
                Changes.Add($"the new required {kind}{name}");
    }

    private void CompareTypes(string? was, string? now, string subject, bool isResult)
    {
        if (was is not null && now is not null && !Fits(was, now, isResult))
            Changes.Add($"the change of the {subject} from {Excerpt.Of(was, 200)} to {Excerpt.Of(now, 200)}");
    }

    /// <summary>
    /// A parameter must take all that it took. A result may also become None: stubs do not say whether every result
    /// can be, so turning on nullable annotations would otherwise break all versions.
    /// </summary>
    private bool Fits(string was, string now, bool isResult)
    {
        List<string> options = Split(now, '|');
        return Split(was, '|')
            .TrueForAll(one => (isResult && one == "None") || options.Exists(other => Matches(one, other, isResult)));
    }

    private bool Matches(string was, string now, bool isResult)
    {
        if (_oldRecords.GetValueOrDefault(was) is not null && _newRecords.GetValueOrDefault(now) is not null)
            return _pairs[(was, now, isResult)] = true;
        (string oldName, List<string> oldItems) = ParseType(was);
        (string newName, List<string> newItems) = ParseType(now);
        return (oldName, newName) switch
        {
            (_, "Any") or ("Literal", "str") => true,
            ("Literal", "Literal") => !oldItems.Except(newItems).Any(),
            _ when oldName == newName => oldItems.Count == newItems.Count
                && oldItems.Zip(newItems).All(pair => Fits(pair.First, pair.Second, isResult)),
            ("Any", _) or ("str", "Literal") or ("float", "int") => isResult,
            ("int", "float") or ("int" or "float", "Decimal") => !isResult,
            _ => false,
        };
    }
}
