using System.Collections.Concurrent;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Linkage;
using Iridium.Palladium.Upgrades;

namespace Iridium.Actors.Features.Contracts;

/// <summary>Compares a contract with every version that is in use. It reads only their templates.</summary>
internal sealed class ContractCheck(NodeServices node, HostContract contract)
{
    /// <summary>Templates share a round trip to the store; this bounds how many one read loads.</summary>
    private const int TemplatesPerRead = 100;

    /// <summary>A supplier of one tenant's functions may wait for a server.</summary>
    private const int MaxConcurrentReads = 4;

    /// <summary>A forged image could otherwise fill the node's memory with findings.</summary>
    private const int MaxChangesPerVersion = 100;

    /// <summary>A degraded node waits this many times as long as its check took, before it checks again.</summary>
    private const int PauseFactor = 20;

    private readonly ConcurrentQueue<(Finding Finding, UsedVersion Version)> _findings = [];

    /// <param name="IsNew">
    /// Whether this node serves the call. If not, the release is not the cause, and a tenant that keeps a broken
    /// version must not be able to hold it up.
    /// </param>
    private sealed record Finding(string Function, string Change, bool IsOldCode, bool IsNew);

    /// <summary>Checks a starting node's own contract, and again until nothing is broken any more.</summary>
    public static async Task WatchAsync(ClientContext context)
    {
        NodeServices node = await context.Node.Started.ConfigureAwait(false);
        while (!node.HasStopped)
        {
            TimeSpan began = node.Environment.Elapsed;
            try
            {
                HostContractReport report = await new ContractCheck(node, HostContract.Of(context.Host))
                    .RunAsync(CancellationToken.None)
                    .ConfigureAwait(false);
                BreakingChange[] changes = [.. report.AlreadyBroken, .. report.Changes];
                foreach (BreakingChange change in node.Warning is null ? changes : [])
                    node.Logger.ContractBroken(Log.Escape(change.Message));
                node.Warning = changes is [var first, ..]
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
        ILookup<bool, BreakingChange> byIsNew = _findings
            .GroupBy(one => one.Finding, one => one.Version)
            .ToLookup(versions => versions.Key.IsNew, versions => Describe(versions.Key, versions));
        return new HostContractReport(
            used.DistinctBy(one => (one.Tenant, one.Deployment, one.Number)).Count(),
            [.. byIsNew[true].OrderBy(change => change.Message, StringComparer.Ordinal)],
            [.. byIsNew[false].OrderBy(change => change.Message, StringComparer.Ordinal)]
        );
    }

    private static string Count(long count, string noun) => $"{count:N0} {noun}{(count == 1 ? "" : "s")}";

    private static BreakingChange Describe(Finding finding, IEnumerable<UsedVersion> versions)
    {
        (string function, string change, bool isOldCode, _) = finding;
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
        string message = $"{function}: {change} breaks {(isOldCode ? "old code that still waits in " : "")}{extent}";
        if (HostSignatures.IsEvent(function))
            message += ". Keep this event as it was, and publish an incompatible change as a new event type";
        return new BreakingChange(function, message, deployments, instances, isOldCode);
    }

    private async ValueTask CheckAsync(ProgramStore store, UsedVersion[] page)
    {
        ILookup<BlobHash, UsedVersion> users = page.ToLookup(version => version.Template);
        IAsyncEnumerable<(UsedVersion, byte[])> templates = store
            .Blobs.FindAllAsync([.. users.Select(same => same.Key)])
            .SelectMany(blob => users[blob.Hash], (blob, version) => (version, blob.Data));
        // Most versions have the same few signatures, and parsing one costs more than all else in a check.
        Dictionary<(string Signature, FunctionContract? Today), List<string>> compared = [];
        // A template that is not there has just been deleted, or is damaged so that no release can run it.
        await foreach ((UsedVersion version, byte[] stored) in templates.ConfigureAwait(false))
        {
            Template template = Template.Parser.ParseFrom(stored);
            IEnumerable<(string Name, string Signature)> calls =
                version.OldCalls == 0
                    ? TenantHosts.ListCalls(template)
                    : template
                        .OldHostFunctions.Where((_, index) => (version.OldCalls & OldHostCalls.BitOf(index)) != 0)
                        .Select(old => (old.Name, old.Signature));
            // A version that is older than an event's declaration relies on the running application's.
            if (version.OldCalls == 0 && template.Module.Length == 0)
                calls = calls.Concat(
                    template.DeclaredEvents.UnionBy(node.Host.EventsOf(template.ParsedHandlers), one => one.Name)
                );
            List<Finding> findings = [];
            foreach ((string name, string signature) in calls)
            {
                List<string> changes = Compare(signature, await FindAsync(version.Tenant, name).ConfigureAwait(false));
                if (changes.Count == 0)
                    continue;
                var running = await node.Hosts.FindContractAsync(version.Tenant, name).ConfigureAwait(false);
                bool isNew = Compare(signature, running).Count == 0;
                foreach (string change in changes)
                    findings.Add(new Finding(Excerpt.Of(name, 200), change, version.OldCalls != 0, isNew));
            }
            foreach (Finding finding in findings.Distinct().OrderBy(one => !one.IsNew).Take(MaxChangesPerVersion))
                _findings.Enqueue((finding, version));
        }

        List<string> Compare(string signature, FunctionContract? today) =>
            compared.GetValueOrDefault((signature, today))
            ?? (compared[(signature, today)] = new ContractComparison(signature, today).Changes);
    }

    /// <summary>What is supplied for a tenant is taken to stay as it is, unless the contract states it.</summary>
    private ValueTask<FunctionContract?> FindAsync(string tenant, string function)
    {
        FunctionContract? stated = contract.Find(tenant, function);
        bool mayBeSupplied = contract.Tenants?.ContainsKey(tenant) != true && node.Host.ContractOf(function) is null;
        return stated is null && mayBeSupplied ? node.Hosts.FindContractAsync(tenant, function) : new(stated);
    }
}
