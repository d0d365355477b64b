using Iridium.Palladium.Errors;
using Iridium.Palladium.Linkage;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Takes the arguments of a version that was compiled against one signature to the parameters that the host's function
/// has today. They go by name, because an application can reorder its parameters under a deployed script.
/// </summary>
internal sealed class HostBinding
{
    private readonly HostFunction _function;
    private readonly DeclaredParameter[] _declared;

    /// <summary>For each declared parameter, the index of today's.</summary>
    private readonly int[] _places;

    /// <summary>The number of declared parameters that take one argument each.</summary>
    private readonly int _fixed;
    private readonly bool _isUnmoved;
    private readonly ContractComparison? _comparison;

    /// <param name="signature">Null if the arguments are for the parameters of today.</param>
    /// <exception cref="HostException">The function can no longer serve that signature.</exception>
    public HostBinding(HostFunction function, string? signature, ValueWriter writer)
    {
        if (signature?.Length > DeclaredParameter.MaxSignatureLength)
            throw new HostException($"{function.Name}() cannot be called with these arguments");
        _function = function;
        Signature = signature;
        _declared = signature is null
            ? [.. function.Parameters.Select(one => new DeclaredParameter(one.Name, one.IsRest))]
            : DeclaredParameter.Parse(signature);
        // Only a signature with a contract knows the fields of records.
        if (signature?.EndsWith('}') == true)
            _comparison = new ContractComparison(signature, function.ContractFor(writer));
        _fixed = _declared.TakeWhile(parameter => !parameter.IsRest).Count();
        _places = Array.ConvertAll(_declared, PlaceOf);
        foreach ((int place, HostParameter parameter) in function.Parameters.Index())
        {
            int sources = _places.Count(one => one == place);
            if (sources > 1)
                throw Changed($"several of its parameters have become '{parameter.Name}'");
            if (sources == 0 && parameter is { HasDefault: false, IsRest: false })
                throw Changed($"it has the new required parameter '{parameter.Name}'");
        }
        _isUnmoved = _places.SequenceEqual(Enumerable.Range(0, function.Parameters.Count));
    }

    public string? Signature { get; }

    /// <summary>Whether results have fields that the version knows by a former name.</summary>
    public bool RenamesResult => _comparison is { FormerNames.Count: > 0 };

    /// <summary>Returns a result with the names that the version knows.</summary>
    public object? Rename(object? result) =>
        RenamesResult ? new ValueReader.Renamed(result, _comparison!.FormerNames) : result;

    /// <summary>
    /// Returns the arguments in today's order, with an ellipsis for each that is left to its default.
    /// </summary>
    /// <param name="positional">A stub passes all of its parameters, and an ellipsis for one that is omitted.</param>
    /// <exception cref="ProgramError">TypeError: the arguments do not fit the version's own signature.</exception>
    /// <exception cref="HostException">An argument that the version could omit is now required.</exception>
    public ReadOnlySpan<Value> Arrange(ReadOnlySpan<Value> positional, DictObject? named)
    {
        if (positional.Length > _fixed && _fixed == _declared.Length)
            throw Mismatch();
        if (_isUnmoved && named is not { Count: > 0 } && positional.Length >= _fixed && !HasOmitted(positional))
            return positional;
        IReadOnlyList<HostParameter> parameters = _function.Parameters;
        ReadOnlySpan<Value> rest = positional[Math.Min(_fixed, positional.Length)..];
        int single = parameters is [.., { IsRest: true }] ? parameters.Count - 1 : parameters.Count;
        var arranged = new Value[single + rest.Length];
        arranged.AsSpan(0, single).Fill(SingletonObject.Ellipsis);
        rest.CopyTo(arranged.AsSpan(single));
        int used = 0;
        for (int index = 0; index < _fixed; index++)
        {
            Value given = index < positional.Length ? positional[index] : named?.Get(_declared[index].Name) ?? default;
            if (index >= positional.Length && given.IsBound)
                used++;
            arranged[_places[index]] = given.IsBound && given.Ref != SingletonObject.Ellipsis ? given : Omitted(index);
        }
        return used == (named?.Count ?? 0) ? arranged : throw Mismatch();
    }

    /// <summary>
    /// Returns the error for an argument that does not fit because a type has changed; null if none is known to have.
    /// </summary>
    /// <param name="place">The index of today's parameter.</param>
    public HostException? FindChangeOfType(int place, string typeOfToday)
    {
        // The name of a record's type can change without any effect.
        if (_comparison is not null)
            return _comparison.Changes is [] ? null : Changed(string.Join(", and ", _comparison.Changes.Take(5)));
        int index = Array.IndexOf(_places, place);
        string type = DeclaredParameter.TypeOf(typeOfToday);
        return index >= 0 && _declared[index] is { Type.Length: > 0 } declared && declared.Type != type
            ? Changed($"its parameter '{declared.Name}' was {Excerpt.Of(declared.Type, 100)}, and is now {type}")
            : null;
    }

    private static bool HasOmitted(ReadOnlySpan<Value> arguments)
    {
        foreach (Value argument in arguments)
            if (argument.Ref == SingletonObject.Ellipsis)
                return true;
        return false;
    }

    private int PlaceOf(DeclaredParameter declared)
    {
        foreach ((int place, HostParameter parameter) in _function.Parameters.Index())
        {
            if (parameter.Name != declared.Name && !parameter.FormerNames.Contains(declared.Name))
                continue;
            return parameter.IsRest == declared.IsRest
                ? place
                : throw Changed(
                    $"its parameter '{declared.Name}' {(parameter.IsRest ? "now" : "no longer")} takes any number "
                        + "of arguments"
                );
        }
        throw Changed($"it no longer has the parameter '{Excerpt.Of(declared.Name)}'");
    }

    /// <summary>
    /// A stub passes its literal defaults, so a call that bypasses it must mean the same by omitting one.
    /// </summary>
    private Value Omitted(int index)
    {
        DeclaredParameter declared = _declared[index];
        if (declared.Literal is { IsBound: true } literal)
            return literal;
        if (_function.Parameters[_places[index]].HasDefault)
            return SingletonObject.Ellipsis;
        throw declared.Default.Length > 0
            ? Changed($"its parameter '{declared.Name}' is now required")
            : ProgramErrors.Type($"{_function.Name}() missing required argument: '{declared.Name}'");
    }

    private ProgramError Mismatch() =>
        new(
            ErrorKind.TypeError,
            $"{_function.Name}({string.Join(", ", _declared.Select(one => one.Name))}) got arguments that do not "
                + "match its parameters"
        );

    private HostException Changed(string change) =>
        new(
            $"{_function.Name}() was not called, because it has changed since this version was compiled: {change}. "
                + "Correct the call, and deploy again"
        );
}
