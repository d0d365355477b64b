namespace Iridium.Actors;

/// <summary>A type of events that the application has declared with <c>AddEvent</c>, or a hook.</summary>
public sealed record EventDeclaration
{
    /// <summary>The type, such as <c>ticket.created</c>. That of a hook is <c>hook.</c> followed by its name.</summary>
    public required string Type { get; init; }

    /// <summary>The summary in the XML documentation of its data's class; empty if there is none.</summary>
    public required string Description { get; init; }

    /// <summary>A script that handles the event and prints its data, for a customer to start from.</summary>
    public required string FirstScript { get; init; }
}
