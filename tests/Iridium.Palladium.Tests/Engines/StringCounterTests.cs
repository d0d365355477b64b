using Iridium.Palladium.Library;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Engines;

public sealed class StringCounterTests
{
    [Fact]
    public void Each_string_counts_once_although_the_garbage_collector_moves_it()
    {
        ProgramCode program = Verifier
            .Verify(PythonScript.Compile("print('a constant')").Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance)
            .Image!.Values!;
        var counter = new StringCounter(program);
        var strings = new List<string>
        {
            program.Constants.Single(constant => constant.String == "a constant").String!,
        };
        for (int round = 0; round < 10; round++)
        {
            // The garbage between the strings makes the collector compact them.
            strings.AddRange(Enumerable.Range(0, 600).Select(_ => new string('a', 300)[..10]));
            strings.ForEach(counter.Add);
            GC.Collect(1, GCCollectionMode.Forced, blocking: true, compacting: true);
        }
        Assert.Equal((6000, 6000 * ValueMachine.StringBytes(10)), (counter.Count, counter.Bytes));
    }
}
