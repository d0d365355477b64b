using System.Diagnostics;
using System.IO.Compression;
using System.Text;
using Iridium.Node.Client;
using Iridium.Node.Options;
using Iridium.Palladium;

namespace Iridium.Node.Tests.Client;

public sealed class RolloutCommandTests(DaemonTenant node) : IClassFixture<DaemonTenant>
{
    private const string Migration =
        "from iridium import migration\n@migration\ndef check(old): assert old['total'] < 100\n";

    private static string Counter(string amount) =>
        $"total = 0\ndef add(number):\n    global total\n    total += {amount}\n    return total\n";

    /// <summary>The tool's HTTP server has services of its own, which are not all those of an application.</summary>
    [Fact]
    public async Task A_daemon_checks_a_contract()
    {
        string file = Path.Combine(node.Folder.Path, "contract.json");
        await File.WriteAllTextAsync(file, """{"format": 1, "functions": {}}""");

        Assert.EndsWith("breaks none.", (await node.RunAsync("host", "check", file)).Succeeded());
    }

    [Fact]
    public async Task A_setting_is_checked_against_its_limits_which_the_list_shows()
    {
        const string Source = """
            from datetime import time
            from iridium import setting
            AT: time = setting(required=True, min=time(6))
            FEE = setting(1.5, max=300)
            """;
        string file = node.Folder.File("limited.py", Source);

        Assert.Contains("'AT' is required", (await node.RunAsync("deploy", file)).Errors);
        await RunAsync("deploy", file, "--set", "AT=8:30");

        Assert.Contains(
            "'FEE' must be a number of at most 300",
            (await node.RunAsync("settings", "limited", "FEE=2,75")).Errors
        );
        Assert.Matches("AT +\"08:30\" +null +time, required, min=06:00", await RunAsync("settings", "limited"));
    }

    [Fact]
    public async Task Settings_are_chosen_listed_and_reset()
    {
        const string Source = """
            from iridium import setting
            DAYS = setting(7, "Days to wait")
            ZIP = setting("")
            TAGS: list[str] = setting([])
            IS_ON = setting(False)
            def show(): return f"{DAYS} {ZIP!r} {TAGS} {IS_ON}".replace("'", "`")
            """;
        await RunAsync("deploy", node.Folder.File("chosen.py", Source), "--set", "ZIP=10115", "--set", "DAYS=3");
        Assert.Contains("3 `10115` [] False", await RunAsync("call", "chosen", "show"));

        string plan = await RunAsync("settings", "chosen", "DAYS=4", "--dry-run");
        Assert.Contains("DAYS 3 -> 4", plan);
        Assert.Matches(@"DAYS +3 +7 +int +Days to wait", await RunAsync("settings", "chosen"));
        string changed = await RunAsync("settings", "chosen", "TAGS=a, 1", "IS_ON=True", "--reset", "DAYS");
        Assert.EndsWith("Deployed chosen version 2", changed);
        Assert.Contains("7 `10115` [`a`, `1`] True", await RunAsync("call", "chosen", "show"));
        Assert.Equal("chosen version 2 is up to date", await RunAsync("settings", "chosen", "ZIP=10115"));
        Assert.Contains("\"defaultValue\":7", await RunAsync("settings", "chosen", "--output", "json"));
        Assert.Contains("'DAYS' must be a whole number", (await node.RunAsync("settings", "chosen", "DAYS=x")).Errors);
    }

