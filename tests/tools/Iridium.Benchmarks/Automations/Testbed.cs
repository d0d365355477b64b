using System.Diagnostics;
using Iridium.Tests;

namespace Iridium.Benchmarks.Automations;

/// <summary>Starts what <c>scripts/dev/automations</c> has installed, each with a database on one server.</summary>
internal sealed class Testbed : IDisposable
{
    /// <summary>The CPU time of the server's process for each connection, also if it has ended.</summary>
    private readonly Dictionary<(string Database, int Process), double> _connections = [];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("iridium-automations-");
    private readonly PostgresServer _server = PostgresServer.StartAsync().Result;
    private int _databases;

    public Testbed()
    {
        _server.ExecuteAsync("ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements").Wait();
        _server.RestartAsync().Wait();
        _server.ExecuteAsync("CREATE EXTENSION pg_stat_statements").Wait();
    }

    public Receiver Receiver { get; } = new();

    /// <summary>Returns the path of something that the script has installed.</summary>
    public static string Installed(string path) =>
        Environment.GetEnvironmentVariable("IRIDIUM_AUTOMATIONS") is { } folder
            ? Path.Combine(folder, path)
            : throw new InvalidOperationException(
                "IRIDIUM_AUTOMATIONS is not set. Run this benchmark through scripts/dev/automations, or name a build "
                    + "with --tool and leave out the baselines, the template and the application."
            );

    /// <param name="tool">Its executable.</param>
    /// <param name="template">The database that it gets a copy of.</param>
    public Contender StartTool(string tool, string? template = null, string? isolation = null)
    {
        string database = CreateDatabase(template);
        string[] arguments =
        [
            "--daemon-mode",
            "--server-bind-port=0",
            "--log-level=ERROR",
            $"--data-root-dir={_folder}",
            $"--store={UrlOf(database)}",
        ];
        return new Contender("Iridium", database, Receiver).Start(port =>
            new(tool, [.. arguments, $"--http-port={port}"])
            {
                Environment = { [BenchmarkIsolation.Variable] = isolation ?? BenchmarkIsolation.Choose() },
            }
        );
    }

    public Contender StartBaseline(string name)
    {
        string database = CreateDatabase();
        string script = Path.Combine(AppContext.BaseDirectory, "Automations", "baseline.cjs");
        return new Contender(name, database, Receiver).Start(port =>
            new("node", [script, name, UrlOf(database), $"{port}", Receiver.Url])
        );
    }

    /// <summary>Starts the application that <c>dotnet new iridium</c> creates.</summary>
    public Contender StartTemplate()
    {
        string database = CreateDatabase();
        string[] arguments =
        [
            $"--contentRoot={Installed("template")}",
            $"--ConnectionStrings:Iridium={UrlOf(database)}",
            "--Logging:Console:LogLevel:Default=Error",
        ];
        return new Contender("The template", database, Receiver).Start(port =>
            new(Installed("template/Shop"), [.. arguments, $"--urls=http://127.0.0.1:{port}"])
        );
    }

    public Contender StartApplication(int nodes)
    {
        var application = new Contender("The application", CreateDatabase(), Receiver, "/orders");
        for (int node = 0; node < nodes; node++)
            application.Start(Command);
        return application;

        ProcessStartInfo Command(int port) =>
            new(
                Installed("application/PackagedAutomations"),
                [
                    $"--urls=http://127.0.0.1:{port}",
                    $"--contentRoot={_folder}",
                    $"--Database={_server.Owner};Database={application.Database};Maximum Pool Size=30",
                    $"--Receiver={Receiver.Url}",
                    "--Logging:LogLevel:Default=Critical",
                ]
            );
    }

    /// <summary>Returns what a contender has used so far.</summary>
    public Costs ReadCosts(Contender contender)
    {
        string own = $"pg_stat_database WHERE datname = '{contender.Database}'";
        string statements = $"""
            SELECT SUM(calls) FROM pg_stat_statements
            WHERE query !~* '^(BEGIN|COMMIT)' AND dbid = (SELECT datid FROM {own})
            """;
        string processes = $"SELECT array_agg(pid) FROM pg_stat_activity WHERE datname = '{contender.Database}'";
        foreach (int process in _server.ExecuteAsync(processes).Result as int[] ?? [])
            _connections[(contender.Database, process)] = ProcessTree.CpuMilliseconds(process);
        return new Costs(
            contender.Processes.Sum(ProcessTree.CpuMilliseconds),
            _connections.Where(one => one.Key.Database == contender.Database).Sum(one => one.Value),
            _server.ScalarAsync(statements).Result,
            _server.ScalarAsync($"SELECT xact_commit FROM {own}").Result,
            _server.ScalarAsync($"SELECT pg_database_size(datid) FROM {own}").Result
        );
    }

    public void Dispose()
    {
        Receiver.Dispose();
        _server.DisposeAsync().AsTask().Wait();
        _folder.Delete(recursive: true);
    }

    private string UrlOf(string database) => $"postgres://iridium@127.0.0.1:{_server.Port}/{database}";

    private string CreateDatabase(string? template = null)
    {
        string name = $"run{++_databases}";
        _server.ExecuteAsync($"CREATE DATABASE {name} TEMPLATE {template ?? "template1"}").Wait();
        return name;
    }
}
