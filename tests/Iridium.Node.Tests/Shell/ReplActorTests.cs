using Akka.Actor;
using Iridium.Actors;
using Iridium.Node.Shell;

namespace Iridium.Node.Tests.Shell;

public sealed class ReplActorTests
{
    [Fact]
    public async Task A_session_from_banner_to_farewell()
    {
        await using var node = new ShellNode();
        int at = await node.Screen.Shows("Welcome to Iridium! Let's be productive!\n[>>> ]\n");
        node.Type("load $0 #42");
        node.Type("inc $0");
        at = await node.Type("!registers", "$0  43 ", at);
        at = await node.Type("!load_file hello.iasm", "Hello from Iridium\n", at);
        at = await node.Type("div $1 $2 $3", "division by zero", at);
        at = await node.Type("!spawn hello.iasm", "node1/1 hello.iasm finished with code 0", at);
        at = await node.Type("!ps", "node1/1  completed  ", at);
        at = await node.Type("!cluster_members", "None yet", at);
        await node.Type("!quit", "Farewell! Have a great day!\n[closed 0]\n", at);
    }

    [Fact]
    public async Task A_loop_typed_at_the_prompt_blocks_nothing()
    {
        await using var node = new ShellNode("iridium.shell.foreground-timeout = 50ms");
        int at = await node.Type("again: inc $0 eq $1 $1 djmpe @again", "The program is still running");
        at = await node.Type("!help ps", "List programs", at);
        at = await node.Type("!registers", "loop counter 0", at);
        at = await node.Type("!kill", "Stopped.\n[>>> ]", at);
        await node.Type("load $0 #7", "[>>> ]", at);
    }

    [Fact]
    public async Task Ctrl_C_stops_a_loop_before_the_prompt_is_back()
    {
        await using var node = new ShellNode("iridium.shell.foreground-timeout = 1h");
        await node.Screen.Shows("[>>> ]");
        await node.Type("print('begun', flush=True); any(False for _ in iter(int, 1))", "begun");
        node.Repl.Tell(new ScreenEvent.Interrupted());
        await node.Screen.Shows("Stopped.\n[>>> ]");
        await node.Type("!quit", "[closed 0]");
    }

