using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Iridium.Analyzers;

/// <summary>
/// Reports code that runs on behalf of a program, and allocates without charging it. The rule is off by default;
/// <c>.editorconfig</c> files say where it applies.
/// </summary>
/// <remarks>
/// The analyzer knows whether a function charges, but not whether the amount is right. The sweep tests that.
/// </remarks>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class MeteringAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor Rule = new(
        "IR0001",
        "Allocate through the meter",
        "{0} allocates without charging; use a primitive of Metered, charge for the memory first, or mark the function "
            + "[Bounded] or [ChargedByCaller]",
        "Metering",
        DiagnosticSeverity.Error,
        isEnabledByDefault: false
    );

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => [Rule];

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
        var function = new Function(operation, context.ContainingSymbol);
        if (function.RunsOnce || function.VisitsFields)
            return;
        if (function.Has(Annotations.Bounded) || function.Has(Annotations.ChargedByCaller))
            return;
        if (!function.ChargesBefore(operation, cost == Cost.Allocation ? Charges.IsForMemory : Charges.Is))
            context.ReportDiagnostic(Diagnostic.Create(Rule, operation.Syntax.GetLocation(), what));
    }
}
