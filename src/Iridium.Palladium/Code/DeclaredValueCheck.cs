using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Reports fields and enum members that the host has not declared, and Decimals that meet floats.</summary>
internal sealed class DeclaredValueCheck(ModuleIndex index, DeclaredValues values, HostDeclarations host)
{
    private const int MaxListed = 12;

    /// <summary>A record is a dict whose keys are also attributes.</summary>
    private static readonly HashSet<string> DictMethods =
    [
        .. "get keys values items copy pop popitem setdefault update clear fromkeys".Split(' '),
    ];

    /// <summary>The fields that the module adds to a record, or tests for. They need no declaration.</summary>
    private readonly HashSet<string> _optional = [];

    /// <summary>
    /// The fields whose use may be guarded, as by <c>if data.get("x")</c>, or that are added to a value that could be a
    /// record. Reading one is no error.
    /// </summary>
    private readonly HashSet<string> _doubtful = [];

    /// <summary>Whether the module adds fields to a record without naming them, as with <c>update</c>.</summary>
    private bool _extendsRecords;

    public void Run()
    {
        foreach (Place place in index.Places)
            NoteOptional(place);
        foreach (Place place in index.Places.TakeWhile(_ => !index.IsFull))
        {
            switch (place.Syntax)
            {
                case Expression.Binary binary:
                    CheckArithmetic(binary.Left, binary.Operator, binary.Right);
                    break;
                case Statement.Augmentation update:
                    CheckArithmetic(update.Target, update.Operator, update.Value);
                    break;
                case Expression.Comparison(var left, [("==" or "!=", var right)], _):
                    CheckChoices(left, [right]);
                    CheckChoices(right, [left]);
                    break;
                case Expression.Comparison(var left, [("in" or "not in", var right)], _):
                    CheckChoices(left, (right as Expression.Sequence)?.Items ?? (right as Expression.Set)?.Items ?? []);
                    break;
                case Statement.Match match:
                    foreach (Pattern.Value one in match.Cases.Select(one => one.Pattern).OfType<Pattern.Value>())
                        CheckChoices(match.Subject, [one.Expression]);
                    break;
                case Expression access when DeclaredValues.AsField(access) is var (owner, name):
                    CheckField(access, owner, name);
                    break;
            }
        }
    }

    private void NoteOptional(Place place)
    {
        switch (place.Syntax)
        {
            case Expression.Comparison(Expression.Constant { Value: string key }, [("in" or "not in", var owner)], _):
                NoteOptional(owner, key);
                break;
            case Expression.Call({ LastName: "hasattr" or "getattr" or "setattr" }, [var owner, var name, ..], _)
                when name.Value is Expression.Constant { Value: string key }:
                NoteOptional(owner.Value, key);
                break;
            case Expression.Call get when DeclaredValues.AsField(get) is var (owner, key) && MayBeRecord(owner):
                _doubtful.Add(key);
                break;
            case Expression target
                when place is { IsTarget: true, Parent.Syntax: not Statement.Augmentation }
                    && DeclaredValues.AsField(target) is var (owner, key):
                NoteOptional(owner, key);
                break;
            case Expression.Subscript { Index: not Expression.Constant } item when place.IsTarget:
                _extendsRecords |= values.Of(item.Value)?.Fields is not null;
                break;
            case Expression.Attribute(var owner, "update" or "setdefault", _):
                _extendsRecords |= values.Of(owner)?.Fields is not null;
                break;
        }
    }

    private void NoteOptional(Expression owner, string name)
    {
        if (values.Of(owner)?.Fields is not null)
            _optional.Add(name);
        else if (MayBeRecord(owner))
            _doubtful.Add(name);
    }

    /// <summary>In <c>payload["emial"] = data.emial</c>, the script's own dict says nothing about the event.</summary>
    private bool MayBeRecord(Expression value) =>
        value is not Expression.Name name
        || name.Id != "self" && index.VariableOf(name).OnlyValue is not Expression.Dict;

