using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Reports calls of host functions whose arguments do not match, at compile time.</summary>
/// <param name="find">Looks up a module by name.</param>
internal sealed class HostCallCheck(SourceModule module, Func<string, SourceModule?> find)
{
    /// <summary>Star imports can form a cycle.</summary>
    private const int MaxStarImports = 16;

    private readonly Dictionary<string, string?> _fullNames = [];

    public void Check(FoundCall found)
    {
        if (FunctionOf(found) is { } function && ErrorOf(function, found.Call.Arguments) is { } error)
            module.Errors.Add(SourceErrorKind.TypeError, found.Call.Span, error);
    }

    /// <summary>Returns the host function that a call definitely refers to, or null.</summary>
    private Statement.Function? FunctionOf(FoundCall found)
    {
        var path = new Stack<string>();
        Expression callee = found.Call.Function;
        for (; callee is Expression.Attribute attribute; callee = attribute.Value)
            path.Push(attribute.Id);
        if (callee is not Expression.Name name || found.Scope.Find(name.Id) is not null)
            return null;
        string? start = _fullNames.GetOrAdd(name.Id, id => FullNameOf(module, id, MaxStarImports));
        return start is null ? null : Find(string.Join('.', path.Prepend(start)));
    }

    private Statement.Function? Find(string fullName)
    {
        int dot = fullName.LastIndexOf('.');
        return dot >= 0 && find(fullName[..dot]) is { IsHostProvided: true } host
            ? host
                .Tree.Body.OfType<Statement.Function>()
                .FirstOrDefault(function => function.Name == fullName[(dot + 1)..])
            : null;
    }

    /// <summary>Returns the qualified name of a name that exactly one import binds; otherwise null.</summary>
    private string? FullNameOf(SourceModule inModule, string name, int starImports)
    {
        TopLevelStatement[] binding = [.. inModule.Names.Binding[name].Take(2)];
        if (binding.Length == 0)
        {
            // The name might come from a star import.
            return starImports > 0 && inModule.StarSources is [var all, ..] && find(all) is { } from && from != inModule
                ? FullNameOf(from, name, starImports - 1)
                : null;
        }
        if (binding is not [var import])
            return null;
        if (import.Statement is Statement.ImportFrom source && inModule.Resolve(source) is { } package)
            return import.ImportedNames[name].FirstOrDefault() is { } part ? $"{package}.{part.Name}" : null;
        return import.ImportedModules[name].FirstOrDefault()?.BoundModule;
    }

    /// <summary>Returns the message that Python would raise at run time, or null.</summary>
    private string? ErrorOf(Statement.Function function, ImmutableArray<Argument> arguments)
    {
        if (arguments.Any(argument => argument.IsUnpacked))
            return null;
        ImmutableArray<Parameter> parameters = function.Signature.Parameters;
        Parameter[] named = [.. parameters.Where(parameter => parameter.Kind != ParameterKind.Star)];
        int positional = arguments.Count(argument => argument.Kind == ArgumentKind.Positional);
        if (positional > named.Length && named.Length == parameters.Length)
        {
            string given = positional == 1 ? "1 was given" : $"{positional} were given";
            return $"{function.Name}() takes {Count(named.Length, "positional argument")} but {given}";
        }
        foreach (Argument argument in arguments.Where(argument => argument.Kind == ArgumentKind.Keyword))
        {
            int index = Array.FindIndex(named, parameter => parameter.Name == argument.Name);
            if (index >= 0 && index < positional)
                return $"{function.Name}() got multiple values for argument '{argument.Name}'";
            if (index >= 0)
                continue;
            string? near = module.Errors.Source.Suggest(argument.Name!, named.Select(parameter => parameter.Name));
            return $"{function.Name}() got an unexpected keyword argument '{argument.Name}'"
                + (near is null ? "" : $". Did you mean '{near}'?");
        }
        string[] missing =
        [
            .. from parameter in named.Skip(positional)
            where parameter.Default is null && arguments.All(argument => argument.Name != parameter.Name)
            select $"'{parameter.Name}'",
        ];
        return missing.Length == 0
            ? null
            : $"{function.Name}() missing {Count(missing.Length, "required positional argument")}: {Join(missing)}";
    }

    private static string Count(int count, string what) => count == 1 ? $"1 {what}" : $"{count} {what}s";

    private static string Join(string[] names) =>
        names.Length < 3 ? string.Join(" and ", names) : $"{string.Join(", ", names[..^1])}, and {names[^1]}";
}
