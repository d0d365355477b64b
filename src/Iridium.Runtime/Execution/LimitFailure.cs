using System.Globalization;
using Iridium.Palladium;
using Iridium.Runtime.Protocol;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Execution;

/// <summary>Says which limit a program on a node has exceeded, where, and how to raise it.</summary>
internal sealed class LimitFailure(RecordedLimits limits, string tenant)
{
    /// <summary>The limit of a call that <see cref="RuntimeExecutor.IsOvergrown"/>.</summary>
    public const string StoredBytes = "MaxStoredBytes";

    public const string FarOverStoredBytes =
        $"its tenant stores over four times its limit ({StoredBytes}). Store less, or raise the limit.";

    /// <param name="subject">What was aborted, as the start of a sentence.</param>
    /// <param name="keepsChanges">Whether the call was not undone.</param>
    /// <param name="effects">The sentence that lists what it has done outside the program.</param>
    /// <remarks>
    /// The line is in the traceback only: not every caller may see source code, and a plan compares the messages of two
    /// versions.
    /// </remarks>
    public CallResult Of(string subject, LimitException exceeded, bool keepsChanges = false, string effects = "")
    {
        string message =
            (
                exceeded.Limit == StoredBytes
                    ? $"{subject} was aborted: {FarOverStoredBytes}"
                    : MessageOf(subject, (Fault)exceeded.FaultCode)
            )
            + (keepsChanges ? " Variables stay as the call left them, and no finally block has run." : "")
            + effects;
        return CallResult.Failed(
            FailureKind.Limit,
            message,
            exceeded.Limit,
            exceeded.Location.Length > 0 ? $"{exceeded.Location}{message}\n" : ""
        );
    }

    /// <param name="fault">None for the fuel of a call.</param>
    public string MessageOf(string subject, Fault fault) =>
        $"{subject} was aborted: "
        + fault switch
        {
            Fault.HeapLimit => Needs(
                limits.HeapBytes,
                "bytes of memory",
                limits.HeapSource,
                "iridium.vm.max-heap-bytes",
                "Limits.Memory",
                limits.HeapSource == LimitSource.TenantMemory ? "max-memory-bytes" : "max-program-memory-bytes"
            ),
            Fault.OutputLimit => $"it prints more than {Count(limits.OutputBytes)} bytes (iridium.vm.output.total). "
                + $"Make it print less, or raise that setting in the node's configuration.",
            Fault.WorkLimit => $"one operation needs more than {Count(Vm.Isa.Limits.DefaultInstructionFuel)} fuel. "
                + $"That limit is fixed, so split the operation into smaller ones.",
            _ => Needs(
                limits.CallFuel,
                fault == Fault.FuelLimit ? "fuel between two waits" : "fuel",
                limits.FuelSource,
                "iridium.vm.max-call-fuel",
                "Limits.Fuel",
                "max-fuel-per-call"
            ),
        };

    private static string Count(long number) => number.ToString("N0", CultureInfo.InvariantCulture);

    /// <remarks>A tenant's limit replaces the node's, so the same command raises either.</remarks>
    private string Needs(long amount, string unit, LimitSource source, string ofNode, string ofTest, string ofTenant)
    {
        string setting = source switch
        {
            LimitSource.Node => ofNode,
            LimitSource.Test => ofTest,
            _ => $"the tenant's {ofTenant}",
        };
        string command = source == LimitSource.Test ? "" : $" with `iridium tenants limits {tenant} {ofTenant}=N`";
        return $"it needs more than {Count(amount)} {unit} ({setting}). Make it do less, or raise the limit{command}.";
    }
}
