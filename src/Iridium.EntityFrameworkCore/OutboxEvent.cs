using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;

namespace Iridium.EntityFrameworkCore;

/// <summary>An event that the application has committed, and the relay has yet to publish.</summary>
/// <remarks>To discard an event, delete its row. The class is not sealed, because of lazy-loading proxies.</remarks>
[Table("IridiumOutbox")]
[Index(nameof(Tenant), nameof(Number))]
public class OutboxEvent
{
    /// <summary>The order of the events. The database assigns it when the row is inserted.</summary>
    [Key]
    public long Number { get; init; }

    /// <summary>The event's tenant.</summary>
    [MaxLength(128)]
    public required string Tenant { get; init; }

    /// <summary>The event's subject; empty if it has none.</summary>
    [MaxLength(Names.MaxBytes)]
    public required string Subject { get; init; }

    /// <summary>The event's id.</summary>
    [MaxLength(Names.MaxBytes)]
    public required string EventId { get; init; }

    /// <summary>The whole event, as the JSON that <c>POST /events</c> takes.</summary>
    public required string CloudEvent { get; init; }
}
