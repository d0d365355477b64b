using System.Collections.Immutable;
using System.Globalization;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>A setting, and the call that declares it.</summary>
internal sealed record SettingSite(Setting Setting, Expression.Call Call);

/// <summary>
/// Reads the settings of a module from its source. A form shows them before any code has run, so a use of
/// <c>setting</c> that only a run would reveal is an error.
/// </summary>
internal sealed class SettingReader(SourceModule module)
{
    /// <summary>The function of the prelude that the compiler calls in place of <c>setting</c>.</summary>
    public const string PreludeFunction = "read_setting";

    private const string Package = LibrarySources.NativePackage;

    private const string Example = "DAYS: int = setting(7, \"Days until the reminder\")";

    /// <summary>Bounds the search through names and aliases, which can refer to each other.</summary>
    private const int MaxDepth = 8;

    private static readonly string[] Parameters = ["default", "description", "required", "min", "max"];

    private readonly Origins _origins = new(module, name =>
        name is Package or "decimal" or "typing" or "zoneinfo" or "datetime"
    );

    private ILookup<string, Statement.TypeAlias> Aliases =>
        field ??= module.Tree.Body.OfType<Statement.TypeAlias>().ToLookup(alias => alias.Name.Id);

    /// <summary>Returns the valid settings in source order, and adds the other ones to the module's errors.</summary>
    public static SettingSite[] Read(SourceModule module)
    {
        string text = module.Errors.Source.Text;
        bool mayHaveAny =
            !module.IsLibrary
            && text.Contains(Package, StringComparison.Ordinal)
            && (text.Contains("setting", StringComparison.Ordinal) || module.StarSources.Contains(Package));
        return mayHaveAny ? new SettingReader(module).Read() : [];
    }

    private SettingSite[] Read()
    {
        var targets = new Dictionary<Expression, (string Name, Expression? Hint)>(ReferenceEqualityComparer.Instance);
        foreach (Statement statement in module.Tree.Body)
        {
            if (statement is Statement.Assignment { Targets: [Expression.Name plain] } assignment)
                targets[assignment.Value] = (plain.Id, null);
            else if (statement is Statement.Annotation(Expression.Name hinted, var hint, { } value, _, _))
                targets[value] = (hinted.Id, hint);
        }
        List<SettingSite> sites = [];
        long length = 0;
        foreach ((Expression.Call call, Scope scope) in module.Names.Calls)
        {
            if (!_origins.IsOfPackage(call.Function, scope, "setting"))
                continue;
            if (!targets.TryGetValue(call, out (string Name, Expression? Hint) target))
                Reject(
                    call,
                    "setting() must be the whole value of one top-level variable, outside any function, class or block",
                    $"write `{Example}`, and use the variable here"
                );
            else if (sites.Count == Setting.Max)
                Reject(call, $"a module can have {Setting.Max} settings", "put related values in a list");
            else if (Read(call, target.Name, target.Hint) is { } setting)
            {
                sites.Add(new SettingSite(setting, call));
                length += setting.Length;
            }
            if (length > Setting.MaxTotalLength)
            {
                Reject(
                    call,
                    FormattableString.Invariant(
                        $"the choices and defaults of all settings can have {Setting.MaxTotalLength:N0} characters"
                    ),
                    "offer fewer choices, or keep large data in a constant"
                );
                break;
            }
        }
        RejectOtherBindings(sites);
        return [.. sites.OrderBy(site => site.Call.Span.Start)];
    }

    private void RejectOtherBindings(List<SettingSite> sites)
    {
        Dictionary<string, Expression.Call> calls = sites
            .DistinctBy(site => site.Setting.Name)
            .ToDictionary(site => site.Setting.Name, site => site.Call);
        foreach (FoundBinding binding in module.Names.Bindings)
        {
            if (!calls.TryGetValue(binding.Name, out Expression.Call? call) || ReferenceEquals(binding.Source, call))
                continue;
            if (binding.Scope.Find(binding.Name) is null && !binding.Scope.IsClassName(binding.Name))
                module.Errors.Add(
                    SourceErrorKind.TypeError,
                    binding.Span,
                    $"`{binding.Name}` is a setting, so the code cannot assign or delete it",
                    "use a variable with another name"
                );
        }
    }

