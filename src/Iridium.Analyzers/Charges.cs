using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Iridium.Analyzers;

/// <summary>Recognizes the calls that charge a program.</summary>
internal static class Charges
{
    private static readonly string[] MeterPrefixes = ["Work", "Take", "TryTake"];

    /// <summary>
    /// Whether it calls the meter, a metered primitive, or a function whose name begins with <c>Charge</c>.
    /// </summary>
    public static bool Is(IOperation operation) =>
        operation is IInvocationOperation { TargetMethod: var method }
        && OwnerOf(method) switch
        {
            _ when method.Name.StartsWith("Charge", StringComparison.Ordinal) => true,
            "Meter" => MeterPrefixes.Any(prefix => method.Name.StartsWith(prefix, StringComparison.Ordinal)),
            "NativeCall" => method.Name is "Work" or "Memory" or "Name",
            "Metered" => true,
            _ => false,
        };

    /// <summary>Whether it charges for memory that the function then allocates itself.</summary>
    public static bool IsForMemory(IOperation operation) =>
        operation is IInvocationOperation { TargetMethod: var method }
        && (OwnerOf(method), method.Name)
            is
                ("Meter", "Take" or "TryTake" or "TakeScratch" or "TryTakeFreely" or "TakeFromRoom")
                or
                ("Metered", "Reserve")
                or
                ("NativeCall", "Memory")
                or
                ("IntegerArithmetic", "Charge");

    /// <summary>The members of an extension block belong to a nested type without a name.</summary>
    private static string OwnerOf(IMethodSymbol method) =>
        (method.ContainingType.IsExtension ? method.ContainingType.ContainingType : method.ContainingType).Name;
}
