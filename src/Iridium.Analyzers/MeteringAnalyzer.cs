using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Iridium.Analyzers;

/// <summary>
/// Reports code that runs on behalf of a program, and allocates or loops without charging it. The rules are off by
/// default; <c>.editorconfig</c> files say where they apply.
/// </summary>
/// <remarks>
/// The analyzer knows whether a function charges, but not whether the amount is right. The sweep tests that.
/// </remarks>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class MeteringAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor Allocation = Rule(
        "IR0001",
        "Allocate through the meter",
        "{0} allocates without charging; use a primitive of Metered, or mark the function [Bounded], [Prepaid] "
            + "or [ChargedByCaller]"
    );

    private static readonly DiagnosticDescriptor Work = Rule(
        "IR0002",
        "Charge for work before doing it",
        "{0} takes time that depends on its data; charge first, or mark the function [Bounded] or [ChargedByCaller]"
    );

    private static readonly DiagnosticDescriptor OpenLoop = Rule(
        "IR0003",
        "Charge inside a loop that has no counter",
        "{0} might never end; charge inside it, or mark the function [Bounded], [Prepaid] or [ChargedByCaller]"
    );

    private static readonly DiagnosticDescriptor NotPrepaid = Rule(
        "IR0004",
        "A prepaid function must charge",
        "{0} is in a [Prepaid] function, but nothing is charged before it"
    );

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics =>
        [Allocation, Work, OpenLoop, NotPrepaid];

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Analyze, Costs.Kinds);
    }

    private static void Analyze(OperationAnalysisContext context)
    {
        IOperation operation = context.Operation;
        if (Costs.Of(operation) is not var (cost, what))
            return;
        if (RuleBrokenBy(operation, cost, new Function(operation, context.ContainingSymbol)) is { } rule)
            context.ReportDiagnostic(Diagnostic.Create(rule, operation.Syntax.GetLocation(), what));
    }

    private static DiagnosticDescriptor? RuleBrokenBy(IOperation operation, Cost cost, Function function)
    {
        if (function.RunsOnce || function.VisitsFields)
            return null;
        bool isExempt =
            function.Has(Annotations.Bounded)
            || function.Has(Annotations.Amortized)
            || function.Has(Annotations.ChargedByCaller);
        if (isExempt)
            return null;
        if (operation is ILoopOperation && Charges.AnyIn(operation))
            return null;
        bool isCharged = function.ChargesBefore(operation);
        if (function.Has(Annotations.Prepaid))
            return isCharged ? null : NotPrepaid;
        return cost switch
        {
            Cost.Allocation => Allocation,
            Cost.OpenLoop => OpenLoop,
            _ => isCharged ? null : Work,
        };
    }

    private static DiagnosticDescriptor Rule(string id, string title, string message) =>
        new(id, title, message, "Metering", DiagnosticSeverity.Error, isEnabledByDefault: false);
}
