using System.Net;
using Iridium.Palladium;

namespace Iridium.Simulator.World;

/// <summary>Collects the effects of the model's scripts, and is the web service that they call.</summary>
internal sealed class Billing(Simulation world) : HttpMessageHandler
{
    /// <summary>A documentation address. Nothing connects to it.</summary>
    public const string Address = "192.0.2.1";

    private readonly HashSet<(IdempotencyKey, string, double)> _calls = [];

    public static RateLimit Limit { get; } = new() { PerTenant = new() { PerSecond = 0.5 } };

    /// <summary>The events whose requests no longer get 503.</summary>
    public HashSet<string> Repaired { get; } = [];

    /// <summary>Adds <c>host.effect(id, what, draw)</c>, and <c>host.limited</c>, which has a rate limit.</summary>
    /// <remarks>
    /// A crash repeats a call with its key and its random number, which is one effect. An event that starts twice can
    /// have the same key, but draws another number.
    /// </remarks>
    public void AddTo(HostFunctions functions, SimulatedNode node)
    {
        functions.Add("effect", RecordAsync);
        functions.Add("limited", RecordAsync, new HostFunctionOptions { RateLimit = "billing" });

        Task RecordAsync(HostCallContext context, string id, string what, double draw)
        {
            world.Log.Write($"{node}", $"{context.Program}: {id} {what}", context.Tenant);
            if (_calls.Add((context.IdempotencyKey, what, draw)))
                world.Runs.Add(node, new Effect(context.Tenant, context.Program, id, what, draw));
            return Task.Delay(world.Random.Between(0.001, 0.5), node.Process);
        }
    }

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        bool isUp = Repaired.Contains(request.Headers.GetValues("Event").Single());
        return Task.FromResult(new HttpResponseMessage(isUp ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable));
    }
}
