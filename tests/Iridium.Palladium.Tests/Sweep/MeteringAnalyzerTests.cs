using Iridium.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// The analyzer rejects each way of allocating without a charge, and accepts the metered one. Starting the C# compiler
/// takes seconds.
/// </summary>
[Trait("Category", "Long")]
public sealed class MeteringAnalyzerTests
{
    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Where(file =>
                Path.GetFileName(file) is var name
                && (name.StartsWith("System.", StringComparison.Ordinal) || name == "Iridium.Vm.dll")
            )
            .Select(file => MetadataReference.CreateFromFile(file)),
    ];

    [Theory]
    [InlineData("_ = $\"<{text}>\";", "IR0001")]
    [InlineData("meter.Work(1); _ = text + \"!\";", "IR0001")]
    [InlineData("_ = text[1..];", "IR0001")]
    [InlineData("_ = text.Normalize();", "IR0001")]
    [InlineData("_ = new byte[count];", "IR0001")]
    [InlineData("_ = new string('a', count);", "IR0001")]
    [InlineData("char[] copy = [.. text];", "IR0001")]
    [InlineData("new List<int>().Add(1);", "IR0001 IR0001")]
    [InlineData("meter.Work(1); _ = number * number;", "IR0001")]
    [InlineData("_ = BigInteger.One << count;", "IR0001")]
    [InlineData("_ = meter.Interpolate($\"<{text}>\");", "")]
    [InlineData("throw new ProgramError(ErrorKind.ValueError, $\"invalid: {text}\");", "")]
    [InlineData("_ = $\"{count} of {Classes.Int.Name}\";", "")]
    [InlineData("string name = Classes.Int.Name; name = text; _ = name + \"!\";", "IR0001")]
    [InlineData("_ = meter.NewString(count, text, static (room, text) => text.CopyTo(room));", "")]
    [InlineData("_ = text.IndexOf('a');", "")]
    [InlineData("meter.Take(text.Length); _ = text[1..];", "")]
    [InlineData("_ = text[1..]; meter.Take(text.Length);", "IR0001")]
    [InlineData(
        "Copy(text); [ChargedByCaller(\"the length\")] static string Copy(string part) => part[1..];",
        "IR0001"
    )]
    [InlineData("[Bounded(\"It builds a table.\")] Native Make() => (ref call) => call.String(0)[1..];", "IR0001")]
    [InlineData("meter.Take(1); Native native = (ref call) => call.String(0)[1..];", "IR0001")]
    public async Task Unmetered_code_is_reported(string statements, string expected)
    {
        var analyzer = new MeteringAnalyzer();
        string source = $$"""
            using System; using System.Collections.Generic; using System.Numerics; using Iridium.Vm.Values;
            static class Library { static void Run(Meter meter, string text, int count, BigInteger number) { {{statements}} } }
            """;
        CSharpCompilationOptions options = new CSharpCompilationOptions(
            OutputKind.DynamicallyLinkedLibrary
        ).WithSpecificDiagnosticOptions(
            analyzer.SupportedDiagnostics.Select(rule => KeyValuePair.Create(rule.Id, ReportDiagnostic.Error))
        );
        IEnumerable<Diagnostic> diagnostics = await CSharpCompilation
            .Create("Iridium.Palladium", [CSharpSyntaxTree.ParseText(source)], References, options)
            .WithAnalyzers([analyzer])
            .GetAllDiagnosticsAsync();
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                diagnostics
                    .Where(found => found.Severity == DiagnosticSeverity.Error || found.Id == "AD0001")
                    .Select(found => found.Id)
            )
        );
    }
}
