namespace Iridium.Actors.Engine.Routing;

/// <summary>A request and the address for its reply.</summary>
internal sealed record Requester(Request Request, object Address);
