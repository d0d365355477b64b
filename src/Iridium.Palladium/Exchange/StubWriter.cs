using System.Globalization;
using System.Text;
using System.Text.Json;
using Iridium.Palladium.Host;
using Iridium.Palladium.Linkage;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Writes the <c>.pyi</c> stub of a host module. Editors use it for completion and checking, and the compiler builds
/// the module from it. See <see cref="Code.HostModule"/>.
/// </summary>
internal static class StubWriter
{
    /// <param name="functions">The module's functions.</param>
    /// <param name="offered">The classes that have methods.</param>
    /// <param name="within">The submodules, if the module is a package.</param>
    /// <param name="options">Determines the names of object members.</param>
    public static string Write(
        IEnumerable<HostFunction> functions,
        IEnumerable<HostClass> offered,
        IEnumerable<string> within,
        JsonSerializerOptions options
    )
    {
        var types = new PythonTypes(options);
        var body = new StringBuilder();
        foreach (HostFunction function in functions.OrderBy(function => function.Name, StringComparer.Ordinal))
        {
            string parameters = string.Join(", ", function.Parameters.Select(parameter => Write(parameter, types)));
            string result = function.IsAwaitedInCoroutines
                ? Code.HostModule.MaybeAwaitable
                : types.ForStub(function.Result, isTaken: false);
            body.Append(
                CultureInfo.InvariantCulture,
                $"{(function.Options is { IsAsync: true } ? "async " : "")}def {function.Name}({parameters}) "
                    + $"-> {result}:"
            );
            if (function.Description.Length == 0)
                body.Append(" ...\n");
            else
                body.Append(CultureInfo.InvariantCulture, $"\n    {Library.Literals.Of(function.Description)}\n");
        }
        Dictionary<string, string> methods = offered.ToDictionary(
            one => types.ForStub(one.Type, isTaken: false),
            one =>
                $"    {Code.HostModule.ClassName} = {Library.Literals.Of(one.Name)}\n"
                + string.Concat(
                    from method in one.Methods
                    let parameters = string.Concat(
                        method.Parameters.Select(parameter => $", {Write(parameter, types)}")
                    )
                    let result = types.ForStub(method.Result, isTaken: false)
                    select $"    def {method.Name}(self{parameters}) -> {result}: ...\n"
                )
        );
        var classes = new StringBuilder();
        foreach ((string name, IReadOnlyList<(string Name, string Type)> members) in types.Objects())
        {
            classes.Append(
                CultureInfo.InvariantCulture,
                $"class {name}{(methods.ContainsKey(name) ? "" : "(dict[str, Any])")}:\n"
            );
            foreach ((string member, string type) in members)
                classes.Append(CultureInfo.InvariantCulture, $"    {member}: {type}\n");
            if (members.Count == 0)
                classes.Append("    ...\n");
            classes.Append(methods.GetValueOrDefault(name)).Append('\n');
        }
        var text = new StringBuilder(
            "from datetime import date, datetime, time, timedelta\nfrom decimal import Decimal\n"
                + "from typing import Any\n"
        );
        IEnumerable<HostFunction> all = functions.Concat(offered.SelectMany(one => one.Methods));
        if (all.SelectMany(function => function.Parameters).Any(parameter => parameter.FormerNames.Length > 0))
            text.Append("from typing import Annotated\n");
        foreach (string module in within)
            text.Append(CultureInfo.InvariantCulture, $"from . import {module} as {module}\n");
        if (functions.Any(function => function.IsAwaitedInCoroutines))
            text.Append(CultureInfo.InvariantCulture, $"{Code.HostModule.MaybeAwaitable} = Any\n");
        return text.Append('\n').Append(classes).Append(body).ToString();
    }

    public static string TypeOf(HostParameter parameter, PythonTypes types)
    {
        string type = parameter.StubType ?? types.ForStub(parameter.Type, isTaken: true);
        bool isNullableReference = parameter.MayBeNone && !parameter.Type.IsValueType;
        return parameter.StubType is null && isNullableReference && type != "Any" ? $"{type} | None" : type;
    }

    private static string Write(HostParameter parameter, PythonTypes types)
    {
        string type = DeclaredParameter.Annotate(TypeOf(parameter, types), parameter.FormerNames);
        return parameter.IsRest
            ? $"*{parameter.Name}: {type}"
            : $"{parameter.Name}: {type}{(parameter.HasDefault ? $" = {Write(parameter.Default)}" : "")}";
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
