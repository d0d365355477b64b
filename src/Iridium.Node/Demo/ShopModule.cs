using System.ComponentModel;
using Microsoft.Extensions.Logging;

namespace Iridium.Node.Demo;

/// <summary>What the shop's automations can do. In this demo, each function only writes to its node's log.</summary>
/// <remarks>The tool has no file of XML comments, so attributes give the editor its documentation.</remarks>
internal sealed partial class ShopModule(ILogger<ShopModule> logger)
{
    [Description("Charges the customer of an order an amount in euros. Each call charges again.")]
    public void Charge(string order, decimal amount) => LogCharge(order, amount);

    [Description("Hands an order to a carrier.")]
    public void Ship(string order, string carrier) => LogShipment(order, carrier);

    [Description("Sends a customer a discount on the next order.")]
    public void SendVoucher(string customer, int percent) => LogMail(customer, $"A voucher for {percent} %");

    [Description("Sends a mail in the shop's name.")]
    public void SendMail(string to, string text) => LogMail(to, text);

    [LoggerMessage(LogLevel.Information, "Charged {Order} {Amount} euros")]
    private partial void LogCharge(string order, decimal amount);

    [LoggerMessage(LogLevel.Information, "Shipped {Order} with {Carrier}")]
    private partial void LogShipment(string order, string carrier);

    [LoggerMessage(LogLevel.Information, "Mailed {To}: {Text}")]
    private partial void LogMail(string to, string text);
}
