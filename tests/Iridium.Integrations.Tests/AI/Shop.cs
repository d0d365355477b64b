using System.Collections.Concurrent;
using System.ComponentModel;
using System.Globalization;
using Iridium.Actors;
using Iridium.Palladium;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.AI.Tests;

/// <summary>The tools of a shop's support agent, and nodes that have them.</summary>
internal sealed class Shop
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private static readonly Address Home = new("1 Main St", "Berlin", "10115", "DE");

    private static readonly Order[] Orders =
    [
        Place(1, "Delivered", 119.9m, new Item("L-1", "Desk lamp", 2, 39.95m), new Item("B-1", "Bulb", 4, 10)),
        Place(2, "Shipped", 49.5m, new Item("L-1", "Desk lamp", 1, 39.9m)),
        Place(3, "Pending", 20, new Item("B-1", "Bulb", 2, 10)),
    ];

    public sealed record Address(string Street, string City, string PostalCode, string Country);

    public sealed record Item(string Sku, string Name, int Quantity, decimal UnitPrice);

    public sealed record Order(
        string Id,
        string CustomerId,
        string Status,
        decimal Total,
        string Currency,
        DateTimeOffset PlacedAt,
        string? TrackingNumber,
        Item[] Items,
        Address ShippingAddress
    );

    /// <summary>The refunds and mails, in order.</summary>
    public ConcurrentQueue<string> Effects { get; } = [];

    public static Task<CodeModeHost> StartAsync(
        Action<IIridiumBuilder> configure,
        Action<IridiumOptions>? set = null
    ) =>
        CodeModeHost.StartAsync(iridium =>
        {
            iridium.UseInMemoryStore();
            iridium.Services.Configure<IridiumOptions>(options =>
            {
                options.Isolation.Default = TestIsolation.Default;
                options.Limits.CallTimeout = Patience;
                set?.Invoke(options);
            });
            configure(iridium);
        });

    public AIFunction[] Tools(bool refundNeedsApproval = false)
    {
        AIFunction refund = AIFunctionFactory.Create(Refund, "refund", "Refunds an amount.");
        return
        [
            AIFunctionFactory.Create(LookUp, "lookup_order", "Finds an order."),
            AIFunctionFactory.Create(
                (string customerId, string? status = null) =>
                    Orders.Where(order => order.CustomerId == customerId && (status ?? order.Status) == order.Status),
                "list_orders"
            ),
            AIFunctionFactory.Create(
                (string email) =>
                    email == "ada@example.com"
                        ? new
                        {
                            id = "C-1",
                            email,
                            tier = "gold",
                        }
                        : null,
                "get_customer"
            ),
            AIFunctionFactory.Create(
                (string query, int topK = 3) =>
                    Enumerable
                        .Range(1, topK)
                        .Select(id => new
                        {
                            id,
                            title = "Returns",
                            text = $"All about {query}",
                        }),
                "search_kb"
            ),
            refundNeedsApproval ? new ApprovalRequiredAIFunction(refund) : refund,
            AIFunctionFactory.Create(SendMail, "send_mail"),
        ];
    }

    private static Order Place(int number, string status, decimal total, params Item[] items)
    {
        var placedAt = new DateTimeOffset(2026, 3, number, 10, 0, 0, TimeSpan.Zero);
        return new($"A-100{number}", "C-1", status, total, "EUR", placedAt, $"TR-{number}", items, Home);
    }

    private static Order LookUp([Description("Such as A-1001.")] string orderId) =>
        Array.Find(Orders, order => order.Id == orderId) ?? throw new KeyNotFoundException("secret table orders_v2");

    private object Refund(string orderId, decimal amount, string reason)
    {
        if (amount > LookUp(orderId).Total)
            throw new HostException("the amount exceeds the total");
        Effects.Enqueue(string.Create(CultureInfo.InvariantCulture, $"refund {orderId} {amount}"));
        return new
        {
            refundId = $"R-{orderId}",
            amount,
            reason,
        };
    }

    private string SendMail(string to, string subject, string body)
    {
        Effects.Enqueue($"mail {to} {subject} {body.Length}");
        return "sent";
    }
}
