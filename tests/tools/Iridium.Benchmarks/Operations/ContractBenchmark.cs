using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors;
using Iridium.Benchmarks.Durable;
using Iridium.Benchmarks.Start;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Benchmarks.Operations;

/// <summary>Runs <c>iridium host check</c> against a daemon, with a release that has changed every function.</summary>
internal sealed class ContractBenchmark : IBenchmark
{
    private const int DeploymentsPerTenant = 4;

    private const int InstancesPerVersion = 50;

    private const string Script = """
        import helpdesk
        def escalate(id):
            ticket = helpdesk.get_ticket(id)
            helpdesk.save(ticket)
            helpdesk.assign(id, "billing")
            helpdesk.add_comment(id, "Escalated")
        """;

    private enum Priority
    {
        Low,
        Normal,
        High,
    }

    public string Verb => "contract";

    public string Summary => "iridium host check with 5,000 tenants, 20,000 versions and 1,000,000 instances";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int tenants = options.Scaled(5000);
        int versions = tenants * DeploymentsPerTenant;
        using var store = new BenchmarkStore();
        Fill(store, tenants);
        string file = Path.Combine(store.Folder, "contract.json");
        using (
            ServiceProvider release = new ServiceCollection()
                .AddIridium()
                .AddHostFunctions(AddNext)
                .Services.BuildServiceProvider()
        )
            release.WriteHostContractAsync(file).Wait();
        using var node = new ToolService(store.Location, store.Folder, "node");
        // The daemon has no host functions, so its own check has ended when it is degraded.
        ToolService
            .PollAsync(async () => (await node.Client.GetStringAsync("/health/ready")).StartsWith("Degraded"))
            .Wait();
        string tool = Environment.GetEnvironmentVariable("IRIDIUM_BINARY") ?? StartBenchmark.PrecompileTool();
        string expected =
            $"helpdesk.add_comment: the new required parameter author breaks {versions:N0} deployments, with "
            + $"{versions * InstancesPerVersion:N0} instances";

        yield return Duel.Once($"host check of {versions:N0} versions, {BenchmarkStore.Kind}", "s", Check, "10");

        double Check()
        {
            long began = Stopwatch.GetTimestamp();
            using var command = Process.Start(
                new ProcessStartInfo(tool, ["host", "check", file, $"--server={node.Client.BaseAddress}"])
                {
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            )!;
            string output = command.StandardOutput.ReadToEnd() + command.StandardError.ReadToEnd();
            return output.Contains(expected, StringComparison.Ordinal)
                ? Stopwatch.GetElapsedTime(began).TotalSeconds
                : throw new InvalidOperationException($"The check has printed: {output}");
        }
    }

    private static void AddFirst(HostFunctions host) =>
        host.Add("helpdesk.get_ticket", (int id) => default(Ticket))
            .Add("helpdesk.save", (Ticket ticket) => { })
            .Add("helpdesk.assign", (int id, string queue) => { })
            .Add("helpdesk.add_comment", (int id, string text) => { });

    private static void AddNext(HostFunctions host) =>
        host.Add("helpdesk.get_ticket", (int id, bool withComments = true) => default(Ticket))
            .Add("helpdesk.save", (Ticket ticket, bool notify = true) => { })
            .Add("helpdesk.assign", (int id, string queue, bool notify = true) => { })
            .Add("helpdesk.add_comment", (int id, string text, string author) => { });

    /// <summary>
    /// Copies one deployment and its instance, because creating them all takes many minutes. Each version gets a
    /// template of its own, as it does in a deploy.
    /// </summary>
    private static void Fill(BenchmarkStore store, int tenants)
    {
        using (var node = new BenchmarkNode(options => options.Store.Location = store.Location, host: AddFirst))
        {
            node.Client.DeployAsync("model", new ProgramSource(Script, "model.py")).Wait();
            node.Start("model", "1");
        }
        const string OfModel =
            "FROM iridium_blob WHERE hash = (SELECT template FROM iridium_origin WHERE deployment = 'model')";
        byte[] template = (byte[])store.Execute($"SELECT data {OfModel}")!;
        store.Execute("CREATE TABLE copies (tenant BIGINT, name TEXT, hash TEXT, note TEXT)");
        foreach (int[] page in Enumerable.Range(0, tenants * DeploymentsPerTenant).Chunk(500))
        {
            IEnumerable<string> rows =
                from number in page
                let note = $"{number:D8}"
                let hash = SHA256.HashData([.. template, 0xE2, 0x02, 8, .. Encoding.ASCII.GetBytes(note)])
                select $"({1000 + number / DeploymentsPerTenant}, 'd{number}', '{Convert.ToHexStringLower(hash)}', '{note}')";
            store.Execute($"INSERT INTO copies VALUES {string.Join(", ", rows)}");
        }
        // The three bytes start the template's field for a note of eight characters.
        string withNote = BenchmarkStore.IsPostgreSql
            ? $"(SELECT data {OfModel}) || decode('e20208', 'hex') || convert_to(note, 'UTF8')"
            : $"CAST((SELECT data {OfModel}) || x'e20208' || note AS BLOB)";
        const string Same =
            "status, created_at, epoch, exit_code, restarts, calls, fuel, memory_bytes, failures, "
            + "proven_sequence, held_version";
        store.Execute(
            $"""
            INSERT INTO iridium_tenant (id, name) SELECT DISTINCT tenant, 't' || tenant FROM copies;
            INSERT INTO iridium_blob (hash, data) SELECT hash, {withNote} FROM copies;
            INSERT INTO iridium_deployment (tenant, name, version, template, image, deployed_at)
            SELECT c.tenant, c.name, 1, c.hash, d.image, d.deployed_at FROM copies c, iridium_deployment d;
            INSERT INTO iridium_origin (tenant, deployment, version, template, image, kind)
            SELECT c.tenant, c.name, 1, c.hash, o.image, o.kind FROM copies c, iridium_origin o
            WHERE o.deployment = 'model';
            WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {InstancesPerVersion})
            INSERT INTO iridium_program (instance, tenant, name, origin, {Same})
            SELECT n * 1000000 + o.id, o.tenant, o.deployment || '/' || n, o.id, {Same}
            FROM numbers, iridium_origin o, (SELECT {Same} FROM iridium_program WHERE name = 'model/1') p
            WHERE o.deployment <> 'model';
            DELETE FROM iridium_program WHERE name = 'model/1';
            DELETE FROM iridium_deployment WHERE name = 'model';
            DROP TABLE copies
            """
        );
        if (BenchmarkStore.IsPostgreSql)
            store.Execute("ANALYZE");
    }

    private sealed record Ticket(
        int Id,
        string Subject,
        string Queue,
        Priority Priority,
        string[] Tags,
        Comment[] Comments
    );

    private sealed record Comment(string Author, string Text, DateTimeOffset At);
}
