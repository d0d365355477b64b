using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Iridium.Analyzers;

/// <summary>Decides whether a program can choose the size of a value.</summary>
internal static class Sizes
{
    public static bool IsSpan(ITypeSymbol type) => type.Name is "Span" or "ReadOnlySpan";

    public static bool IsBigInteger(ITypeSymbol? type) => type?.Name == "BigInteger";

    /// <summary>Whether values of the type differ in size.</summary>
    public static bool Varies(ITypeSymbol? type) =>
        type is not null
        && (
            type is IArrayTypeSymbol
            || IsSpan(type)
            || IsBigInteger(type)
            || type.Name is "StringBuilder" or "MemoryStream" or "IEnumerable"
            || type.AllInterfaces.Any(implemented =>
                implemented.SpecialType == SpecialType.System_Collections_IEnumerable
            )
        );

    /// <summary>Whether the size of an expression's value has a bound that no program controls.</summary>
    public static bool IsBounded(IOperation? value) =>
        value is null
        || value.ConstantValue.HasValue
        || value switch
        {
            IConversionOperation conversion => IsBounded(conversion.Operand)
                && !(Varies(value.Type) && IsOwn(conversion.Operand.Type)),
            IArgumentOperation argument => IsBounded(argument.Value),
            _ when !Varies(value.Type) => true,
            IConditionalOperation choice => IsBounded(choice.WhenTrue) && IsBounded(choice.WhenFalse),
            ICoalesceOperation choice => IsBounded(choice.Value) && IsBounded(choice.WhenNull),
            ISwitchExpressionOperation choice => choice.Arms.All(arm => IsBounded(arm.Value)),
            IConditionalAccessOperation access => IsBounded(access.WhenNotNull),
            IInterpolatedStringOperation text => text.Parts.OfType<IInterpolationOperation>().All(IsBounded),
            IBinaryOperation { OperatorKind: BinaryOperatorKind.LeftShift } shift => IsBounded(shift.LeftOperand)
                && shift.RightOperand.ConstantValue.HasValue,
            IBinaryOperation binary => IsBounded(binary.LeftOperand) && IsBounded(binary.RightOperand),
            IUnaryOperation unary => IsBounded(unary.Operand),
            ICollectionExpressionOperation items => items
                .Elements.OfType<ISpreadOperation>()
                .All(spread => IsBounded(spread.Operand)),
            IArrayCreationOperation array => array.DimensionSizes.All(size => size.ConstantValue.HasValue),
            IImplicitIndexerReferenceOperation slice => IsBounded(slice.Instance),
            IArrayElementReferenceOperation element => IsTable(element.ArrayReference),
            IMemberReferenceOperation reference => IsTable(reference)
                || Annotations.Applies(Annotations.Bounded, reference.Member),
            IParameterReferenceOperation reference => Annotations.IsOn(Annotations.Bounded, reference.Parameter),
            ILocalReferenceOperation reference => IsBounded(reference),
            IInvocationOperation { TargetMethod: var method } call => Framework.Declares(method)
                ? !Framework.Amplifies(method) && IsBounded(call.Instance) && call.Arguments.All(IsBounded)
                : Annotations.Applies(Annotations.Bounded, method),
            IUtf8StringOperation or IDefaultValueOperation or IThrowOperation or IInlineArrayAccessOperation => true,
            _ => IsSpan(value.Type!)
                && value.Kind == OperationKind.None
                && value.ChildOperations.All(size => size.ConstantValue.HasValue),
        };

    /// <summary>A hole can also be any object, whose <c>ToString</c> decides the size, or have a width.</summary>
    public static bool IsBounded(IInterpolationOperation hole) =>
        IsBounded(hole.Expression)
        && (
            hole.Expression.ConstantValue.HasValue
            || Varies(hole.Expression.Type)
            || !IsOwn(hole.Expression.Type) && hole.Expression.Type is not { SpecialType: SpecialType.System_Object }
        );

    /// <summary>A local variable is bounded if its initializer is, and it is never assigned again.</summary>
    private static bool IsBounded(ILocalReferenceOperation reference)
    {
        IOperation body = reference;
        while (body.Parent is not null)
            body = body.Parent;
        IOperation? initializer = null;
        foreach (IOperation operation in body.Descendants())
        {
            if (operation is IVariableDeclaratorOperation declarator && IsLocal(declarator.Symbol))
                initializer = declarator.Initializer?.Value;
            else if (operation is ILocalReferenceOperation other && IsLocal(other.Local) && IsWritten(other))
                return false;
        }
        return initializer is not null
            && !initializer.Syntax.Span.Contains(reference.Syntax.Span)
            && IsBounded(initializer);

        bool IsLocal(ILocalSymbol local) => SymbolEqualityComparer.Default.Equals(local, reference.Local);
    }

    private static bool IsWritten(IOperation target) =>
        target.Parent switch
        {
            IAssignmentOperation assignment => assignment.Target == target,
            IArgumentOperation argument => argument.Parameter?.RefKind is RefKind.Ref or RefKind.Out,
            ITupleOperation tuple => IsWritten(tuple),
            _ => target.Parent is IIncrementOrDecrementOperation,
        };

    /// <summary>Static data is shared by all programs, so none of them decides its size.</summary>
    private static bool IsTable(IOperation value) => value is IMemberReferenceOperation { Member.IsStatic: true };

    private static bool IsOwn(ITypeSymbol? type) =>
        type is { TypeKind: not TypeKind.Enum } && type.ContainingAssembly is not null && !Framework.Declares(type);
}
