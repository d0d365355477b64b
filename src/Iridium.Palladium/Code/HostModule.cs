using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules;
using Iridium.Palladium.Linkage;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Builds a module from a stub such as <c>host.pyi</c>. Each declaration, such as <c>def charge(customer: str, cents:
/// int) -&gt; str: ...</c>, becomes a function that calls the host function of that name.
/// </summary>
internal static class HostModule
{
    /// <summary>The attribute of a stub's class that has the name under which the host has registered it.</summary>
    public const string ClassName = "__host_class__";

    /// <summary>Starts a comment that has a function's name and contract, which editors need not know.</summary>
    public const string ContractStart = "# contract: ";

    /// <summary>Starts such a comment for a type of events.</summary>
    public const string EventContractStart = ContractStart + "@";

    /// <summary>
    /// The functions of <see cref="HostCallModule"/>. Their aliases cannot collide with a host function's name or
    /// parameters.
    /// </summary>
    private static readonly string[] Natives = ["ask", "ask_async"];

    /// <param name="source">The stub's text.</param>
    public static Module Of(Module stub, string name, string source)
    {
        var start = new Span(0, 0);
        ImmutableArray<ImportedName> natives = [.. Natives.Select(one => new ImportedName(one, AliasOf(one), start))];
        ILookup<string, string> contracts = ContractsOf(source, ContractStart)
            .ToLookup(one => one.Name, one => $"\n{one.Text}");
        return new Module([
            // As in any stub, an annotation can name a class that comes later.
            new Statement.ImportFrom("__future__", 0, [new ImportedName("annotations", null, start)], start),
            new Statement.ImportFrom(HostCallModule.Name, 0, natives, start),
            .. stub.Body.Select(statement =>
                statement is Statement.Function function
                    ? Fill(function, name, source, contracts[function.Name].FirstOrDefault())
                    : statement
            ),
        ]);
    }

    /// <summary>Returns the signatures of the methods of host objects; null if the stub declares none.</summary>
    public static string? MethodsOf(Module stub, string source) =>
        HostSignatures.Format(
            from type in stub.Body.OfType<Statement.Class>()
            from assignment in type.Body.OfType<Statement.Assignment>()
            where assignment is { Targets: [Expression.Name { Id: ClassName }], Value: Expression.Constant }
            from method in type.Body.OfType<Statement.Function>()
            select (
                HostSignatures.NameOfMethod($"{((Expression.Constant)assignment.Value).Value}", method.Name),
                SignatureOf(method.Signature.Parameters.Skip(1), source)
            )
        );

    /// <summary>Returns the signatures of all events that a stub declares.</summary>
    public static IEnumerable<(string Name, string Signature)> EventsOf(string source) =>
        ContractsOf(source, EventContractStart)
            .Select(one => (HostSignatures.EventPrefix + one.Name, HostSignatures.EventStart + one.Text));

    /// <summary>Returns the rest of each line of a stub that has a given start.</summary>
    public static IEnumerable<string> CommentsOf(string source, string start) =>
        from line in source.Split('\n')
        where line.StartsWith(start, StringComparison.Ordinal)
        select line[start.Length..];

    private static IEnumerable<(string Name, string Text)> ContractsOf(string source, string start) =>
        CommentsOf(source, start).Select(line => line.TrimEnd().Split(' ', 2)).Select(parts => (parts[0], parts[^1]));

    private static string SignatureOf(IEnumerable<Parameter> parameters, string source)
    {
        return DeclaredParameter.Format(
            from one in parameters
            let type = DeclaredParameter.TypeOf(TextOf(one.Annotation))
            select new DeclaredParameter(one.Name, one.Kind == ParameterKind.Star, type, TextOf(one.Default))
        );

        string TextOf(Expression? part) => part is null ? "" : source[part.Span.Start..part.Span.End];
    }

    private static string AliasOf(string native) => $"_{native}_host";

    private static Statement.Function Fill(Statement.Function function, string module, string source, string? contract)
    {
        Span span = function.Header;
        Expression result = Request(function, module);
        // The annotations are never evaluated. The docstring records them; see HostSignatures.
        var recorded = new Expression.Constant(SignatureOf(function.Signature.Parameters, source) + contract, span);
        var signature = new Signature(
            [.. function.Signature.Parameters.Select(parameter => parameter with { Annotation = null })],
            null
        );
        return function with
        {
            Signature = signature,
            Body =
            [
                new Statement.Evaluation(recorded, span),
                new Statement.Return(function.IsAsync ? new Expression.Await(result, span) : result, span),
            ],
        };
    }

    private static Expression.Call Request(Statement.Function function, string module)
    {
        Span span = function.Header;
        var arguments = ImmutableArray.CreateBuilder<Argument>();
        arguments.Add(Argument.Positional(new Expression.Constant($"{module}.{function.Name}", span)));
        // The arguments of an async call are stored, which an ellipsis cannot be. As keywords, omitted ones can be left
        // out.
        bool usesKeywords =
            function.IsAsync && function.Signature.Parameters.All(parameter => parameter.Kind != ParameterKind.Star);
        foreach (Parameter parameter in function.Signature.Parameters)
        {
            ArgumentKind kind =
                parameter.Kind == ParameterKind.Star ? ArgumentKind.Star
                : usesKeywords ? ArgumentKind.Keyword
                : ArgumentKind.Positional;
            string? keyword = usesKeywords ? parameter.Name : null;
            arguments.Add(new Argument(kind, keyword, new Expression.Name(parameter.Name, span), span));
        }
        var native = new Expression.Name(AliasOf(function.IsAsync ? "ask_async" : "ask"), span);
        return new Expression.Call(native, arguments.ToImmutable(), span);
    }
}
