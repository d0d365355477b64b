using System.ComponentModel.DataAnnotations.Schema;

namespace Iridium.EntityFrameworkCore;

/// <summary>A call of a host function whose changes are committed, and must not be made again.</summary>
[Table("IridiumHostCalls")]
[Index(nameof(SavedAt))]
public class SavedHostCall
{
    /// <summary>The call's idempotency key.</summary>
    public required Guid Id { get; init; }

    /// <summary>When it was saved, in UTC.</summary>
    public required DateTime SavedAt { get; init; }

    /// <summary>What a repetition of the call returns, as JSON.</summary>
    public required string Result { get; init; }
}