    [Fact]
    public async Task A_deployment_is_upgraded_rolled_back_and_restored()
    {
        await RunAsync("deploy", node.Folder.File("counter.py", Counter("number")));
        await RunAsync("call", "counter", "add", "5");
        string file = node.Folder.File("counter.py", Counter("2 * number"));
        const string Plan = """
            counter: version 1 -> 2, tried on 1 of 1 instances; calls: 0 fixed, 0 newly failing, 1 changed
              changed   add()
              kept      total
            Replayed 1 recent call: 1 different
              counter  add(5)  5 -> 10
            """;

        Assert.Equal(Plan, await RunAsync("deploy", file, "--dry-run"));
        Assert.Equal($"{Plan}\nDeployed counter version 2", await RunAsync("deploy", file));
        Assert.Equal("105", await RunAsync("call", "counter", "add", "50"));

        node.Folder.File("counter.py", Counter("3 * number") + Migration);
        Outcome rejected = await node.RunAsync("deploy", file);
        Assert.Equal(ExitCode.Stopped, rejected.Code);
        Assert.Matches("rejected +counter: .*check", rejected.Output);
        await RunAsync("deploy", file, "--force");
        Outcome behind = await node.RunAsync("upgrade", "counter");
        Assert.Equal(ExitCode.Stopped, behind.Code);
        Assert.Contains("1 rejected the version", behind.Output);
        Assert.Matches(
            @"1 on v2 \(1 rejected\)\n(.*\n)*counter rejected version 3: .*check",
            await RunAsync("deployments")
        );

        Assert.Equal(
            "Deployed counter version 4, with the source of version 2",
            await RunAsync("rollback", "counter", "--no-plan")
        );
        Assert.Equal("107", await RunAsync("call", "counter", "add", "1"));
        Assert.Equal(
            "Restored counter. It stays on version 2 until the next deploy.",
            await RunAsync("restore", "counter", "--to", "before-upgrade")
        );
        Assert.Equal("105", await RunAsync("call", "counter", "add", "0"));
        Assert.Contains("before-upgrade", (await node.RunAsync("restore", "counter", "--to", "yesterday")).Failed());
    }

