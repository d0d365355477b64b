using System.Net;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Runtime.Debugger;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>
/// The debugger's page across an upgrade, for a call, a task and a script. Each step is checked by the source line that
/// the page marks.
/// </summary>
[Collection(nameof(DashboardHost))]
public sealed class DashboardDebuggerTests(DashboardHost host) : IAsyncLifetime
{
    private readonly HttpClient _http = new(new HttpClientHandler { AllowAutoRedirect = false })
    {
        BaseAddress = host.Address,
    };
    private string _place = "";

    public Task InitializeAsync() => _http.GetAsync("login?role=read");

    public Task DisposeAsync()
    {
        _http.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task A_failed_call_leads_back_to_a_line_of_the_previous_version()
    {
        const string Source = """
            rate = 1
            def set_rate(value):
                global rate
                rate = value  # VERSION
            def divide():
                return 1 // rate  # VERSION
            """;
        ProgramHandle program = await DeployAsync("rate", Source, "old");
        await program.CallAsync<object>("set_rate", [0]);
        await DeployAsync("rate", $"\n\n{Source}", "new");
        await Assert.ThrowsAsync<UncaughtException>(() => program.CallAsync<object>("divide", []));

        _place = "debug?name=rate";
        Assert.Equal(
            ["return 1 // rate  # new", "rate = value  # old", "return 1 // rate  # new", "rate = value  # old"],
            await StepAsync("failure", "change&path=rate", "step", "back")
        );
    }

    [Fact]
    public async Task A_value_that_an_upgrade_or_a_restore_has_set_is_not_blamed_on_a_line()
    {
        const string Source = "LABEL = 'VERSION'\ntotal = 0\ndef add():\n    global total\n    total += 1";
        ProgramHandle program = await DeployAsync("blame", Source, "old");
        await program.CallAsync<object>("add", []);
        await DeployAsync("blame", Source, "new");
        await program.CallAsync<object>("add", []);
        long point = (await program.OpenHistoryAsync()).GetTimeline().First().SequenceNr!.Value;
        for (int call = 0; call < 2; call++)
            await program.CallAsync<object>("add", []);
        await program.RestoreAsync(RestorePoint.AtEntry(point));
        await program.CallAsync<object>("add", []);
        HistoryHandle history = await program.OpenHistoryAsync();

        Assert.Equal(new VariableChange("2", "3", IsByLine: true), history.RunBackToChange("total"));
        Assert.Equal(new VariableChange("4", "2", IsByLine: false), history.RunBackToChange("total"));
        Assert.Equal(new VariableChange("'old'", "'new'", IsByLine: false), history.RunBackToChange("LABEL"));
    }

    [Fact]
    public async Task A_task_is_followed_from_its_old_code_into_a_new_function_and_back()
    {
        const string Source = """
            import asyncio
            approved = asyncio.Event()
            def check():
                raise KeyError()  # VERSION
            async def place():
                version = "VERSION"
                await approved.wait()  # VERSION
                check()  # VERSION
            def approve():
                approved.set()  # VERSION
            """;
        ProgramHandle program = await DeployAsync("task", Source, "old");
        CallId placed = await program.SendAsync("place", []);
        await program.QueryAsync<bool>("approved.is_set()");
        await DeployAsync("task", $"\n\n{Source}", "new");
        await program.CallAsync<object>("approve", []);
        await Assert.ThrowsAsync<UncaughtException>(() => host.Acme.GetResultAsync<object>(placed));

        _place = "debug?name=task";
        Assert.Equal(
            [
                "raise KeyError()  # new",
                "check()  # old",
                "await approved.wait()  # old",
                "version = \"old\"",
                "await approved.wait()  # old",
                "check()  # old",
                "raise KeyError()  # new",
            ],
            await StepAsync("failure", "back", "previous", "previous", "next", "next", "step")
        );
    }

    [Fact]
    public async Task The_page_of_a_program_shows_the_local_variables_of_each_waiting_task()
    {
        const string Source = """
            import asyncio
            async def _wait(lines):
                await asyncio.Event().wait()
            async def place(item):
                asyncio.current_task().set_name("same")
                await _wait([item])
            """;
        const string Name = "stored";
        await host.Acme.DeployAsync(Name, new ProgramSource(Source, "locals.py"));
        ProgramHandle program = host.Acme.GetProgram(Name);
        foreach (string item in (string[])["tea", "jam"])
            await program.SendAsync("place", [item]);
        await program.QueryAsync<int>("1");
        long fuel = (await program.DescribeAsync()).Fuel;

        string link = LinksOf(await LoadProgramAsync(Name))[1];
        string locals = await GetAsync(link);
        Assert.Matches(@"(?s)>lines<.*\['jam'\].*>item in place\(\)<.*'jam'", WebUtility.HtmlDecode(locals));
        Assert.Contains("'jam'", WebUtility.HtmlDecode(await GetAsync(LinksOf(locals)[0])));
        Assert.Equal(fuel, (await program.DescribeAsync()).Fuel);

        static string[] LinksOf(string page) =>
            [
                .. Regex
                    .Matches(page, "data-source=\"(.*?)\"")
                    .Select(match => WebUtility.HtmlDecode(match.Groups[1].Value)),
            ];
        Task<string> GetAsync(string relative) =>
            _http.GetStringAsync(new Uri(new Uri(host.Address, "ops/ui/"), relative));
    }

    [Fact]
    public async Task The_page_of_a_program_lists_data_before_modules_and_names_the_migrations_of_an_upgrade()
    {
        ProgramHandle program = await DeployWithLibraryAsync("migrated", "total = 0\ndef ping(): pass");
        await program.CallAsync<object>("ping", []);
        await DeployWithLibraryAsync(
            "migrated",
            "from iridium import migration\ntotal = 0\ndef ping(): pass\n@migration\ndef to_cents(old): pass"
        );
        await program.CallAsync<object>("ping", []);

        Assert.Matches(
            @"(?s)version 1 to 2, migrated by to_cents\(\).*data-path=""total"".*data-path=""library""",
            await LoadProgramAsync("migrated")
        );
    }

    [Fact]
    public async Task The_page_of_a_deployment_shows_changed_files_and_the_others_on_demand()
    {
        foreach (int rate in (int[])[19, 20])
            await DeployWithLibraryAsync("vendored", $"RATE = {rate}");

        string page = await _http.GetStringAsync("ops/ui/deployment?name=vendored");
        Assert.Matches("(?s)RATE = 20.*file=library.py", page);
        Assert.DoesNotContain("VENDORED", page);
        Assert.Matches(
            "(?s)Unchanged from version 1.*VENDORED",
            await _http.GetStringAsync("ops/ui/deployment?name=vendored&file=library.py")
        );
    }

    [Fact]
    public async Task A_script_is_followed_through_the_input_at_which_it_was_upgraded()
    {
        const string Source = """
            total = 0
            def add(line):
                global total
                total += int(line)  # VERSION
                print(total)
            if __name__ == "__main__":
                while "VERSION":
                    add(input())  # VERSION
            """;
        ProgramHandle script = await SpawnAsync(Source, "old");
        await script.WriteLineAsync("5");
        await script.ReadOutputAsync(follow: true).FirstAsync();
        await SpawnAsync($"\n\n{Source}", "new");
        await script.WriteLineAsync("five");
        await script.WaitForExitAsync();

        _place = "debug?name=script";
        Assert.Equal(
            [
                "total += int(line)  # new",
                "add(input())  # old",
                "total += int(line)  # old",
                "total += int(line)  # new",
            ],
            await StepAsync("failure", "back", "change&path=total", "continue&break=script.py:6")
        );
    }

    private async Task<ProgramHandle> DeployAsync(string name, string source, string version)
    {
        await host.Acme.DeployAsync(name, new ProgramSource(source.Replace("VERSION", version), $"{name}.py"));
        return host.Acme.GetProgram(name);
    }

    private async Task<ProgramHandle> DeployWithLibraryAsync(string name, string source)
    {
        await host.Acme.DeployAsync(
            name,
            new ProgramSource($"import library\n{source}", $"{name}.py")
            {
                Modules = new Dictionary<string, PythonModule> { ["library"] = new("VENDORED = 1", "library.py") },
            }
        );
        return host.Acme.GetProgram(name);
    }

    /// <summary>
    /// Refreshes a program's page as its script does, until nothing is loading. Each request waits for the replay.
    /// </summary>
    private async Task<string> LoadProgramAsync(string name)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (true)
        {
            string page = await _http.GetStringAsync($"ops/ui/program?name={name}", deadline.Token);
            if (!page.Contains("data-loading", StringComparison.Ordinal))
                return page;
        }
    }

    private Task<ProgramHandle> SpawnAsync(string source, string version) =>
        host.Acme.SpawnAsync(
            new ProgramSource(source.Replace("VERSION", version), "script.py"),
            new SpawnOptions { Name = "script" }
        );

    private async Task<List<string>> StepAsync(params string[] commands)
    {
        List<string> lines = [];
        foreach (string command in commands)
        {
            HttpResponseMessage page = (
                await _http.GetAsync($"ops/ui/{_place}&do={command}")
            ).EnsureSuccessStatusCode();
            _place = page.Content.Headers.ContentLocation!.OriginalString;
            lines.Add(
                WebUtility
                    .HtmlDecode(
                        Regex
                            .Match(
                                await page.Content.ReadAsStringAsync(),
                                "(?s)class=\"line current\".*?<code>(.*?)</code>"
                            )
                            .Groups[1]
                            .Value
                    )
                    .Trim()
            );
        }
        return lines;
    }
}