    private void CheckField(Expression access, Expression owner, string name)
    {
        if (values.Of(owner) is not { Fields: { } fields } record || fields.ContainsKey(name))
            return;
        bool isOfDict = access is Expression.Attribute && (DictMethods.Contains(name) || name is ['_', '_', ..]);
        string? renamed = host.RenamedFrom(name).FirstOrDefault(fields.ContainsKey);
        // A former name works as an attribute, but not as a key.
        if (isOfDict || _optional.Contains(name) || (renamed is not null && access is Expression.Attribute))
            return;
        string? correction = renamed is null ? FindCorrection(owner, name, fields) : $"it is now named '{renamed}'";
        bool mayExist = record.IsOpen || _extendsRecords;
        if (mayExist && correction is null)
            return;
        Span span = access switch
        {
            Expression.Subscript item => item.Index.Span,
            Expression.Call get => get.Arguments[0].Span,
            _ => new Span(Math.Max(access.Span.Start, access.Span.End - name.Length), access.Span.End),
        };
        string message = $"{record.Name} has no field '{Excerpt.Of(name, 60)}'";
        string hint = correction ?? (fields.Count == 0 ? "it has no fields" : $"its fields are {List(fields.Keys)}");
        SourceErrorKind kind =
            access is Expression.Attribute ? SourceErrorKind.AttributeError : SourceErrorKind.LookupError;
        if (index.Module.Names.Guards.Expects(kind, span))
            return;
        // A rename only warns, so that the deploy goes on to list all lines that a release has affected.
        bool isCertain =
            !mayExist
            && renamed is null
            && record.IsOfEvent
            && !_doubtful.Contains(name)
            && !index.Module.Names.Guards.Handles(kind, span);
        if (access is Expression.Call)
            index.Warn(span, $"{message}, so get() never finds it", hint);
        else if (isCertain)
            index.Module.Errors.Add(kind, span, message, hint);
        else
            index.Warn(span, message, hint);
    }

    private string? FindCorrection(Expression owner, string name, Dictionary<string, DeclaredType?> fields)
    {
        index.Source.Spend(fields.Count / 16);
        string? inner = fields.FirstOrDefault(one => one.Value?.Fields?.ContainsKey(name) == true).Key;
        if (inner is not null && index.Quote(owner) is { } text)
            return $"write `{text}.{inner}.{name}`";
        if (owner is Expression.Attribute(var outer, _, _) && values.Of(outer)?.Fields?.ContainsKey(name) == true)
            return $"write `{index.Quote(outer) ?? "..."}.{name}`";
        return Suggest(name, fields.Keys);
    }

    /// <summary>A list can name more than the host has today, so only near misses count in one.</summary>
    private void CheckChoices(Expression value, IReadOnlyList<Expression> candidates)
    {
        if (values.Of(value) is not { Choices: { } choices } type)
            return;
        foreach (Expression candidate in candidates.TakeWhile(_ => !index.IsFull))
        {
            if (candidate is not Expression.Constant { Value: string text } || choices.Contains(text))
                continue;
            string? correction = Suggest(text, choices);
            if (correction is null && (type.IsOpen || candidates.Count > 1))
                continue;
            index.Warn(
                candidate.Span,
                $"{index.Quote(value) ?? "this value"} is never '{Excerpt.Of(text, 60)}'",
                correction ?? $"it can be {List(choices.Select(choice => $"'{choice}'"))}"
            );
        }
    }

    private void CheckArithmetic(Expression left, string symbol, Expression right)
    {
        if (!DeclaredValues.IsArithmetic(symbol))
            return;
        (Expression exact, Expression inexact) = values.Of(left) == DeclaredType.Float ? (right, left) : (left, right);
        if (values.Of(exact) != DeclaredType.Decimal || values.Of(inexact) != DeclaredType.Float)
            return;
        if (index.Module.Names.Guards.Expects(SourceErrorKind.TypeError, inexact.Span))
            return;
        string number = index.Quote(inexact) ?? "...";
        string correction = inexact switch
        {
            Expression.Constant => $"write `Decimal(\"{number}\")`",
            Expression.Name name when index.VariableOf(name).Sources is [(_, Expression.Constant first), ..] =>
                $"write `Decimal(\"{index.Quote(first)}\")` in line {index.Source.LineOf(first.Span.Start)}",
            _ => $"write `Decimal(str({number}))`",
        };
        bool isImported = index.Module.Names.Binding.Contains("Decimal");
        index.Warn(
            inexact.Span,
            $"{index.Quote(exact) ?? "one side"} is a Decimal and {index.Quote(inexact) ?? "the other"} is a float, "
                + $"so '{symbol}' fails with a TypeError",
            isImported ? correction : $"{correction}, and `from decimal import Decimal` at the top"
        );
    }

    /// <summary>The types of events share long prefixes, which would make all of them look alike.</summary>
    private string? Suggest(string name, IReadOnlyCollection<string> known)
    {
        index.Source.Spend(known.Count / 16);
        string prefix = name[..(name.LastIndexOf('.') + 1)];
        IEnumerable<string> endings = known
            .Where(one => one.StartsWith(prefix, StringComparison.Ordinal))
            .Select(one => one[prefix.Length..]);
        return index.Source.Suggest(name[prefix.Length..], endings) is { } near
            ? $"did you mean '{prefix}{near}'?"
            : null;
    }

    private static string List(IEnumerable<string> names) =>
        string.Join(", ", names.Take(MaxListed + 1).Select((name, number) => number < MaxListed ? name : "..."));
}
