using System.Reflection;
using System.Runtime.CompilerServices;
using Xunit.Sdk;

[assembly: Iridium.Tests.TransactionBound]

namespace Iridium.Tests;

/// <summary>
/// Fails a test during which a transaction of any store has exceeded its bound, in this process or in one that it has
/// started. The store reports that in a file, so it does not matter what the transaction's caller does with errors.
/// </summary>
/// <remarks>A report does not name its test, so it also fails the tests that run at the same time.</remarks>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class TransactionBoundAttribute : BeforeAfterTestAttribute
{
    public const string Variable = "IRIDIUM_TEST_OVERSIZED_TRANSACTIONS";

    /// <summary>The operation with which the tests of the bound exceed it.</summary>
    public const string OnPurpose = "oversized on purpose";

    private static readonly string Folder = Path.Combine(Path.GetTempPath(), $"iridium-oversized-{Guid.NewGuid():N}");

    /// <summary>The reports that the latest test has seen. One that was written since, by a fixture, is new.</summary>
    private static string[] _seen = [];

    private string[] _earlier = [];

    public bool CountsOnPurpose { get; init; }

    [ModuleInitializer]
    internal static void Initialize()
    {
        Environment.SetEnvironmentVariable(Variable, Folder);
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            if (Directory.Exists(Folder))
                Directory.Delete(Folder, recursive: true);
        };
    }

    public override void Before(MethodInfo methodUnderTest) => _earlier = _seen;

    public override void After(MethodInfo methodUnderTest)
    {
        string[] files = _seen = Directory.Exists(Folder) ? Directory.GetFiles(Folder, "*.txt") : [];
        string[] reports =
        [
            .. files
                .Except(_earlier)
                .Select(File.ReadAllText)
                .Where(report => CountsOnPurpose || !report.Contains(OnPurpose, StringComparison.Ordinal)),
        ];
        if (reports.Length > 0)
            throw new XunitException($"During this test, or one beside it: {string.Join("\n", reports.Take(3))}");
    }
}
