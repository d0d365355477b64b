using System.Net;
using Iridium.Palladium;

namespace Iridium.Simulator.World;

/// <summary>Collects the effects of the model's scripts, and is the web service that they call.</summary>
internal sealed class Billing(Simulation world) : HttpMessageHandler
{
    /// <summary>A documentation address. Nothing connects to it.</summary>
    public const string Address = "192.0.2.1";

    private readonly HashSet<(IdempotencyKey, string, double)> _calls = [];

    public List<(string Event, string Text)> Effects { get; } = [];

    /// <summary>The events whose requests no longer get 503.</summary>
    public HashSet<string> Repaired { get; } = [];

    /// <summary>Adds <c>host.effect(id, what, draw)</c>.</summary>
    /// <remarks>
    /// A crash repeats a call with its key and its random number, which is one effect. An event that starts twice can
    /// have the same key, but draws another number.
    /// </remarks>
    public void AddTo(HostFunctions functions, SimulatedNode node) =>
        functions.Add("effect", (HostCallContext context, IdempotencyKey key, string id, string what, double draw) =>
        {
            world.Log.Write($"{node}", $"{context.Program}: {id} {what}", context.Program!.Split('/')[0]);
            if (_calls.Add((key, what, draw)))
                Effects.Add((id, $"{id} {what}"));
            return Task.Delay(world.Random.Between(0.001, 0.5), node.Process);
        });

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        bool isUp = Repaired.Contains(request.Headers.GetValues("Event").Single());
        return Task.FromResult(new HttpResponseMessage(isUp ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable));
    }
}
