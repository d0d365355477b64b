using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>
/// The host of one program in the <see cref="CrashingWorld"/>. Its function <c>host.charge(what)</c> returns another
/// number each time, and checks that each <c>what</c> has exactly one idempotency key and each key one <c>what</c>.
/// </summary>
internal sealed class SimulatedHost
{
    /// <summary>Charging this crashes the node.</summary>
    public const string Poison = "poison";

    private static readonly ConcurrentDictionary<string, VerifiedImage> Images = [];

    private static readonly ConditionalWeakTable<VerifiedImage, VerifiedImage> Reloaded = [];

    private readonly Dictionary<string, IdempotencyKey> _keys = [];
    private (IdempotencyKey Key, string What) _latest;
    private int _calls;

    public SimulatedHost() =>
        Functions = new HostFunctions()
            .Add("charge", (IdempotencyKey key, string what) =>
            {
                _latest = (key, what);
                return ++_calls;
            })
            .Add(
                "flaky",
                int (IdempotencyKey key, string what) =>
                {
                    _latest = (key, what);
                    throw new IOException();
                },
                new HostFunctionOptions { Retry = new RetryPolicy { InitialDelay = TimeSpan.FromSeconds(5) } }
            );

    public HostFunctions Functions { get; }

    /// <summary>What was charged, in order and without repetitions.</summary>
    public string Charged => string.Join(" ", _keys.Keys);

    /// <param name="source">Assembly if it starts with <c>.data</c>; otherwise Python.</param>
    public VerifiedImage Compile(string source) =>
        Images.GetOrAdd(source, _ =>
            source.StartsWith(".data", StringComparison.Ordinal)
                ? Verifier.Verify(Assembler.Assemble(source).Image!).Image!
                : Verifier
                    .Verify(
                        PythonScript.Compile(source, "program.py", host: Functions).Image!,
                        Vm.Isa.Limits.Default,
                        StandardLibrary.Instance
                    )
                    .Image!
        );

    public static VerifiedImage Reload(VerifiedImage image) =>
        Reloaded.GetValue(image, _ =>
            Verifier.Verify(image.ToBytes(), Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!
        );

    /// <returns>Null if the node crashes.</returns>
    public HostResultData? Perform(ProgramEffect.CallHost call)
    {
        HostResultData result = HostCalls
            .CallAsync(
                Functions,
                Assert.IsType<HostCallRequest.HostFunction>(call.Request),
                new HostCallContext(new IdempotencyKey(call.Key)),
                RuntimeOptions.DefaultHeapBytes,
                CancellationToken.None
            )
            .GetAwaiter()
            .GetResult();
        Assert.Equal(result.Retry is null ? "" : "flaky() failed", result.Message);
        (IdempotencyKey key, string what) = _latest;
        _keys.TryAdd(what, key);
        Assert.Equal(_keys[what], key);
        Assert.Equal([what], _keys.Where(one => one.Value == key).Select(one => one.Key));
        return what == Poison ? null : result;
    }
}
