using System.Diagnostics;
using Iridium.Tests;

namespace Iridium.Benchmarks.Automations;

/// <summary>Starts what <c>scripts/dev/automations</c> has installed, each with a database on one server.</summary>
internal sealed class Testbed : IDisposable
{
    private readonly string _installed = Environment.GetEnvironmentVariable("IRIDIUM_AUTOMATIONS")
        ?? throw new InvalidOperationException(
            "IRIDIUM_AUTOMATIONS is not set. Run this benchmark through scripts/dev/automations."
        );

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

    /// <summary>Starts the packed tool, or the build that <c>IRIDIUM_BINARY</c> names.</summary>
    /// <param name="template">The database that it gets a copy of.</param>
    public Contender StartTool(string? template = null, string? isolation = null)
    {
        string database = CreateDatabase(template);
        string tool = Environment.GetEnvironmentVariable("IRIDIUM_BINARY") ?? $"{_installed}/tool/iridium";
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

    public Contender StartApplication(int nodes)
    {
        var application = new Contender("The application", CreateDatabase(), Receiver, "/orders");
        for (int node = 0; node < nodes; node++)
            application.Start(Command);
        return application;

        ProcessStartInfo Command(int port) =>
            new(
                $"{_installed}/application/PackagedAutomations",
                [
                    $"--urls=http://127.0.0.1:{port}",
                    $"--contentRoot={_folder}",
                    $"--Database={_server.Owner};Database={application.Database};Maximum Pool Size=30",
                    $"--Receiver={Receiver.Url}",
                    "--Logging:LogLevel:Default=Critical",
                ]
            );
    }

    /// <summary>Returns what a contender has used so far. Its CPU time excludes PostgreSQL's.</summary>
    public (string Unit, double Total)[] ReadCosts(Contender contender)
    {
        string own = $"pg_stat_database WHERE datname = '{contender.Database}'";
        string statements = $"""
            SELECT SUM(calls) FROM pg_stat_statements
            WHERE query !~* '^(BEGIN|COMMIT)' AND dbid = (SELECT datid FROM {own})
            """;
        return
        [
            ("CPU ms", contender.Processes.Sum(ProcessTree.CpuMilliseconds)),
            ("statements", _server.ScalarAsync(statements).Result),
            ("transactions", _server.ScalarAsync($"SELECT xact_commit FROM {own}").Result),
            ("stored bytes", _server.ScalarAsync($"SELECT pg_database_size(datid) FROM {own}").Result),
        ];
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
