using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;
using Iridium.Vm.Tests.Image;

namespace Iridium.Vm.Tests.Jit;

/// <summary>Runs one image on both engines with the same slices, and reports where they first differ.</summary>
internal static class EngineDifference
{
    private static readonly JitEngine Engine = new(hotFuel: int.MaxValue);

    /// <returns>Null if no difference was found.</returns>
    public static string? Of(VerifiedImage image, Limits limits, Random random, int slices = 60)
    {
        JitEngine.CompileAll(image, speculates: random.Next(4) > 0);
        var expected = new AssemblyMachine(image, limits);
        var actual = new AssemblyMachine(image, limits);
        var expectedEffects = new List<VmEffect>();
        var actualEffects = new List<VmEffect>();
        if (random.Next(4) == 0)
        {
            // No load instruction in the program has this constant.
            (int register, int value) = (random.Next(31), random.Next(-3, 90));
            expected.SetRegister(register, value);
            actual.SetRegister(register, value);
        }
        long longest = random.Next(3) switch
        {
            0 => 4,
            1 => 50,
            _ => 3000,
        };
        for (int slice = 0; slice < slices && !expected.State.Ended; slice++)
        {
            long fuel = 1 + random.NextInt64(longest);
            RunResult reference = Interpreter.Instance.Run(expected, fuel, expectedEffects);
            RunResult result = Engine.Run(actual, fuel, actualEffects);
            if (reference != result)
                return $"slice {slice} of fuel {fuel}: {reference} at {expected.ProgramCounter}, "
                    + $"but {result} at {actual.ProgramCounter}";
            if (Difference(expected, actual) is { } difference)
                return $"slice {slice} of fuel {fuel}: {difference}";
            if (expected.PendingRequest != actual.PendingRequest)
                return $"slice {slice}: {expected.PendingRequest} and {actual.PendingRequest}";
            if (!expectedEffects.SequenceEqual(actualEffects))
                return $"slice {slice}: other effects";
            if (expected.PendingRequest is not { } request)
                continue;
            HostReply reply = VerifierTests.AnyReply(request, random);
            expected.Reply(reply);
            actual.Reply(reply);
        }
        return null;
    }

    private static string? Difference(AssemblyMachine expected, AssemblyMachine actual)
    {
        if (Snapshot.Take(expected).AsSpan().SequenceEqual(Snapshot.Take(actual)))
            return null;
        return CrashReport.Of(expected, []).ToText() + "  but\n" + CrashReport.Of(actual, []).ToText();
    }
}
