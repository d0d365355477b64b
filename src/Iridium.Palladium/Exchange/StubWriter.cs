using System.Globalization;
using System.Reflection;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Host;
using Iridium.Palladium.Linkage;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Writes the <c>.pyi</c> stub of a host module. Editors use it for completion and checking, and the compiler builds
/// the module from it. See <see cref="Code.HostModule"/>.
/// </summary>
internal static class StubWriter
{
    /// <summary>Keeps a long description from inflating the stub, which the compiler has to parse.</summary>
    private const int MaxDocstringLength = 4000;

    /// <param name="offered">The classes that have methods.</param>
    /// <param name="within">The submodules, if the module is a package.</param>
    /// <param name="events">The types of events that the host publishes, each with the type of its data.</param>
    /// <param name="writer">Determines the names of object members.</param>
    public static string Write(
        IEnumerable<HostFunction> functions,
        IEnumerable<HostClass> offered,
        IEnumerable<string> within,
        IEnumerable<KeyValuePair<string, EventShape>> events,
        ValueWriter writer
    )
    {
        var types = new PythonTypes(writer.Options);
        functions = [.. functions.OrderBy(function => function.Name, StringComparer.Ordinal)];
        string body = string.Concat(functions.Select(function => Write(function, types, isMethod: false)));
        foreach ((string type, (Type data, Type? answer)) in events)
        {
            body += $"{Code.HandlerReader.Declaration}{type} has the data {types.ForStub(data, isTaken: false)}\n";
            if (answer is not null)
                body += $"# {type} is answered with {types.ForStub(answer, isTaken: false)} or None\n";
        }
        Dictionary<string, string> methods = offered.ToDictionary(
            one => types.ForStub(one.Type, isTaken: false),
            one =>
                $"    {Code.HostModule.ClassName} = {Library.Literals.Of(one.Name)}\n"
                + string.Concat(one.Methods.Select(method => Write(method, types, isMethod: true)))
        );
        var classes = new StringBuilder();
        foreach ((string name, JsonTypeInfo info, var members) in types.Objects())
        {
            classes.Append(
                CultureInfo.InvariantCulture,
                $"class {name}{(methods.ContainsKey(name) ? "" : "(dict[str, Any])")}:\n"
            );
            classes.Append(Docstring(XmlDocumentation.SummaryOf(info.Type), "    "));
            foreach ((JsonPropertyInfo member, string type) in members)
            {
                classes.Append(CultureInfo.InvariantCulture, $"    {member.Name}: {type}\n");
                classes.Append(Docstring(XmlDocumentation.SummaryOf(member.AttributeProvider as MemberInfo), "    "));
            }
            if (HasUndeclaredFields(info) && !methods.ContainsKey(name))
                classes.Append("    def __getattr__(self, name: str) -> Any: ...\n");
            else if (members.Length == 0)
                classes.Append("    ...\n");
            classes.Append(methods.GetValueOrDefault(name)).Append('\n');
        }
        var text = new StringBuilder(
            "from datetime import date, datetime, time, timedelta\nfrom decimal import Decimal\n"
                + "from typing import Any, Literal\n"
        );
        foreach (string module in within)
            text.Append(CultureInfo.InvariantCulture, $"from . import {module} as {module}\n");
        text.Append('\n').Append(classes).Append(body).Append('\n');
        foreach (HostFunction function in functions)
        {
            // Without its contract, a function's arguments are still checked in each call.
            if (function.ContractFor(writer).Text is { Length: < DeclaredParameter.MaxSignatureLength / 2 } contract)
                text.Append(Code.HostModule.ContractStart).AppendJoin(' ', function.Name, contract).Append('\n');
        }
        // A test checks its events against these, and the compiler must not take a former name for a misspelled one.
        foreach ((string type, EventShape data) in events)
        {
            string contract = FunctionContract.OfEvent(data, writer).Text;
            text.Append(Code.HostModule.EventContractStart).AppendJoin(' ', type, contract).Append('\n');
        }
        return text.ToString();
    }

    private static bool HasUndeclaredFields(JsonTypeInfo info) =>
        info.Type.IsAbstract || info.PolymorphismOptions is not null || info.Properties.Any(one => one.IsExtensionData);

    /// <param name="isTaken">As in <see cref="PythonTypes.ForStub"/>.</param>
    public static string TypeOf(HostParameter parameter, PythonTypes types, bool isTaken)
    {
        string type = types.ForStub(parameter.Type, isTaken);
        bool isNullableReference = parameter.MayBeNone && !parameter.Type.IsValueType;
        return isNullableReference && type != "Any" ? $"{type} | None" : type;
    }

    /// <returns>Null if the parameter is required.</returns>
    public static string? DefaultOf(HostParameter parameter) => parameter.HasDefault ? Write(parameter.Default) : null;

    private static string Write(HostFunction function, PythonTypes types, bool isMethod)
    {
        string indent = isMethod ? "    " : "";
        IEnumerable<string> parameters = function.Parameters.Select(parameter => Write(parameter, types));
        string header =
            $"{indent}{(function.Options is { IsAsync: true } ? "async " : "")}def {function.Name}"
            + $"({string.Join(", ", isMethod ? parameters.Prepend("self") : parameters)})";
        string result = types.ForStub(function.Result, isTaken: false);
        string docstring = Docstring(DocumentationOf(function), $"{indent}    ");
        return $"{header} -> {result}:{(docstring.Length == 0 ? " ..." : "")}\n{docstring}";
    }

    /// <summary>Uses Google's style of docstrings, which editors show for each parameter.</summary>
    private static string DocumentationOf(HostFunction function)
    {
        string arguments = string.Concat(
            from parameter in function.Parameters
            let text = XmlDocumentation.Of(parameter.Source)
            where text.Length > 0
            select $"\n    {parameter.Name}: {text}"
        );
        string result = XmlDocumentation.ResultOf(function.Method);
        return XmlDocumentation.SummaryOf(function.Method)
            + (arguments.Length == 0 ? "" : $"\n\nArgs:{arguments}")
            + (result.Length == 0 ? "" : $"\n\nReturns:\n    {result}");
    }

    /// <summary>Quotes in the text must not end the string.</summary>
    private static string Docstring(string text, string indent)
    {
        IEnumerable<string> lines =
            from line in Excerpt.Of(text.Trim(), MaxDocstringLength).ReplaceLineEndings("\n").Split('\n')
            select line.Length == 0 ? "" : indent + Library.Literals.Of(line)[1..^1].Replace("\"", "\\\"");
        return text.Trim().Length == 0 ? "" : $"{indent}\"\"\"{string.Join('\n', lines).TrimStart()}\"\"\"\n";
    }

    private static string Write(HostParameter parameter, PythonTypes types)
    {
        string type = TypeOf(parameter, types, isTaken: true);
        return parameter.IsRest
            ? $"*{parameter.Name}: {type}"
            : $"{parameter.Name}: {type}{(DefaultOf(parameter) is { } value ? $" = {value}" : "")}";
    }

    /// <summary>Writes a default value. One without an equivalent Python literal is left to the function.</summary>
    private static string Write(object? value) =>
        value switch
        {
            null => "None",
            bool truth => truth ? "True" : "False",
            sbyte or byte or short or ushort or int or uint or long or ulong => System.Convert.ToString(
                value,
                CultureInfo.InvariantCulture
            )!,
            string { Length: < 80 } text when text.All(letter => letter is >= ' ' and <= '~' and not ('\\' or '"')) =>
                $"\"{text}\"",
            _ => "...",
        };
}
