using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Finds code that appears to do something but has no effect. This is a warning in a program and an error in tests,
/// which would otherwise pass without checking anything.
/// </summary>
internal static class NoEffectCheck
{
    public static SourceError[] Run(SourceModule module)
    {
        var found = new ErrorList(module.Errors.Source);
        if (module.Errors.Count == 0)
            CheckStatements(module, found);
        return found.Sorted();
    }

    public static void RunOnTests(SourceModule module)
    {
        CheckStatements(module, module.Errors);
        CheckTests(module, module.Tree.Body, isInFunction: false);
        foreach (TopLevelStatement top in module.Names.TopLevel)
        {
            if (top.Statement is not (Statement.Function or Statement.Assignment))
                continue;
            Span span = top.Statement.Span;
            if (top.Binds.FirstOrDefault(name => name.StartsWith("pytest_", StringComparison.Ordinal)) is { } hook)
                module.Errors.Add(SourceErrorKind.SyntaxWarning, span, ErrorMessages.NoHook(hook), "use a fixture");
        }
    }

    private static void CheckStatements(SourceModule module, ErrorList found)
    {
        foreach (Span tuple in module.Names.AssertedTuples)
            found.Add(SourceErrorKind.SyntaxWarning, tuple, ErrorMessages.AlwaysTrue);
    }

    private static void CheckTests(SourceModule module, ImmutableArray<Statement> body, bool isInFunction)
    {
        var earlier = new Dictionary<string, Span>();
        foreach (Statement statement in body)
        {
            if (statement is Statement.Class type && !isInFunction)
            {
                if (type.Body.Any(IsTest))
                    Note(type.Name, type.Header);
                CheckTests(module, type.Body, isInFunction: false);
            }
            if (statement is not Statement.Function function)
                continue;
            CheckTests(module, function.Body, isInFunction: true);
            if (!IsTest(function))
                continue;
            if (!isInFunction)
                Note(function.Name, function.Header);
            else if (function.Decorators.IsEmpty && module.Names.MembersOf(function.Name) is { Count: 0 })
                Report(function.Name, function.Header, "it is nested in another function; reduce its indentation");
        }

        void Note(string name, Span header)
        {
            if (!earlier.TryAdd(name, header))
                Report(name, earlier[name], "a later definition has the same name");
        }

        void Report(string name, Span header, string hint) =>
            module.Errors.Add(SourceErrorKind.SyntaxWarning, header, ErrorMessages.NeverRun(name), hint);
    }

    private static bool IsTest(Statement statement) =>
        statement is Statement.Function function && function.Name.StartsWith("test", StringComparison.Ordinal);
}
