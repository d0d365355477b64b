namespace Iridium.Actors;

/// <summary>Publishes events that the application has stored outside Iridium. A test's clock waits for it.</summary>
internal interface IEventRelay
{
    /// <summary>Completes when the events that are committed by now are published, or rejected.</summary>
    Task FlushAsync(CancellationToken cancellationToken);
}

/// <summary>What the application's own node expects of events, for code that stores them first.</summary>
internal sealed class EventDeclarations
{
    public List<(string Type, Type Data)> Types { get; } = [];

    /// <summary>Null if the application is not a node.</summary>
    public int? MaxDataBytes { get; set; }
}
