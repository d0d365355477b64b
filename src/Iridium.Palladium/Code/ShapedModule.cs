using System.Collections.Immutable;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Converts a script written for a platform into a plain module. See <see cref="ProgramShape"/>.</summary>
internal static class ShapedModule
{
    private const string ShapeParameter = "shape";

    /// <summary>The module of <see cref="ProgramShape.Prelude"/>.</summary>
    public const string Prelude = "_platform";

    private static readonly Span NoSpan = new(0, 0);

    /// <exception cref="ArgumentException">The shape is invalid.</exception>
    public static Module Of(Module script, ProgramShape shape)
    {
        ImmutableArray<Statement> body = script.Body;
        if (shape.Entry.Length > 0 && Statement.AllIn(body).Any(statement => statement is Statement.Return))
            body = [Wrap(body, shape.Entry)];
        if (shape.Prelude.Length > 0)
            body = [new Statement.ImportFrom(Prelude, 0, [], NoSpan), .. body];
        return new Module(body);
    }

    /// <exception cref="ArgumentException">The prelude has errors.</exception>
    public static SourceModule ReadPrelude(ProgramShape shape)
    {
        SourceModule module = SourceModule.Read(
            Prelude,
            new SourceText(shape.Prelude, "<platform>"),
            isOfLibrary: true
        );
        return module.Errors.Count == 0
            ? module
            : throw InvalidShape($"ProgramShape.Prelude has an error: {module.Errors.Sorted()[0]}");
    }

    /// <summary>Whether an exception reports the host's own mistake in a <see cref="ProgramShape"/>.</summary>
    public static bool IsInvalidShape(Exception exception) =>
        exception is ArgumentException { ParamName: ShapeParameter };

    private static ArgumentException InvalidShape(string message, string parameter = ShapeParameter) =>
        new(message, parameter);

    private static Statement.Function Wrap(ImmutableArray<Statement> body, string entry)
    {
        var errors = new ErrorList(new SourceText($"def {entry}: pass", "<platform>"));
        if (Parser.Parse(errors).Body is not [Statement.Function function] || errors.Count > 0)
            throw InvalidShape(
                $"ProgramShape.Entry is '{entry}', but must be a function signature, such as 'rule(event)'."
            );
        ImmutableArray<Parameter> parameters =
        [
            .. function.Signature.Parameters.Select(parameter => parameter with { Span = NoSpan, Annotation = null }),
        ];
        return function with
        {
            Signature = new Signature(parameters, null),
            Body = body,
            Header = NoSpan,
            Span = NoSpan,
        };
    }
}
