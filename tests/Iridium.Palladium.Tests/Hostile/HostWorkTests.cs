using Iridium.Palladium.Debugging;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Tests.Upgrades;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// What the host does with a program's values outside the engine is bounded, however the values share their parts.
/// </summary>
public sealed class HostWorkTests
{
    [Theory]
    [InlineData("[[[]] * 1000] * 2000")]
    [InlineData("[{i * (2**61 - 1) for i in range(500)}] * 200")]
    [Trait("Category", "Long")]
    public void A_short_result_that_expands_in_the_client_is_rejected(string expression)
    {
        byte[] data = DataWriter.ToBytes(Evaluate(expression), maxBytes: 16 << 20);
        Assert.Contains(
            "too many values",
            Assert.Throws<InvalidCastException>(() => DataReader.ToHostValue(data)).Message
        );
    }

    [Theory]
    [InlineData("list")]
    [InlineData("type")]
    [InlineData("type('Order', (dict,), {})")]
    [InlineData("type('Order', (Exception,), {})")]
    public void A_sender_cannot_forge_an_object_of_a_built_in_type(string receiversClass)
    {
        byte[] data = DataWriter.ToBytes(Evaluate("type('Order', (), {})()"));
        var type = (ClassObject)Evaluate(receiversClass).Ref!;
        Assert.Same(Classes.Record, Classes.Of(DataReader.ToValue(Heap.Unlimited(), data, _ => type)));
    }

    [Fact]
    public void A_debugger_hashes_a_shared_string_once()
    {
        var contents = new WatchedContents(new UpgradedProgram("pass").Machine.Values);
        long shared = contents.Digest(Evaluate("['a' * 100_000] * 10"));
        Assert.InRange(contents.Cost, 100_000 / 64, 2 * 100_000 / 64);
        Assert.Equal(contents.Digest(Evaluate("['a' * (100_000 + 0 * i) for i in range(10)]")), shared);
    }

    [Fact]
    public void An_upgrade_does_not_pair_every_object_with_every_other()
    {
        const string Source = """
            def ring(length):
                lists = [[0] * 1000 for _ in range(length)]
                for index in range(length): lists[index - 1].append(lists[index])
                return lists[0]
            RING = ring(31)
            def reshape(): RING[:] = ring(30)
            """;
        var program = new UpgradedProgram(Source);
        Assert.Equal("None", program.Call("reshape"));
        Assert.Contains("exceeds the program's limits", program.Reject($"{Source}\nADDED = 1"));
    }

    private static Value Evaluate(string expression) =>
        PythonScript.Compile($"value = {expression}").Start().Get<Value>("value");

    [Fact]
    public void A_traceback_does_not_copy_the_strings_that_variables_are_appending_to()
    {
        string variables = string.Concat(
            Enumerable.Range(0, 100).Select(number => $"\n    v{number} = str(big)\n    v{number} += 'y'")
        );
        PythonProgram program = PythonScript
            .Compile($"def fail():\n    big = 'x' * 1_000_000{variables}\n    raise ValueError(len(v0))")
            .Start();
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Contains(
            "1000001",
            Assert.Throws<UncaughtException>(() => program.Call<object>("fail")).Message,
            StringComparison.Ordinal
        );
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 50 << 20);
    }
}
