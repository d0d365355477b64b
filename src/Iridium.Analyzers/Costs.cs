using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Iridium.Analyzers;

/// <summary>How an operation takes memory of a size that depends on its operands.</summary>
internal enum Cost
{
    /// <summary>It allocates.</summary>
    Allocation,

    /// <summary>It calls a function that leaves the charge to its caller.</summary>
    Delegated,
}

/// <summary>Finds the operations whose memory depends on a program's data.</summary>
internal static class Costs
{
    public static readonly ImmutableArray<OperationKind> Kinds =
    [
        OperationKind.InterpolatedString,
        OperationKind.Binary,
        OperationKind.CompoundAssignment,
        OperationKind.ImplicitIndexerReference,
        OperationKind.ArrayElementReference,
        OperationKind.ArrayCreation,
        OperationKind.Spread,
        OperationKind.Invocation,
        OperationKind.ObjectCreation,
        OperationKind.PropertyReference,
    ];

    /// <returns>The cost and a name for the operation, or null if its cost has a bound.</returns>
    public static (Cost Cost, string What)? Of(IOperation operation) =>
        operation switch
        {
            { ConstantValue.HasValue: true } => null,
            IInterpolatedStringOperation text => IsUnboundedText(text)
                ? (Cost.Allocation, "String interpolation")
                : null,
            IBinaryOperation binary => Sizes.IsBounded(binary) || IsPartOfConcatenation(binary)
                ? null
                : OfOperator(binary.Type, binary.OperatorKind),
            ICompoundAssignmentOperation update => OfOperator(update.Type, update.OperatorKind),
            IImplicitIndexerReferenceOperation slice => IsString(slice.Type)
            && !Sizes.IsBounded(slice.Instance)
            && slice.Argument.Type?.Name == "Range"
                ? (Cost.Allocation, "A range of a string")
                : null,
            IArrayElementReferenceOperation slice => slice.Indices[0].Type?.Name == "Range"
            && !Sizes.IsBounded(slice.ArrayReference)
                ? (Cost.Allocation, "A range of an array")
                : null,
            IArrayCreationOperation => Sizes.IsBounded(operation) ? null : (Cost.Allocation, "A new array"),
            ISpreadOperation spread => Sizes.IsBounded(spread.Operand) ? null : (Cost.Allocation, "A spread"),
            IInvocationOperation call => OfCall(call.TargetMethod, call.Instance, call.Arguments),
            IObjectCreationOperation { Constructor: { } constructor } creation => OfCall(
                constructor,
                null,
                creation.Arguments
            ),
            IPropertyReferenceOperation { Property: var property } => Annotations.IsOn(
                Annotations.ChargedByCaller,
                property
            )
                ? (Cost.Delegated, property.Name)
                : null,
            _ => null,
        };

    /// <summary>The result of any other operator of big integers is no larger than its operands.</summary>
    private static (Cost, string)? OfOperator(ITypeSymbol? type, BinaryOperatorKind kind) =>
        IsString(type) ? (Cost.Allocation, "String concatenation")
        : Sizes.IsBigInteger(type)
        && kind
            is BinaryOperatorKind.Multiply
                or BinaryOperatorKind.Divide
                or BinaryOperatorKind.Remainder
                or BinaryOperatorKind.LeftShift
            ? (Cost.Allocation, $"BigInteger.{kind}")
        : null;

    private static (Cost, string)? OfCall(
        IMethodSymbol method,
        IOperation? receiver,
        ImmutableArray<IArgumentOperation> arguments
    )
    {
        string name = $"{method.ContainingType.Name}.{method.Name}";
        bool isBounded = Sizes.IsBounded(receiver) && arguments.All(Sizes.IsBounded);
        if (!Framework.Declares(method))
        {
            // A function that is given data is charged for by the size of that data.
            bool takesData = arguments.Any(argument => Sizes.Varies(argument.Parameter?.Type));
            return Annotations.Applies(Annotations.ChargedByCaller, method) && !(takesData && isBounded)
                ? (Cost.Delegated, name)
                : null;
        }
        // Calls that the compiler generates are reported as the interpolation that they stand for.
        if (
            method.ContainingType.Name == "DefaultInterpolatedStringHandler"
            || isBounded && !Framework.Amplifies(method)
        )
            return null;
        return Framework.Allocates(method) ? (Cost.Allocation, name) : null;
    }

    /// <summary>The handlers of the VM charge or truncate, so only text that the framework builds counts.</summary>
    private static bool IsUnboundedText(IInterpolatedStringOperation text)
    {
        IOperation whole = text;
        while (whole.Parent is IInterpolatedStringAdditionOperation)
            whole = whole.Parent;
        if (whole.Parent is not IInterpolatedStringHandlerCreationOperation handler)
            return !Sizes.IsBounded(text);
        return Framework.Declares(handler.Type!)
            && text.Parts.OfType<IInterpolatedStringAppendOperation>()
                .Any(part => part.AppendCall is IInvocationOperation append && !append.Arguments.All(Sizes.IsBounded));
    }

    private static bool IsString(ITypeSymbol? type) => type?.SpecialType == SpecialType.System_String;

    private static bool IsPartOfConcatenation(IOperation operation) =>
        operation.Parent is IBinaryOperation && IsString(operation.Parent.Type);
}
