using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Simulator.World;

namespace Iridium.Simulator.Workloads;

/// <summary>
/// Clients call new instances with JSON arguments, of which some do not bind. Such a call must create no instance, even
/// beside a query, and must not harm a valid call that arrives together with it.
/// </summary>
internal sealed class BindingWorkload(Simulation world, Clients clients) : Workload(world, clients)
{
    private const string Tenant = "forms";

    private const string Source = "def kind(value: float): return type(value).__name__";

    private readonly List<ProgramId> _refused = [];
    private int _keys;

    public override Task SetUpAsync() => Clients.DeployAsync(Tenant, "typed", Source);

    public override Task RunAsync() => WhileBusyAsync(3, CallAsync);

    public override async Task CheckAsync()
    {
        foreach (ProgramId id in _refused)
            await CheckMissingAsync(id, program => program.DescribeAsync());
    }

    private static JsonArguments Json(string arguments) => new(JsonElement.Parse(arguments));

    private static async Task<bool> ThrowsAsync<T>(Task operation)
        where T : Exception
    {
        try
        {
            await operation;
            return false;
        }
        catch (T)
        {
            return true;
        }
    }

    private async Task CheckMissingAsync(ProgramId id, Func<ProgramHandle, Task> read)
    {
        bool isMissing = await Clients.RetryAsync(id.Name, "the absence", node =>
            ThrowsAsync<ProgramNotFoundException>(read(Clients.HandleOf(node, id)))
        );
        Check(isMissing, id, "A call that does not bind has created an instance.");
    }

    private async Task CallAsync()
    {
        var id = ProgramId.Create(Tenant, "typed", $"{_keys++}");
        Task<bool> refusal = ThrowsAsync<ArgumentMismatchException>(
            Clients.CallOnceAsync<string>(id, "kind", Json("[[]]"))
        );
        if (Random.Chance(0.5))
        {
            string kind = await Clients.CallOnceAsync<string>(id, "kind", Json("[1]"));
            Check(kind == "float", id, $"An argument with the hint float has arrived as {kind}.");
        }
        else
        {
            _refused.Add(id);
            await CheckMissingAsync(id, program => program.QueryAsync<int>("1"));
        }
        Check(await refusal, id, "A call that does not bind was accepted.");
    }
}
