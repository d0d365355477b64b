using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Activations;

/// <summary>What an activation needs to know about its node.</summary>
/// <param name="BudgetBytes">The node's memory budget.</param>
internal sealed record ActivationSettings(
    long NodeId,
    string Alias,
    int ProcessId,
    IridiumOptions Options,
    RuntimeOptions RuntimeOptions,
    long BudgetBytes,
    ILogger Logger
);