    private Setting? Read(Expression.Call call, string name, Expression? hint)
    {
        if (name.Length > Setting.MaxNameLength)
            return Reject(call, $"a setting's name can have {Setting.MaxNameLength} characters", "shorten it");
        if (
            BindArguments(call.Arguments, Parameters, positional: 2)
            is not [var given, var described, var required, var min, var max]
        )
            return Reject(
                call,
                "setting() takes a default, a description, required=, min= and max=",
                $"write `{Example}`"
            );
        string? isRequired = required is null ? "false" : ReadScalar(required, depth: 0)?.Json;
        if (isRequired is not ("true" or "false"))
            return Reject(required!, "required= must be True or False", "write required=True");
        bool hasHint = hint is not null && OriginOf(hint) != "typing.Final";
        if (given is null && (isRequired == "false" || !hasHint))
            return Reject(
                call,
                "setting() takes a default, unless it has a type and is required",
                $"write `{name}: str = setting(description=\"…\", required=True)`"
            );
        string? description = described is null ? "" : _origins.StringOf(described);
        if (description is not { Length: <= Setting.MaxDescriptionLength })
            return Reject(
                described!,
                $"a setting's description must be a literal string of up to {Setting.MaxDescriptionLength} characters",
                $"write `{Example}`"
            );
        if ((given is null ? ("", "") : ReadLiteral(given, depth: 0)) is not (var json, var inferred))
            return Reject(
                given!,
                "a setting's default must be a literal, or a list of literals",
                "write the value itself, such as 7, \"\", [], Decimal(\"2.50\"), time(8, 30) or ZoneInfo(\"UTC\")"
            );
        bool isList = json.StartsWith('[');
        var untyped = new Setting(name, description, inferred, isList, Choices: [], json)
        {
            IsRequired = isRequired == "true",
        };
        if (!hasHint && inferred.Length == 0)
            return Reject(given!, "the type of this list's items is not clear", $"write `{name}: list[str] = …`");
        if ((hasHint ? WithType(untyped with { IsList = false }, hint!, depth: 0) : untyped) is not { } setting)
            return Reject(
                hint!,
                "a setting's type must be str, int, float, bool, Decimal, Url, ZoneInfo, time, a Literal, "
                    + "or a list of one of those",
                "import it from decimal, iridium, zoneinfo, datetime or typing, and give a Literal values of one type"
            );
        if (WithBounds(setting, min, max) is not { } bounded)
            return Reject(
                (min ?? max)!,
                "min= and max= must be numbers or times of the setting's type, and min= cannot exceed max=",
                "write them as in setting(7, \"Days\", min=1, max=90)"
            );
        if (given is null || bounded.IsMissing(json))
            return bounded with { Default = bounded.Empty };
        return WithDefault(bounded, given, inferred);
    }

    private Setting? WithDefault(Setting setting, Expression given, string inferred)
    {
        (string name, string json) = (setting.Name, setting.Default);
        // JSON cannot tell these apart, but Python does: "2.50" is no Decimal, and 0.1 is not exactly one.
        static bool IsObject(string type) => type is "Decimal" or "ZoneInfo" or "time";
        bool isOtherType =
            inferred != setting.Type && (IsObject(inferred) || IsObject(setting.Type) && inferred is "str" or "float");
        if (!isOtherType && setting.Fit(json) is { } fitted)
            return setting with { Default = fitted };
        return Reject(
            given,
            isOtherType
                ? $"the default of `{name}` is a {inferred}, but its type is {setting.Type}"
                : $"the default of `{name}` {setting.Explain(json)}",
            IsObject(setting.Type)
                ? "write it as in Decimal(\"2.50\"), ZoneInfo(\"UTC\") or time(8, 30)"
                : "change the default, or the type"
        );
    }

    /// <returns>Null if the setting cannot have the bounds.</returns>
    private Setting? WithBounds(Setting setting, Expression? min, Expression? max)
    {
        if ((min ?? max) is null)
            return setting;
        if (setting is not { Type: "int" or "float" or "Decimal" or "time", Choices: [] })
            return null;
        (string? least, string? most) = (BoundOf(min), BoundOf(max));
        bool isValid = least != "" && most != "" && Setting.IsWithin((least ?? most)!, null, most);
        return isValid ? setting with { Minimum = least, Maximum = most } : null;

        string? BoundOf(Expression? bound) =>
            bound is null ? null : (setting with { IsList = false }).Fit(ReadScalar(bound, depth: 0)?.Json ?? "") ?? "";
    }

    /// <returns>The argument of each parameter, or null for it; null if the arguments do not fit.</returns>
    private static Expression?[]? BindArguments(ImmutableArray<Argument> arguments, string[] parameters, int positional)
    {
        var bound = new Expression?[parameters.Length];
        foreach ((int place, Argument argument) in arguments.Index())
        {
            bool isPositional = argument.Kind == ArgumentKind.Positional && place < positional;
            int parameter = isPositional ? place : Array.IndexOf(parameters, argument.Name);
            if (parameter < 0 || bound[parameter] is not null)
                return null;
            bound[parameter] = argument.Value;
        }
        return bound;
    }

    /// <summary>Returns a literal as JSON, and its type; for a list, that of all its items, or else none.</summary>
    private (string Json, string Type)? ReadLiteral(Expression expression, int depth)
    {
        if (_origins.ValueOf(expression) is not Expression.List list)
            return ReadScalar(expression, depth);
        List<(string Json, string Type)> items = [];
        // A name can stand for a long string in each item, so no more is read than shows that the list is too long.
        for (int length = 0; items.Count < list.Items.Length && length <= Setting.MaxValueLength; )
        {
            if (ReadScalar(list.Items[items.Count], depth) is not { } item)
                return null;
            items.Add(item);
            length += item.Json.Length + 1;
        }
        module.Errors.Source.Spend(items.Count);
        string type = items.Select(item => item.Type).Distinct().Order(StringComparer.Ordinal).ToArray() switch
        {
            [var only] => only,
            [var wider, "int"] when wider is "float" or "Decimal" => wider,
            _ => "",
        };
        return ($"[{string.Join(',', items.Select(item => item.Json))}]", type);
    }

