using System.ComponentModel;
using Iridium.Palladium;
using Microsoft.Extensions.AI;

namespace SupportAgent;

/// <summary>Acme refunds money, with a person's approval. Globex gives small vouchers without asking.</summary>
internal static class ShopTools
{
    private static readonly Order[] Orders =
    [
        new("A-1001", "ada@example.com", [new("Desk lamp", 39.90m), new("Bulb", 4.50m)]),
        new("A-1002", "bob@example.com", [new("Floor lamp", 120m)]),
    ];

    private static readonly AIFunction[] Common =
    [
        AIFunctionFactory.Create(LookUpOrder, "lookup_order", "Finds an order."),
        AIFunctionFactory.Create(SendMail, "send_mail", "Sends a mail to a customer."),
    ];

    private static readonly AIFunction[] OfAcme =
    [
        .. Common,
        new ApprovalRequiredAIFunction(AIFunctionFactory.Create(Refund, "refund", "Pays money back.")),
    ];

    private static readonly AIFunction[] OfGlobex =
    [
        .. Common,
        AIFunctionFactory.Create(IssueVoucher, "issue_voucher", "Gives a customer a voucher for 10 euros."),
    ];

    private sealed record Order(string Id, string Email, Item[] Items);

    private sealed record Item(string Name, decimal Price);

    public static IEnumerable<AIFunction> Of(string tenant) => tenant == "acme" ? OfAcme : OfGlobex;

    private static Order LookUpOrder([Description("Such as A-1001.")] string orderId) =>
        Array.Find(Orders, order => order.Id == orderId) ?? throw new HostException($"there is no order {orderId}");

    private static string Refund(string orderId, [Description("In euros.")] decimal amount, string reason)
    {
        // The arguments come from a model, so a tool checks them even after an approval.
        if (amount <= 0 || amount > LookUpOrder(orderId).Items.Sum(item => item.Price))
            throw new HostException("the amount must be above 0, and at most the order's total");
        Console.WriteLine($"[bank] refunded {amount:0.00} for {orderId}: {reason}");
        return $"R-{orderId}";
    }

    private static string IssueVoucher(string orderId)
    {
        Console.WriteLine($"[shop] voucher for {LookUpOrder(orderId).Email}");
        return $"V-{orderId}";
    }

    private static void SendMail(string to, string text) => Console.WriteLine($"[mail] to {to}: {text}");
}
