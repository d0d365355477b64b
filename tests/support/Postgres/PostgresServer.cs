using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using Npgsql;

namespace Iridium.Tests;

/// <summary>
/// A PostgreSQL server of one test's own, which it may crash, fail over and restore. <c>scripts/postgres</c> runs it,
/// and describes each operation.
/// </summary>
internal sealed class PostgresServer : IAsyncDisposable
{
    private readonly Process _script;
    private readonly Dictionary<string, string> _variables;

    private PostgresServer(Process script, Dictionary<string, string> variables)
    {
        _script = script;
        _variables = variables;
        Port = new NpgsqlConnectionStringBuilder(variables["IRIDIUM_POSTGRES"]).Port;
    }

    /// <summary>The port of the primary, which changes at a failover.</summary>
    public int Port { get; private set; }

    /// <summary>The connection string of the superuser who owns the database.</summary>
    public string Owner => OnPrimary("IRIDIUM_POSTGRES");

    /// <summary>The connection string of a role that can only read and change rows of the owner's tables.</summary>
    public string Restricted => OnPrimary("IRIDIUM_POSTGRES_RESTRICTED");

    /// <summary>The connection string of the restricted role through PgBouncer, in transaction mode.</summary>
    public string RestrictedThroughPgBouncer =>
        _variables.GetValueOrDefault("IRIDIUM_PGBOUNCER_RESTRICTED")
        ?? throw new InvalidOperationException("PgBouncer is not installed: sudo apt install pgbouncer.");

    public static async Task<PostgresServer> StartAsync()
    {
        // The server stops when its input ends, so it cannot outlive this process.
        var start = new ProcessStartInfo(ScriptPath(), ["sh", "-c", "env | grep ^IRIDIUM_P; echo; exec cat"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        Process script = Process.Start(start)!;
        Dictionary<string, string> variables = [];
        while (await script.StandardOutput.ReadLineAsync() is { Length: > 0 } line)
        {
            string[] parts = line.Split('=', 2);
            variables[parts[0]] = parts[1];
        }
        return variables.Count > 0
            ? new PostgresServer(script, variables)
            : throw new InvalidOperationException("PostgreSQL did not start. Run scripts/postgres to see why.");
    }

    public Task RestartAsync() => ControlAsync("restart");

    public Task CrashAsync() => ControlAsync("crash");

    public Task RecoverAsync() => ControlAsync("start");

    /// <summary>Starts a streaming replica, and returns its port.</summary>
    public async Task<int> AddReplicaAsync(bool synchronous = false) =>
        ParsePort(await ControlAsync("replica", synchronous ? "sync" : "async"));

    /// <summary>Lets the replica catch up. It then receives nothing more.</summary>
    public Task LagAsync() => ControlAsync("lag");

    /// <summary>Crashes the primary, promotes the replica, and points the proxies to it.</summary>
    public async Task FailOverAsync(params IEnumerable<PostgresProxy> proxies)
    {
        int previous = Port;
        Port = ParsePort(await ControlAsync("failover"));
        foreach (PostgresProxy proxy in proxies.Where(proxy => proxy.TargetPort == previous))
            proxy.TargetPort = Port;
    }

    /// <summary>Writes a backup with <c>pg_dump</c>.</summary>
    public Task DumpAsync(string file) => ControlAsync("dump", file);

    /// <summary>Replaces the database by a backup, and ends its sessions.</summary>
    public Task RestoreAsync(string file) => ControlAsync("restore", file);

    /// <summary>Runs SQL as the owner, and returns the first value.</summary>
    public async Task<object?> ExecuteAsync(string sql)
    {
        await using var connection = new NpgsqlConnection($"{Owner};Pooling=false;GSS Encryption Mode=Disable");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    public async Task<long> ScalarAsync(string sql) =>
        Convert.ToInt64(await ExecuteAsync(sql), CultureInfo.InvariantCulture);

    public async ValueTask DisposeAsync()
    {
        _script.StandardInput.Close();
        await _script.WaitForExitAsync();
        _script.Dispose();
    }

    private static string ScriptPath([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(here, "../../../../scripts/postgres"));

    private static int ParsePort(string output) => int.Parse(output, CultureInfo.InvariantCulture);

    private string OnPrimary(string variable) =>
        new NpgsqlConnectionStringBuilder(_variables[variable]) { Port = Port }.ConnectionString;

    private async Task<string> ControlAsync(params string[] words)
    {
        var start = new ProcessStartInfo(_variables["IRIDIUM_POSTGRES_CONTROL"], words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using Process control = Process.Start(start)!;
        Task<string> errors = control.StandardError.ReadToEndAsync();
        string output = await control.StandardOutput.ReadToEndAsync();
        await control.WaitForExitAsync();
        return control.ExitCode == 0
            ? output
            : throw new InvalidOperationException($"PostgreSQL failed at '{string.Join(' ', words)}': {await errors}");
    }
}
