using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Builds a module from a stub such as <c>host.pyi</c>. Each declaration, such as <c>def charge(customer: str, cents:
/// int) -&gt; str: ...</c>, becomes a function that calls the host function of that name.
/// </summary>
internal static class HostModule
{
    private const string CallHostFunction = "_ask_host";

    /// <param name="stub">The parsed stub.</param>
    /// <param name="name">The module's name.</param>
    public static Module Of(Module stub, string name)
    {
        var start = new Span(0, 0);
        var import = new Statement.ImportFrom(HostCallModule.Name, 0, [new ImportedName("ask", CallHostFunction, start)], start);
        return new Module([import, .. stub.Body.Select(statement => statement is Statement.Function function ? Fill(function, name) : statement)]);
    }

    private static Statement.Function Fill(Statement.Function function, string module)
    {
        Span span = function.Header;
        var arguments = ImmutableArray.CreateBuilder<Argument>();
        arguments.Add(new Argument(ArgumentKind.Positional, null, new Expression.Constant($"{module}.{function.Name}", span), span));
        foreach (Parameter parameter in function.Signature.Parameters)
        {
            ArgumentKind kind = parameter.Kind == ParameterKind.Star ? ArgumentKind.Star : ArgumentKind.Positional;
            arguments.Add(new Argument(kind, null, new Expression.Name(parameter.Name, span), span));
        }
        var call = new Expression.Call(new Expression.Name(CallHostFunction, span), arguments.ToImmutable(), span);
        // The annotations are only for editors.
        var signature = new Signature([.. function.Signature.Parameters.Select(parameter => parameter with { Annotation = null })], null);
        return function with { Signature = signature, Body = [new Statement.Return(call, span)] };
    }
}
