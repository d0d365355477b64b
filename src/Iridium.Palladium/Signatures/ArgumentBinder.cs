using System.Globalization;
using System.Text.Json;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Signatures;

/// <summary>What a link has to do with the arguments of its call.</summary>
/// <param name="Fixed">The arguments that it fixes, as JSON or as a program has serialized them.</param>
/// <param name="IsForm">Whether the other arguments are the fields of a form, which are all text.</param>
internal sealed record LinkArguments(byte[] Fixed, bool IsJson, bool IsForm);

/// <summary>
/// Matches JSON arguments to a function's parameters, and encodes them for <see cref="PythonCalls"/>.
/// </summary>
internal sealed class ArgumentBinder(string function, HintConverter converter, LinkArguments? link)
{
    private readonly List<Given> _positional = [];
    private readonly OrderedDictionary<string, Given> _named = [];

    /// <param name="Serialized">Stands in for the JSON of an argument that a program has fixed.</param>
    private readonly record struct Given(JsonElement Json, bool IsFixed, BytesObject? Serialized = null);

    private readonly record struct Argument(string Name, TypeHint Type, Given Value, bool IsNamed);

    /// <param name="signature">Null if the function is unknown.</param>
    /// <exception cref="ArgumentException">The arguments do not match.</exception>
    public byte[] Bind(FunctionSignature? signature, JsonElement arguments)
    {
        try
        {
            if (link is { IsJson: true })
                AddAll(JsonElement.Parse(link.Fixed), areFixed: true);
            else if (link is not null)
                foreach ((string? name, byte[] data) in DataReader.SplitArguments(link.Fixed))
                    Add(name, new Given(default, IsFixed: true, new BytesObject(data)));
            AddAll(arguments, areFixed: false);
            List<Argument> matched = [];
            if (signature is null)
                return Encode(Unchecked());
            if (Match(signature, matched) is not { } problem)
                return Encode(matched);
            // Whoever has a link may not see the source, such as the defaults of parameters.
            string advice = link is null ? $" Its signature is {signature.Text}." : "";
            return signature.IsDecorated
                ? Encode(Unchecked())
                : throw new ArgumentException($"{function}() {problem}.{advice}");
        }
        catch (Exception invalid) when (invalid is ProgramError or FormatException or InvalidOperationException)
        {
            // Data that is too deep, a number that is out of range, or a string that is not valid Unicode.
            throw new ArgumentException($"The arguments of {function}() cannot be passed: {invalid.Message}", invalid);
        }
        catch (WorkLimitException)
        {
            throw new ArgumentException(HintConverter.TooComplex);
        }
    }

    private static ArgumentException Overridden(string name) =>
        new($"The link has fixed the argument '{HintConverter.Shorten(name)}', so the request must leave it out.");

    private void AddAll(JsonElement arguments, bool areFixed)
    {
        if (arguments.ValueKind == JsonValueKind.Array)
            _positional.AddRange(arguments.EnumerateArray().Select(item => new Given(item, areFixed)));
        else if (arguments.ValueKind == JsonValueKind.Object)
        {
            foreach (JsonProperty member in arguments.EnumerateObject())
            {
                bool isPositional = member.NameEquals(_positional.Count.ToString(CultureInfo.InvariantCulture));
                Add(isPositional ? null : member.Name, new Given(member.Value, areFixed));
            }
        }
        else if (arguments.ValueKind != JsonValueKind.Undefined)
            throw new ArgumentException(
                "The arguments must be an object of named arguments or an array of positional ones, such as [5]."
            );
    }

    private void Add(string? name, Given value)
    {
        if (name is null)
            _positional.Add(value);
        else if (_named.GetValueOrDefault(name).IsFixed)
            throw Overridden(name);
        else
            _named[name] = value;
    }

    private List<Argument> Unchecked() =>
        [
            .. _positional.Select(value => new Argument("", TypeHint.Any, value, IsNamed: false)),
            .. _named.Select(pair => new Argument(pair.Key, TypeHint.Any, pair.Value, IsNamed: true)),
        ];

