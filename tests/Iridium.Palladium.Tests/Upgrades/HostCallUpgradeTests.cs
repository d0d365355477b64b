namespace Iridium.Palladium.Tests.Upgrades;

/// <summary>The parameters of a host function change between two versions of a program that is waiting.</summary>
public sealed class HostCallUpgradeTests
{
    private static readonly HostFunctions Original = new HostFunctions().Add("move", (int source, int target) => "");

    private static readonly HostFunctions Swapped = new HostFunctions().Add("move", (int target, int source) =>
        $"{source} to {target}"
    );

    private static readonly HostFunctions Renamed = new HostFunctions().Add(
        "move",
        (int source, [FormerName("target")] int receiver) => $"{source} to {receiver}"
    );

    [Theory]
    [InlineData("move", "held(1, 2)")]
    [InlineData("partial(move, 1)", "held(2)")]
    [InlineData("Job(move)", "held.action(1, 2)")]
    [InlineData("move", "start(held)")]
    public void A_function_that_the_state_holds_keeps_the_order_of_its_parameters(string held, string call)
    {
        string source = SourceOf(held, call);
        PythonProgram program = Begin(source);

        program.Upgrade(PythonScript.Compile(source, host: Swapped));
        program.Upgrade(PythonScript.Compile($"{source}\nadded = 1", host: Swapped));

        Assert.Equal("1 to 2", program.Call<string>("finish"));
    }

    [Theory]
    [InlineData("host", "held.move(1, 2)")]
    [InlineData("None", "None; import host as api; yield api.move(1, 2)")]
    [InlineData("None", "None; from host import move as f; yield f(1, 2)")]
    [InlineData("None", "ACTIONS['move'](1, 2)")]
    public void Unfinished_code_that_would_find_the_new_function_is_not_upgraded(string held, string call) =>
        AssertRejected(SourceOf(held, call), Swapped);

    [Theory]
    [InlineData("None", "move(1, 2)")]
    [InlineData("move", "held(1, target=2)")]
    public void A_parameter_with_a_former_name_keeps_its_position(string held, string call)
    {
        string source = SourceOf(held, call);
        PythonProgram program = Begin(source);

        Assert.Empty(program.Upgrade(PythonScript.Compile(source, host: Renamed)).Warnings);
        Assert.Equal("1 to 2", program.Call<string>("finish"));
    }

    [Theory]
    [InlineData("move(1, 2)")]
    [InlineData("host.move(1, 2)")]
    [InlineData("move(1, target=2)")]
    [InlineData("move(*[1, 2])")]
    [InlineData("start(host.move)")]
    public void Unfinished_code_keeps_the_functions_that_it_has_imported_through_several_upgrades(string call)
    {
        PythonProgram program = Begin(SourceOf("None", call));

        foreach (HostFunctions release in (HostFunctions[])[Swapped, Renamed, Swapped])
            program.Upgrade(PythonScript.Compile(SourceOf("None", "None"), host: release));

        Assert.Equal("1 to 2", program.Call<string>("finish"));
    }

    [Theory]
    [InlineData("move(1, 2)", "no longer has the parameter 'target'")]
    [InlineData("host.move(source=1, target=2)", "no longer has the parameter 'target'")]
    public void Unfinished_code_gets_HostError_from_a_function_that_no_longer_fits(string call, string change)
    {
        PythonProgram program = Begin(SourceOf("None", call));
        HostFunctions next = new HostFunctions().Add("move", (int source, int sum) => "");

        program.Upgrade(PythonScript.Compile(SourceOf("None", "None"), host: next));

        var failure = Assert.Throws<UncaughtException>(() => program.Call<string>("finish"));
        Assert.EndsWith("HostError", failure.Type);
        Assert.Contains(change, failure.Message);
    }

    [Fact]
    public void Unfinished_code_keeps_the_functions_of_a_package()
    {
        const string source = """
            import bank.accounts
            def flow():
                yield
                yield bank.accounts.move(1, 2)
            waiting = None
            def begin():
                global waiting
                waiting = flow()
                next(waiting)
            def finish(): return next(waiting)
            """;
        HostFunctions before = new HostFunctions().Add("bank.accounts.move", (int a, int b) => "");
        HostFunctions after = new HostFunctions().Add("bank.accounts.move", (int b, int a) => $"{a} to {b}");
        PythonProgram program = PythonScript.Compile(source, host: before).Start();
        program.Call("begin");

        program.Upgrade(PythonScript.Compile(source, host: after));

        Assert.Equal("1 to 2", program.Call<string>("finish"));
    }

    [Fact]
    public void The_import_at_the_top_of_a_waiting_script_is_no_obstacle()
    {
        const string source = """
            from host import move
            if __name__ == "__main__":
                input()
                move(source=1, target=2)
            """;
        var program = new UpgradedProgram(source, isScript: true, host: Original) { Host = Swapped };

        Assert.Contains(program.Upgrade(source).Warnings, warning => warning.Contains("host.move()"));
    }

    private static string SourceOf(string held, string call) =>
        $$"""
            import host, iridium
            from functools import partial
            from host import move
            ACTIONS = {'move': move}
            class Job:
                def __init__(self, action): self.action = action
            async def start(f): return await iridium.call(f, 1, 2)
            def flow(held):
                yield
                yield {{call}}
            waiting = None
            def begin():
                global waiting
                waiting = flow({{held}})
                next(waiting)
            async def finish():
                result = next(waiting)
                return result if isinstance(result, str) else await result
            """;

    private static PythonProgram Begin(string source)
    {
        PythonProgram program = PythonScript.Compile(source, host: Original).Start();
        program.Call("begin");
        return program;
    }

    private static void AssertRejected(string source, HostFunctions next) =>
        Assert.Contains(
            "flow(), which has not finished, relies on the old",
            Assert
                .Throws<UpgradeRejectedException>(() =>
                    Begin(source).Upgrade(PythonScript.Compile(SourceOf("None", "None"), host: next))
                )
                .Message
        );
}
