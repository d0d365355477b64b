using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Iridium.Analyzers;

/// <summary>
/// The function that contains an operation. A lambda or local function is part of the function around it, unless it is
/// a native function. Those run for programs although the tables that hold them are built once, so neither the charges
/// nor the attributes around them apply.
/// </summary>
internal sealed class Function
{
    private readonly IOperation _body;
    private readonly List<ISymbol> _symbols = [];

    public Function(IOperation operation, ISymbol member)
    {
        bool mayEscape = false;
        for (_body = operation; ; _body = _body.Parent)
        {
            IMethodSymbol? nested = (_body as IAnonymousFunctionOperation)?.Symbol
                ?? (_body as ILocalFunctionOperation)?.Symbol;
            if (nested is not null)
                _symbols.Add(nested);
            if (nested is { Parameters.Length: 1 } && nested.Parameters[0].Type.Name == "NativeCall")
                return;
            mayEscape |= _body is IAnonymousFunctionOperation && !Framework.IsGiven(_body);
            if (_body.Parent is null)
                break;
        }
        _symbols.AddRange(Annotations.Scopes(member));
        RunsOnce =
            !mayEscape
            && member.IsStatic
            && member is IFieldSymbol or IPropertySymbol or IMethodSymbol { MethodKind: MethodKind.StaticConstructor };
    }

    /// <summary>Whether the code initializes a static member, so that no program's data can reach it.</summary>
    public bool RunsOnce { get; }

    /// <summary>Whether the code visits fields for a recount or a snapshot, which charge for each object.</summary>
    public bool VisitsFields =>
        _symbols
            .OfType<IMethodSymbol>()
            .Any(method =>
                method.Parameters.Any(parameter => parameter.Type.Name is "IFieldVisitor" or "ObjectVisitor")
            );

    public bool Has(string attribute) => _symbols.Any(symbol => Annotations.IsOn(attribute, symbol));

    /// <summary>
    /// Whether the operation follows a charge in the source, or is in a lambda that a metered primitive calls.
    /// </summary>
    public bool ChargesBefore(IOperation operation, Func<IOperation, bool> isCharge) =>
        _body
            .Descendants()
            .Any(other =>
                isCharge(other) && other.Syntax.Span.End <= operation.Syntax.Span.End
                || Charges.Is(other)
                    && other.Syntax.Span.Contains(operation.Syntax.Span)
                    && IsInLambda(operation, other)
            );

    private static bool IsInLambda(IOperation? inner, IOperation outer) =>
        inner is not null
        && inner != outer
        && (inner is IAnonymousFunctionOperation || IsInLambda(inner.Parent, outer));
}