    /// <summary>
    /// Named arguments are put in the order of the parameters, so that a retry with reordered keys is the same request.
    /// </summary>
    /// <returns>What is wrong, or null.</returns>
    private string? Match(FunctionSignature signature, List<Argument> matched)
    {
        var named = new OrderedDictionary<string, Given>(_named);
        int next = 0;
        string? missing = null;
        foreach (Field parameter in signature.Parameters)
        {
            (string name, TypeHint type, _, ParameterKind kind) = parameter;
            if (kind == ParameterKind.Star)
            {
                while (next < _positional.Count)
                    matched.Add(new Argument(name, type, _positional[next++], IsNamed: false));
            }
            else if (kind == ParameterKind.DoubleStar)
            {
                matched.AddRange(named.Select(pair => new Argument(pair.Key, type, pair.Value, IsNamed: true)));
                named.Clear();
            }
            else if (kind != ParameterKind.KeywordOnly && next < _positional.Count)
            {
                if (kind == ParameterKind.Positional && named.TryGetValue(name, out Given other))
                    return other.IsFixed || _positional[next].IsFixed
                        ? throw Overridden(name)
                        : $"got multiple values for argument '{name}'";
                matched.Add(new Argument(name, type, _positional[next++], IsNamed: false));
            }
            else if (named.Remove(name, out Given value))
            {
                // Callers can name a positional-only argument, as long as none before it is left out.
                bool isPositional =
                    kind == ParameterKind.PositionalOnly
                    && ReferenceEquals(signature.Parameters[matched.Count], parameter);
                matched.Add(new Argument(name, type, value, IsNamed: !isPositional));
            }
            else if (parameter.IsRequired)
                missing ??= name;
        }
        return next < _positional.Count
                ? $"takes {next} positional argument{(next == 1 ? "" : "s")} but got {_positional.Count}"
            : named.Count > 0 ? $"got an unexpected keyword argument '{HintConverter.Shorten(named.GetAt(0).Key)}'"
            : missing is not null ? $"is missing the required argument '{missing}'"
            : null;
    }

    private Converted Convert(Argument argument)
    {
        (JsonElement json, bool isFixed, BytesObject? serialized) = argument.Value;
        if (serialized is not null)
            return new Converted(serialized);
        Converted? value =
            link is { IsForm: true } && !isFixed
                ? converter.ConvertField(argument.Type, json)
                : converter.Convert(argument.Type, json);
        if (value is not null)
            return value.Value;
        string name = HintConverter.Shorten(argument.Name);
        // The description would quote the value.
        string problem = isFixed ? $"'{name}', which the link has fixed, has the wrong type" : converter.Describe(name);
        throw new ArgumentException($"{function}() argument {problem}.");
    }

    private byte[] Encode(List<Argument> arguments)
    {
        HashSet<object>? serialized = null;
        if (link is { IsJson: false })
        {
            serialized = new(
                arguments.Select(one => one.Value.Serialized).OfType<object>(),
                ReferenceEqualityComparer.Instance
            );
            // A serialized value can refer to a time zone in an earlier one, so the named ones keep their order.
            arguments = [.. arguments.OrderBy(one => one.IsNamed ? _named.IndexOf(one.Name) : -1)];
        }
        List<Converted> positional = [],
            named = [];
        foreach (Argument argument in arguments)
        {
            Converted value = Convert(argument);
            if (argument.IsNamed)
                named.AddRange(new Converted(argument.Name), value);
            else
                positional.Add(value);
        }
        Converted all = converter
            .Collect("tuple", [converter.Collect("tuple", positional)!.Value, converter.Collect("dict", named)!.Value])!
            .Value;
        return DataWriter.ToBytes(all.IsPlan ? new TupleObject([all.Value]) : all.Value, serialized: serialized);
    }
}
