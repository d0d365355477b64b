using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Iridium.Analyzers;

/// <summary>What a program can make an operation take.</summary>
internal enum Cost
{
    /// <summary>Memory of a size that depends on the operands.</summary>
    Allocation,

    /// <summary>Time that is known before the operation begins.</summary>
    Work,

    /// <summary>Time that is not known before the operation begins.</summary>
    OpenLoop,
}

/// <summary>Finds the operations whose cost depends on a program's data.</summary>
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
        OperationKind.Loop,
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
                ? (Cost.Work, property.Name)
                : null,
            ILoopOperation loop => OfLoop(loop),
            _ => null,
        };

    /// <summary>
    /// The result of a linear operator is no larger than its operands, so a charge for their time also bounds it.
    /// </summary>
    private static (Cost, string)? OfOperator(ITypeSymbol? type, BinaryOperatorKind kind) =>
        IsString(type) ? (Cost.Allocation, "String concatenation")
        : !Sizes.IsBigInteger(type) ? null
        : (
            kind
                is BinaryOperatorKind.Multiply
                    or BinaryOperatorKind.Divide
                    or BinaryOperatorKind.Remainder
                    or BinaryOperatorKind.LeftShift
                ? Cost.Allocation
                : Cost.Work,
            $"BigInteger.{kind}"
        );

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
                ? (Cost.Work, name)
                : null;
        }
        // Calls that the compiler generates are reported as the interpolation that they stand for.
        if (
            method.ContainingType.Name == "DefaultInterpolatedStringHandler"
            || isBounded && !Framework.Amplifies(method)
        )
            return null;
        if (
            method.Name is "StartsWith" or "EndsWith" or "SequenceEqual" or "Equals"
            && Sizes.IsBounded(arguments.LastOrDefault(IsData))
        )
            return null;
        return Framework.CostOf(method) is { } cost ? (cost, name) : null;

        static bool IsData(IArgumentOperation argument) => Sizes.Varies(argument.Parameter?.Type);
    }

    private static (Cost, string)? OfLoop(ILoopOperation loop) =>
        loop switch
        {
            IForEachLoopOperation each => Sizes.IsBounded(each.Collection) && Sizes.Varies(each.Collection.Type)
                ? null
                : (Cost.Work, "A loop"),
            IForLoopOperation { Condition: { } condition } when Limits(loop, condition) is { Length: > 0 } limits =>
                limits.Any(IsFixedLimit) ? null : (Cost.Work, "A loop"),
            IWhileLoopOperation { Condition: { } condition } when Limits(loop, condition).Length > 0 => (
                Cost.Work,
                "A loop"
            ),
            _ => (Cost.OpenLoop, "A loop without a counter"),
        };

    /// <summary>The comparisons of which each can end the loop.</summary>
    private static IEnumerable<IBinaryOperation> Comparisons(IOperation condition) =>
        condition switch
        {
            IBinaryOperation { OperatorKind: BinaryOperatorKind.ConditionalAnd } both => Comparisons(both.LeftOperand)
                .Concat(Comparisons(both.RightOperand)),
            IBinaryOperation
            {
                OperatorKind: BinaryOperatorKind.LessThan
                    or BinaryOperatorKind.LessThanOrEqual
                    or BinaryOperatorKind.GreaterThan
                    or BinaryOperatorKind.GreaterThanOrEqual,
            } comparison => [comparison],
            _ => [],
        };

    /// <summary>The comparisons that read a variable which the loop counts with.</summary>
    private static IBinaryOperation[] Limits(ILoopOperation loop, IOperation condition)
    {
        HashSet<string?> counters =
        [
            .. loop.Descendants()
                .Select(step =>
                    (
                        (step as IIncrementOrDecrementOperation)?.Target
                        ?? (step as ICompoundAssignmentOperation)?.Target
                    )?.Syntax.ToString()
                ),
        ];
        return
        [
            .. Comparisons(condition)
                .Where(comparison =>
                    comparison.Descendants().Any(operand => counters.Contains(operand.Syntax.ToString()))
                ),
        ];
    }

    private static bool IsFixedLimit(IBinaryOperation comparison) =>
        comparison.OperatorKind is BinaryOperatorKind.LessThan or BinaryOperatorKind.LessThanOrEqual
        && (
            comparison.RightOperand.ConstantValue.HasValue
            || comparison.RightOperand is IPropertyReferenceOperation { Property.Name: "Length", Instance: { } items }
                && Sizes.Varies(items.Type)
                && Sizes.IsBounded(items)
        );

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
