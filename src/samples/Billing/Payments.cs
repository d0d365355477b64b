using System.Collections.Concurrent;
using Iridium.Palladium;

namespace Billing;

// begin-snippet: billing-payments
/// <summary>The Python module <c>payments</c>. It is resolved from dependency injection for each call.</summary>
public sealed class Payments(Ledger ledger)
{
    /// <summary>Charges a customer, and returns the id of the charge.</summary>
    public string Charge(string customer, decimal amount, IdempotencyKey key)
    {
        // Arguments come from untrusted code. The key does not: Iridium supplies it, with the caller's tenant.
        if (amount is <= 0 or > 10_000)
            throw new HostException("the amount must be above 0 and at most 10,000");
        return ledger.Add(key.Tenant, new Charge(key.ToString(), customer, amount)).Id;
    }
}

// end-snippet

public sealed record Charge(string Id, string Customer, decimal Amount);

/// <summary>
/// Stands in for a payment provider, and keeps its charges in memory. Like a real one, it ignores a repeated
/// idempotency key.
/// </summary>
public sealed class Ledger
{
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<string, Charge>> _byMerchant = new();

    public Charge Add(string merchant, Charge charge) =>
        _byMerchant.GetOrAdd(merchant, _ => new()).GetOrAdd(charge.Id, charge);

    public ICollection<Charge> ChargesOf(string merchant) => _byMerchant.GetValueOrDefault(merchant)?.Values ?? [];
}
