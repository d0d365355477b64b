using System.Collections.Concurrent;
using Iridium.Palladium;

namespace Helpdesk;

// begin-snippet: helpdesk-crm
/// <summary>The Python module <c>crm</c>. It is resolved from dependency injection for each call.</summary>
public sealed class Crm(CrmServer server)
{
    /// <summary>Adds a note to a customer's record, and returns the id of the note.</summary>
    public string AddNote(string customer, string text, IdempotencyKey key)
    {
        // Arguments come from untrusted code. The key does not: Iridium supplies it, with the caller's tenant.
        if (text.Length is 0 or > 1000)
            throw new HostException("a note must have 1 to 1,000 characters");
        return server.Add(new CrmNote(key.ToString(), key.Tenant, customer, text)).Id;
    }
}

// end-snippet

public sealed record CrmNote(string Id, string Company, string Customer, string Text);

/// <summary>Stands in for a CRM, in memory. Like a real one, it ignores a repeated idempotency key.</summary>
public sealed class CrmServer
{
    private readonly ConcurrentDictionary<string, CrmNote> _notes = new();

    public ICollection<CrmNote> Notes => _notes.Values;

    public CrmNote Add(CrmNote note) => _notes.GetOrAdd(note.Id, note);
}