    /// <summary>
    /// Piped lines run one after another, and the end of the input waits for the work that they started.
    /// </summary>
    [Fact]
    public async Task A_script_is_executed_in_order()
    {
        await using var node = new ShellNode(interactive: false);
        node.Type("load $0 #1");
        node.Type("!spawn hello.iasm");
        node.Type("!registers");
        node.Repl.Tell(new ScreenEvent.InputEnded());
        await node.Screen.Shows("[closed 0]");
        string text = node.Screen.Text;
        Assert.Contains("node1/1 | Hello from Iridium\n", text, StringComparison.Ordinal);
        Assert.Contains("$0  1 ", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_session_stops_when_it_has_ended()
    {
        await using var node = new ShellNode();
        await node.Screen.Shows("[>>> ]");
        Assert.True(await node.Repl.GracefulStop(TimeSpan.FromSeconds(60), new ScreenEvent.InputEnded()));
        Assert.EndsWith("Farewell! Have a great day!\n[closed 0]\n", node.Screen.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Code_at_the_prompt_reads_input_and_can_be_interrupted_while_it_waits()
    {
        await using var node = new ShellNode();
        int at = await node.Type("input('name? ').upper()", "[name? ]");
        at = await node.Type("ada", "'ADA'", at);
        at = await node.Type("input('again? ')", "[again? ]", at);
        node.Repl.Tell(new ScreenEvent.Interrupted());
        at = await node.Screen.Shows("Stopped.\n[>>> ]", at);
        await node.Type("6 * 7", "42", at);
    }

    [Fact]
    public async Task State_shows_timers_and_describe_the_last_failure()
    {
        await using var node = new ShellNode();
        int at = await node.Type($"!start '{node.Save("alarm.py")}'", "Started alarm.");
        at = await node.Type("!attach alarm", "alarm | failing", at);
        // Calls run in order, so the failure is recorded when this one returns.
        await node.Client.GetProgram("alarm").CallAsync<object?>("ping", []);
        at = await node.Type("!state alarm", ": ping() of alarm\n", at);
        at = await node.Type("!describe alarm", "1 / 0", at);
        at = await node.Type("!ps --with-failures", "alarm.py", at);
        at = await node.Type("!query alarm [n * 111 for n in (1, 2)]", "[111,222]", at);
        at = await node.Type($"!result {await node.Client.GetProgram("alarm").SendAsync("ping", [])}", "null", at);
        CallId delayed = await node
            .Client.GetProgram("alarm")
            .SendAsync("ping", [], new() { Delay = TimeSpan.FromDays(1) });
        at = await node.Type($"!cancel {delayed}", "Cancelled the call.", at);
        at = await node.Type($"!result {delayed}", "ping() was cancelled before it started", at);
        at = await node.Type("!cancel call_7", "not a call id", at);
        await node.Type("!resume alarm", "not faulted", at);
    }

    [Fact]
    public async Task Start_with_other_source_prints_the_plan_and_upgrades()
    {
        await using var node = new ShellNode();
        int at = await node.Type($"!start '{node.Save("counter.py")}' --name cart", "Started cart.");
        at = await node.Type(
            $"!deploy '{node.Save("alarm.py")}' --name cart --dry-run",
            "cart: version 1 -> 2, tried on 1 of 1 instances",
            at
        );
        at = await node.Type($"!start '{node.Save("alarm.py")}' --name cart", "Deployed cart version 2", at);
        at = await node.Type("!upgrade cart", "0 rejected the version", at);
        at = await node.Type("!deployments", "1 on v2", at);
        at = await node.Type("!rollback cart", "Deployed cart version 3", at);
        await node.Type("!restore cart --to 1", "Restored cart.", at);
    }

    [Fact]
    public async Task Start_and_rollback_reject_a_version_that_breaks_a_call()
    {
        await using var node = new ShellNode();
        int at = await node.Type($"!start '{node.Save("counter.py")}' --name cart", "Started cart.");
        await node.Client.GetProgram("cart").CallAsync<int>("add", [1]);
        at = await node.Type($"!start '{node.Save("alarm.py")}' --name cart", "so nothing was deployed", at);
        string deploy = $"!deploy '{node.Save("alarm.py")}' --name cart";
        at = await node.Type($"{deploy} --force", "--allow-failures deploys anyway", at);
        at = await node.Type($"{deploy} --allow-failures", "Deployed cart version 2", at);
        await node.Client.GetProgram("cart").CallAsync<object>("ping", []);
        at = await node.Type("!rollback cart", "1 newly failing", at);
        await node.Type("!rollback cart --allow-failures", "Deployed cart version 3", at);
    }

    [Fact]
    public async Task A_command_of_the_tool_has_its_help_its_errors_and_its_json_and_can_be_interrupted()
    {
        await using var node = new ShellNode();
        int at = await node.Type($"!start '{node.Save("counter.py")}'", "Started counter.");
        at = await node.Type("!help rollback", "iridium rollback <deployment>", at);
        at = await node.Type("!rollback counter --forse", "did you mean --force?", at);
        at = await node.Type("!call 'counter/a/b %2F' add 41 times=2", "82\n", at);
        at = await node.Type("!iridium ps --output json", """{"id":"counter/a/b %2F",""", at);
        at = await node.Type("!delete counter --all", "add --yes to delete 2 programs", at);
        at = await node.Type("!logs 'counter/a/b %2F' --follow", "now 82\n", at);
        node.Repl.Tell(new ScreenEvent.Interrupted());
        at = await node.Screen.Shows("Canceled.\n[>>> ]", at);
        at = await node.Type("!spawn nap.py", "node1/1 | tired", at);
        at = await node.Type("!query node1/1 hours * 111", "888\n", at);
        await node.Type("!describe node1/1", "one-shot, in memory", at);
    }

    /// <summary>A remote shell is such a session too, and has no authentication.</summary>
    [Fact]
    public async Task The_commands_of_the_tool_reach_no_other_tenant_no_other_server_and_no_other_files()
    {
        await using var node = new ShellNode();
        int at = 0;
        foreach (string command in (string[])["export", "import", "files", "secrets", "token", "tenants", "pending"])
            at = await node.Type($"!iridium {command} --help", "Invalid command!", at);
        foreach (string option in (string[])["--tenant", "--server", "--data", "--packages", "--watch"])
            at = await node.Type($"!deploy '{node.Save("counter.py")}' {option} x", $"`{option}` is not an option", at);
        Assert.Null(await node.Client.GetDeploymentAsync("counter"));
    }

    [Fact]
    public async Task A_deployment_s_name_is_free_after_a_failed_start_and_after_its_deletion()
    {
        await using var node = new ShellNode();
        int at = await node.Type($"!start '{node.Save("error.py")}' --name cart", "KeyError: 'key'");
        at = await node.Type(
            $"!start '{node.Save("counter.py")}' --name cart",
            "Deployed cart version 1\nStarted cart.",
            at
        );
        at = await node.Type(
            $"!start '{node.Save("alarm.py")}' --name cart --memory",
            "`--memory` is not an option",
            at
        );
        foreach (string key in (string[])["ada", "3"])
            await node.Client.GetProgram("cart", key).CallAsync<int>("add", [1]);
        at = await node.Type("!attach cart/ada", "cart/ada | now 1", at);
        at = await node.Type("!kill cart/3", "Terminated cart/3.", at);
        at = await node.Type("!delete cart", "Deleted cart.", at);
        at = await node.Type("!deployments delete cart", "Deleted the deployment cart.", at);
        at = await node.Type($"!start '{node.Save("alarm.py")}' --name cart", "Deployed cart version 1", at);
        at = await node.Type("!deployments delete cart", "Deleted the deployment cart.", at);
        Assert.Null(await node.Client.GetDeploymentAsync("cart"));
    }

    [Fact]
    public async Task The_successor_of_a_deleted_instance_is_shown_from_its_first_line()
    {
        await using var node = new ShellNode();
        int at = 0;
        foreach (int amount in (int[])[1, 2])
        {
            at = await node.Type($"!start '{node.Save("counter.py")}' --name cart", "Started cart.", at);
            await node.Client.GetProgram("cart", "ada").CallAsync<int>("add", [amount]);
            at = await node.Type("!attach cart/ada", $"cart/ada | now {amount}", at);
            at = await node.Type("!deployments delete cart", "Deleted the deployment cart.", at);
        }
    }

    [Fact]
    public async Task A_long_list_of_programs_is_cut_short()
    {
        await using var node = new ShellNode();
        int at = await node.Type($"!start '{node.Save("counter.py")}' --name cart", "Started cart.");
        await Task.WhenAll(
            Enumerable.Range(0, 100).Select(key => node.Client.GetProgram("cart", $"{key}").CallAsync<int>("add", [1]))
        );

        await node.Type("!ps", "Only the first 100 named programs are shown.", at);
    }

    [Fact]
    public async Task Start_passes_arguments_to_the_singleton()
    {
        await using var node = new ShellNode();
        int at = await node.Type($"!start '{node.Save("argv.py")}' tea 2", "Started argv.");
        await node.Type("!query argv given", """["tea","2"]""", at);
    }
}
