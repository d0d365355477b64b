using System.Globalization;
using System.Text.Json;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Signatures;

/// <summary>
/// Matches JSON arguments to a function's parameters, and encodes them for <see cref="PythonCalls"/>.
/// </summary>
internal sealed class ArgumentBinder
{
    private readonly List<JsonElement> _positional = [];
    private readonly OrderedDictionary<string, JsonElement> _named = [];

    private ArgumentBinder(JsonElement arguments)
    {
        if (arguments.ValueKind == JsonValueKind.Array)
            _positional.AddRange(arguments.EnumerateArray());
        else if (arguments.ValueKind == JsonValueKind.Object)
        {
            foreach (JsonProperty member in arguments.EnumerateObject())
            {
                if (member.NameEquals(_positional.Count.ToString(CultureInfo.InvariantCulture)))
                    _positional.Add(member.Value);
                else
                    _named[member.Name] = member.Value;
            }
        }
        else if (arguments.ValueKind != JsonValueKind.Undefined)
            throw new ArgumentException(
                "The arguments must be an object of named arguments or an array of positional ones, such as [5]."
            );
    }

    private readonly record struct Argument(string Name, TypeHint Type, JsonElement Value, bool IsNamed);

    /// <param name="signature">Null if the function is unknown.</param>
    /// <exception cref="ArgumentException">The arguments do not match.</exception>
    public static byte[] Bind(
        string function,
        FunctionSignature? signature,
        JsonElement arguments,
        HintConverter converter
    )
    {
        try
        {
            var binder = new ArgumentBinder(arguments);
            List<Argument> matched = [];
            if (signature is null)
                return Encode(function, binder.Unchecked(), converter);
            if (binder.Match(signature, matched) is not { } problem)
                return Encode(function, matched, converter);
            return signature.IsDecorated
                ? Encode(function, binder.Unchecked(), converter)
                : throw new ArgumentException($"{function}() {problem}. Its signature is {signature.Text}.");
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
        var named = new OrderedDictionary<string, JsonElement>(_named);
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
                if (kind == ParameterKind.Positional && named.ContainsKey(name))
                    return $"got multiple values for argument '{name}'";
                matched.Add(new Argument(name, type, _positional[next++], IsNamed: false));
            }
            else if (named.Remove(name, out JsonElement value))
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

    private static byte[] Encode(string function, List<Argument> arguments, HintConverter converter)
    {
        List<Converted> positional = [],
            named = [];
        foreach (Argument argument in arguments)
        {
            Converted value = converter.Convert(argument.Type, argument.Value)
                ?? throw new ArgumentException(
                    $"{function}() argument {converter.Describe(HintConverter.Shorten(argument.Name))}."
                );
            if (argument.IsNamed)
                named.AddRange(new Converted(argument.Name), value);
            else
                positional.Add(value);
        }
        Converted all = converter
            .Collect("tuple", [converter.Collect("tuple", positional)!.Value, converter.Collect("dict", named)!.Value])!
            .Value;
        return DataWriter.ToBytes(all.IsPlan ? new TupleObject([all.Value]) : all.Value);
    }
}
