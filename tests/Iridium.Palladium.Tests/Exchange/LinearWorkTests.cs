using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>
/// Where CPython's time is linear in <c>n</c>, so is the fuel. <c>linear_work.py</c> has one function for each idiom.
/// </summary>
public sealed class LinearWorkTests
{
    private const int Size = 400;

    private static readonly string Source = File.ReadAllText(
        Path.Combine(AppContext.BaseDirectory, "Exchange", "linear_work.py")
    );

    private static readonly Lazy<VerifiedImage> Image = new(() =>
    {
        PythonScript script = PythonScript.Compile(Source);
        return Verifier
            .Verify(
                script.Image ?? throw new InvalidScriptException(script.Errors),
                Vm.Isa.Limits.Default,
                StandardLibrary.Instance
            )
            .Image!;
    });

    public static TheoryData<string> Idioms =>
        [
            .. from line in Source.Split('\n')
            where line.StartsWith("def ", StringComparison.Ordinal)
            select line[4..line.IndexOf('(')],
        ];

    /// <summary>
    /// Quadratic work would cost sixteen times as much. The bound leaves room for a logarithm, and for tables that grow
    /// in steps.
    /// </summary>
    [Trait("Category", "Long")]
    [Theory]
    [MemberData(nameof(Idioms))]
    public void Four_times_the_work_costs_about_four_times_the_fuel(string idiom)
    {
        var machine = new PythonMachine(Image.Value, new Vm.Isa.Limits { HeapBytes = 1 << 30 });
        Finish(machine);
        (long small, long large) = (FuelOf(Size), FuelOf(4 * Size));
        Assert.True(
            large < 5.5 * small,
            $"{idiom} costs {small} fuel for n = {Size}, and {large} for four times that."
        );

        long FuelOf(long size)
        {
            long before = machine.FuelUsed;
            machine.Begin(machine.Values.FindVariable(idiom), [size]);
            Finish(machine);
            return machine.FuelUsed - before;
        }
    }

    private static void Finish(PythonMachine machine)
    {
        while (!machine.State.Ended)
        {
            Interpreter.Instance.Run(machine, 1_000_000, []);
            if (machine.PendingRequest is { } request)
                machine.Reply(Library.ScriptRunner.ReplyTo(request, 1));
        }
        if (machine.State.Stop != Stop.Halted)
            Assert.Fail(PythonTraceback.Of(machine));
    }
}
