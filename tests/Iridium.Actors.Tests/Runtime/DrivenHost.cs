using System.Collections.Concurrent;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>
/// The host functions of a <see cref="DrivenProgram"/>. <c>host.charge(what)</c> counts its calls,
/// <c>host.flaky(what)</c> fails in each attempt, and <c>host.approved()</c> waits for a decision that never comes.
/// </summary>
internal sealed class DrivenHost
{
    private static readonly ConcurrentDictionary<string, VerifiedImage> Images = [];

    private int _charges;

    public DrivenHost() =>
        Functions = new HostFunctions()
            .Add("charge", (string what) => ++_charges)
            .Add("approved", () => { })
            .Add(
                "flaky",
                int (string what) => throw new IOException(),
                new HostFunctionOptions { Retry = new RetryPolicy { InitialDelay = TimeSpan.FromSeconds(5) } }
            );

    public HostFunctions Functions { get; set; }

    /// <param name="source">Assembly if it starts with <c>.data</c>; otherwise Python.</param>
    public static VerifiedImage Compile(string source) =>
        Images.GetOrAdd(source, _ =>
            source.StartsWith(".data", StringComparison.Ordinal)
                ? Verifier.Verify(Assembler.Assemble(source).Image!).Image!
                : PythonScript.Compile(source, "program.py", host: new DrivenHost().Functions).Verified
        );

    public HostResultData Call(HostCallRequest.HostFunction function, IdempotencyKey key) =>
        function.Name.EndsWith("approved", StringComparison.Ordinal)
            ? HostResultData.Deferred(TimeSpan.FromDays(1)) with
            {
                IsUndecided = true,
            }
            : HostCalls
                .CallAsync(
                    Functions,
                    function,
                    new HostCallContext(key),
                    RuntimeOptions.DefaultHeapBytes,
                    CancellationToken.None
                )
                .GetAwaiter()
                .GetResult();
}
