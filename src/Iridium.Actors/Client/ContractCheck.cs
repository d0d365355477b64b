using System.Collections.Concurrent;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.HostModules;
using Iridium.Actors.Node;
using Iridium.Actors.Persistence;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Client;

/// <summary>Compares a contract with every version that is in use. It reads only their templates.</summary>
internal sealed class ContractCheck(ClientContext context, NodeServices node, HostContract contract)
{
    private const int TemplatesPerRead = 100;

    /// <summary>A supplier of one tenant's functions may wait for a server.</summary>
    private const int MaxConcurrentReads = 4;

    /// <summary>A forged image could otherwise fill the node's memory with findings.</summary>
    private const int MaxChangesPerVersion = 100;

    /// <summary>A degraded node waits this many times as long as its check took, before it checks again.</summary>
    private const int PauseFactor = 20;

    private readonly ConcurrentQueue<(string Function, string Change, UsedVersion Version)> _findings = [];
    private readonly HashSet<(string Tool, string Change, ProgramId Notebook)> _approvals = [];

    /// <summary>Checks a starting node's own contract, and again until nothing is broken any more.</summary>
    public static async Task WatchAsync(ClientContext context)
    {
        NodeServices node = await context.Node.Started.ConfigureAwait(false);
        while (!node.HasStopped)
        {
            TimeSpan began = node.Environment.Elapsed;
            try
            {
                HostContractReport report = await new ContractCheck(context, node, HostContract.Of(context))
                    .RunAsync(CancellationToken.None)
                    .ConfigureAwait(false);
                foreach (BreakingChange change in node.Warning is null ? report.Changes : [])
                    node.Logger.ContractBroken(Log.Escape(change.Message));
                node.Warning = report.Changes is [var first, ..]
                    ? $"This node cannot serve all versions that are in use. {Log.Escape(first.Message)}."
                    : null;
                if (node.Warning is null)
                    return;
            }
            catch (Exception failure) when (failure is IridiumException || node.HasStopped)
            {
                // Readiness reports what is wrong with the node.
            }
            catch (Exception failure)
            {
                node.Logger.OperationFailed(failure, "Checking the host's contract");
                return;
            }
            TimeSpan pause = StoreSession.RetryInterval + PauseFactor * (node.Environment.Elapsed - began);
            await Task.Delay(pause, node.Environment.Time).ConfigureAwait(false);
        }
    }

    public async Task<HostContractReport> RunAsync(CancellationToken cancellationToken)
    {
        ProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        IReadOnlyList<UsedVersion> used = await store.Deployments.ListAllUsedAsync().ConfigureAwait(false);
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = MaxConcurrentReads,
            CancellationToken = cancellationToken,
        };
        await Parallel
            .ForEachAsync(used.Chunk(TemplatesPerRead), options, (page, _) => CheckAsync(store, page))
            .ConfigureAwait(false);
        // The program of a notebook has no deployment.
        foreach (string tenant in used.Where(one => one.Deployment.Length == 0).Select(one => one.Tenant).Distinct())
            await CheckApprovalsAsync(tenant, cancellationToken).ConfigureAwait(false);
        IEnumerable<BreakingChange> changes = _findings
            .GroupBy(one => (one.Function, one.Change), one => one.Version)
            .Select(versions => Describe(versions.Key.Function, versions.Key.Change, versions))
            .Concat(
                from tool in _approvals.CountBy(one => (one.Tool, one.Change))
                let extent = $"the approvals of {Count(tool.Value, "notebook")}"
                let message = $"{tool.Key.Tool}: {tool.Key.Change} breaks {extent}"
                select new BreakingChange(tool.Key.Tool, message, [], tool.Value)
            );
        return new HostContractReport(
            used.DistinctBy(one => (one.Tenant, one.Deployment, one.Number)).Count(),
            [.. changes.OrderBy(change => change.Message, StringComparer.Ordinal)]
        );
    }

    private static string Count(long count, string noun) => $"{count:N0} {noun}{(count == 1 ? "" : "s")}";

    private static BreakingChange Describe(string function, string change, IEnumerable<UsedVersion> versions)
    {
        string[] deployments =
        [
            .. versions
                .Where(version => version.Deployment.Length > 0)
                .Select(version => $"{version.Tenant}/{version.Deployment}")
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
        long instances = versions.Sum(version => version.Instances);
        string extent = $"{Count(deployments.Length, "deployment")}, with {Count(instances, "instance")}";
        return new BreakingChange(function, $"{function}: {change} breaks {extent}", deployments, instances);
    }

    /// <summary>
    /// Each new cell is written for the tools of its day, and one that gets an error is corrected. So what a notebook
    /// has in use is the calls that wait for a person, whose decision would be lost.
    /// </summary>
    private async Task CheckApprovalsAsync(string tenant, CancellationToken cancellationToken)
    {
        var calls = new IridiumClient(tenant, context).PendingCalls.ListAsync(null, cancellationToken);
        await foreach (PendingCall call in calls.Where(one => Names.IsNotebook(one.Program)).ConfigureAwait(false))
        {
            if (
                await context.Tools.FindChangeAsync(call, contract.Tools, cancellationToken).ConfigureAwait(false) is
                { } change
            )
                _approvals.Add((call.Function, change, new ProgramId(tenant, call.Program)));
        }
    }

    private async ValueTask CheckAsync(ProgramStore store, UsedVersion[] page)
    {
        Dictionary<BlobHash, byte[]> templates = await store
            .Blobs.FindAllAsync(Array.ConvertAll(page, version => version.Template))
            .ConfigureAwait(false);
        // Most versions have the same few signatures, and parsing one costs more than all else in a check.
        Dictionary<(string Signature, FunctionContract? Today), List<string>> compared = [];
        // A template that is not there has just been deleted, or is damaged so that no release can run it.
        foreach (UsedVersion version in page.Where(version => templates.ContainsKey(version.Template)))
        {
            Template template = Template.Parser.ParseFrom(templates[version.Template]);
            List<(string Function, string Change)> changes = [];
            foreach (var call in await node.Hosts.ListCallsAsync(version.Tenant, template).ConfigureAwait(false))
            {
                FunctionContract? today = await FindAsync(version.Tenant, call.Name).ConfigureAwait(false);
                if (!compared.TryGetValue((call.Signature, today), out List<string>? found))
                    compared[(call.Signature, today)] = found = new ContractComparison(call.Signature, today).Changes;
                foreach (string change in found)
                    changes.Add((Excerpt.Of(call.Name, 200), change));
            }
            foreach ((string function, string change) in changes.Distinct().Take(MaxChangesPerVersion))
                _findings.Enqueue((function, change, version));
        }
    }

    /// <summary>What is supplied for a tenant is taken to stay as it is, unless the contract states it.</summary>
    private ValueTask<FunctionContract?> FindAsync(string tenant, string function)
    {
        FunctionContract? stated = contract.Find(tenant, function);
        bool mayBeSupplied = contract.Tenants?.ContainsKey(tenant) != true && node.Host.Function(function) is null;
        return stated is null && mayBeSupplied ? node.Hosts.FindContractAsync(tenant, function) : new(stated);
    }
}