    [Fact]
    public async Task A_version_that_breaks_a_call_or_has_an_undefined_name_needs_allow_failures()
    {
        await RunAsync("deploy", node.Folder.File("gated.py", Counter("number")));
        await RunAsync("call", "gated", "add", "5");
        string file = node.Folder.File("gated.py", Counter("number / 0"));

        foreach (string option in (string[])["--all", "--force", "--dry-run"])
        {
            Outcome rejected = await node.RunAsync("deploy", file, option);
            Assert.Equal(ExitCode.Stopped, rejected.Code);
            Assert.Contains("1 newly failing, 0 changed\n  failing   gated.py:4  ZeroDivisionError", rejected.Output);
        }
        // Without a plan of its own, the command gets the server's 409.
        node.Folder.File("gated.py", Counter("nummer"));
        Assert.Equal(ExitCode.Stopped, (await node.RunAsync("deploy", file, "--no-plan")).Code);

        Assert.Equal(ExitCode.Ok, (await node.RunAsync("deploy", file, "--allow-failures")).Code);
        Assert.EndsWith("Deployed gated version 3, with the source of version 1", await RunAsync("rollback", "gated"));
        Assert.Equal(ExitCode.Stopped, (await node.RunAsync("rollback", "gated")).Code);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Watching_follows_imports_survives_errors_and_asks_about_migrations()
    {
        string file = node.Folder.File("watched.py", "import rates\ndef vat(): return rates.VAT\n");
        node.Folder.File("rates.py", "VAT = 1 / 0\n");
        using Process watcher = node.Start(["deploy", "--watch", file]);
        try
        {
            await ReadUntilAsync(watcher.StandardOutput, "a new instance: The top-level code raised ZeroDivisionError");
            await SaveAsync("VAT = 19\n", "Deployed watched version 1");
            Assert.Equal("19", await RunAsync("call", "watched", "vat"));
            await SaveAsync("VAT = 200\n", "changed   rates.VAT 19 -> 200");

            await watcher.StandardInput.WriteAsync("n\ny\n");
            await SaveAsync(
                "VAT = 200\n" + Migration.Replace("assert old['total'] < 100", "pass"),
                "migration check()"
            );
            await ReadUntilAsync(watcher.StandardError, "Nothing was deployed.");
            await SaveAsync(
                "VAT = 7\n" + Migration.Replace("assert old['total'] < 100", "pass"),
                "Deployed watched version 3"
            );
            Assert.Equal("7", await RunAsync("call", "watched", "vat"));
        }
        finally
        {
            watcher.Kill();
        }

        async Task SaveAsync(string rates, string expected)
        {
            await ReadUntilAsync(watcher.StandardError, "Watching");
            // The file is replaced, so that the watcher cannot find it empty.
            File.Move(node.Folder.File("rates.new", rates), node.Folder.File("rates.py"), overwrite: true);
            await ReadUntilAsync(watcher.StandardOutput, expected);
        }
    }

    [Fact]
    public async Task A_deploy_uploads_the_packages_and_data_that_are_named_and_nothing_else()
    {
        using var project = new TemporaryFolder();
        string wheel = project.File("shout-1.0-py3-none-any.whl");
        using (ZipArchive archive = ZipFile.Open(wheel, ZipArchiveMode.Create))
        using (var module = new StreamWriter(archive.CreateEntry("shout/__init__.py").Open()))
            module.Write(
                "def loud(text):\n    if not text:\n        import missing\n        missing.run()\n"
                    + "    return text.upper()"
            );
        project.File(".env", "KEY=1");
        project.File("notes.txt", "private");
        string file = project.File(
            "sign.py",
            "import os, shout\ndef read(): return [shout.loud(open('sign.txt').read()), sorted(os.listdir())]"
        );
        string[] deploy = ["deploy", file, "--packages", wheel, "--data", project.File("sign.txt", "open")];

        Assert.Contains("No module named 'shout'", (await node.RunAsync("deploy", file)).Errors);
        Assert.Contains("package shout: 1 warning", (await node.RunAsync(deploy)).Errors);
        Assert.Equal("""["OPEN",["shout","sign.txt"]]""", await RunAsync("call", "sign", "read"));
        Assert.Equal("sign version 1 is up to date", await RunAsync(deploy));

        project.File("sign.txt", "closed");
        Assert.Contains("1 changed", await RunAsync([.. deploy, "--dry-run"]));
        Assert.EndsWith("Deployed sign version 2", await RunAsync(deploy));
        Assert.Contains("CLOSED", await RunAsync("call", "sign", "read"));
        Assert.Contains("no wheel or folder", (await node.RunAsync("deploy", file, "--packages", "missing")).Errors);
    }

    [Fact]
    public async Task A_module_that_is_not_UTF8_is_an_error()
    {
        using var project = new TemporaryFolder();
        File.WriteAllText(project.File("legacy.py"), "name = 'Zoë'", Encoding.Latin1);

        Outcome deployed = await node.RunAsync("deploy", project.File("modern.py", "import legacy"));

        Assert.NotEqual(ExitCode.Ok, deployed.Code);
        Assert.Contains("legacy.py", deployed.Errors);
    }

    [Fact]
    public void Watching_notices_a_new_module_and_ignores_other_new_files()
    {
        using var project = new TemporaryFolder();
        var sources = new SourceBundle(project.File("main.py", "import later"), PythonDependencies.None, 1 << 20);
        Directory.SetLastWriteTimeUtc(project.Path, DateTime.UnixEpoch);
        sources.Read();

        project.File("main.py~", "");
        Directory.SetLastWriteTimeUtc(project.Path, DateTime.UnixEpoch.AddDays(1));
        Assert.False(sources.HasChanged());

        project.File("later.py", "");
        Assert.True(sources.HasChanged());
    }

    private static async Task ReadUntilAsync(StreamReader lines, string text)
    {
        while (
            !(await lines.ReadLineAsync().WaitAsync(Daemon.Patience) ?? throw new EndOfStreamException(text)).Contains(
                text,
                StringComparison.Ordinal
            )
        )
            continue;
    }

    private async Task<string> RunAsync(params string[] words) => (await node.RunAsync(words)).Succeeded();
}