    private (string Json, string Type)? ReadScalar(Expression expression, int depth)
    {
        expression = _origins.ValueOf(expression);
        if (expression is Expression.Call call)
            return depth == 0 ? ReadConstructor(call) : null;
        if (expression is Expression.Constant { Value: string text })
        {
            string start = text[..Math.Min(text.Length, Setting.MaxValueLength)];
            module.Errors.Source.Spend(start.Length / 16);
            return Setting.Quote(start) is { } quoted ? (quoted, "str") : null;
        }
        if (!Constants.TryEvaluate(expression, out Value value))
            return null;
        if (value.IsBoolean)
            return (value.Bits != 0 ? "true" : "false", "bool");
        if (value.IsInteger)
            return (value.Bits.ToString(CultureInfo.InvariantCulture), "int");
        if (!value.IsFloat)
            return null;
        // With its point, 1.0 does not pass for an int.
        string real = value.Float.ToString("R", CultureInfo.InvariantCulture);
        return (real.AsSpan().ContainsAny('.', 'E') ? real : $"{real}.0", "float");
    }

    private (string Json, string Type)? ReadConstructor(Expression.Call call)
    {
        string? origin = OriginOf(call.Function);
        string[] parameters = origin == "datetime.time" ? ["hour", "minute"] : [""];
        if (BindArguments(call.Arguments, parameters, parameters.Length) is not { } bound)
            return null;
        return (origin, bound.Select(one => one is null ? ("0", "int") : ReadScalar(one, depth: 1)).ToArray()) switch
        {
            ("decimal.Decimal", [(var quoted, "str")]) => (quoted, "Decimal"),
            ("decimal.Decimal", [(var digits, "int")]) => ($"\"{digits}\"", "Decimal"),
            ("zoneinfo.ZoneInfo", [(var quoted, "str")]) => (quoted, "ZoneInfo"),
            ("datetime.time", [(var hour, "int"), (var minute, "int")]) => (
                $"\"{hour}:{minute.PadLeft(2, '0')}\"",
                "time"
            ),
            _ => null,
        };
    }

    /// <returns>Null if a setting cannot have the type.</returns>
    private Setting? WithType(Setting setting, Expression hint, int depth)
    {
        if (depth > MaxDepth)
            return null;
        if (hint is Expression.Subscript(var generic, var index, _))
            return (OriginOf(generic), index) switch
            {
                ("builtins.list" or "typing.List", _) when !setting.IsList => WithType(
                    setting with
                    {
                        IsList = true,
                    },
                    index,
                    depth + 1
                ),
                ("typing.Final", _) => WithType(setting, index, depth + 1),
                ("typing.Annotated", Expression.Tuple([var first, ..], _)) => WithType(setting, first, depth + 1),
                ("typing.Literal", Expression.Tuple choices) => WithChoices(setting, choices.Items),
                ("typing.Literal", _) => WithChoices(setting, [index]),
                _ => null,
            };
        if (OriginOf(hint) is { } origin && Setting.Classes.Contains(origin))
            return setting with { Type = origin.Split('.')[1] };
        if (hint is not Expression.Name name)
            return null;
        return WithType(setting, Aliases[name.Id].LastOrDefault()?.Value ?? _origins.ValueOf(name), depth + 1);
    }

    private Setting? WithChoices(Setting setting, ImmutableArray<Expression> written)
    {
        if (written.Length > Setting.MaxChoices)
            return null;
        (string Json, string Type)[] choices = [.. written.Select(one => ReadScalar(one, depth: 0) ?? ("", ""))];
        bool isUniform =
            choices is [(_, "str" or "int" or "bool"), ..]
            && choices.All(choice => choice.Type == choices[0].Type && choice.Json.Length <= Setting.MaxValueLength);
        return isUniform
            ? setting with
            {
                Type = choices[0].Type,
                Choices = [.. choices.Select(choice => choice.Json).Distinct()],
            }
            : null;
    }

    /// <remarks>A star import makes the origin of a name without a binding unknown, but rarely hides a type.</remarks>
    private string? OriginOf(Expression expression) =>
        _origins.Of(expression, module.Names.Module)
        ?? expression switch
        {
            Expression.Name name when module.Names.Binding.Contains(name.Id) => null,
            Expression.Name { Id: "Literal" or "List" or "Final" or "Annotated" } name
                when module.StarSources.Contains("typing") => $"typing.{name.Id}",
            Expression.Name name => Setting.Classes.FirstOrDefault(one =>
                one.Split('.') is [var source, var id] && id == name.Id && module.StarSources.Contains(source)
            ) ?? $"builtins.{name.Id}",
            _ => null,
        };

    private Setting? Reject(Expression place, string message, string hint)
    {
        module.Errors.Add(SourceErrorKind.TypeError, place.Span, message, hint);
        return null;
    }
}
