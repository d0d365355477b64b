using System.ComponentModel;
using Iridium.Actors.Features.Contracts;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Contracts;

public sealed class ServiceHostModuleTests
{
    private readonly List<string> _log = [];
    private readonly HostFunctions _host = new();

    private interface IPrices : IRates
    {
        decimal PriceOf(string item);
    }

    private interface IRates
    {
        ValueTask<decimal> RateAsync();
    }

    [Fact]
    public async Task Each_call_gets_its_own_scope()
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddScoped(_ => new Database(_log))
            .AddScoped<Billing>()
            .BuildServiceProvider(validateScopes: true);
        ServiceHostModule.AddTo(_host, "billing", typeof(Billing), services);
        Assert.Equal(
            ["billing.charge_card", "billing.decline", "billing.invoices", "billing.version"],
            _host.Names.ToArray()
        );
        Assert.Contains(
            "def charge_card(customer_id: str, amount: Decimal) -> str:\n    \"\"\"Charges a card.\"\"\"",
            _host.Describe("billing")
        );

        PythonProgram program = await PythonScript
            .Compile(
                """
                import billing
                def run():
                    try: billing.decline()
                    except Exception as error: declined = str(error)
                    return [declined, billing.charge_card(amount=3, customer_id="ada"), *billing.invoices(), billing.version()]
                """,
                host: _host
            )
            .StartAsync();

        Assert.Equal(["declined", "ada 3 True True", "invoice", "1"], await program.CallAsync<string[]>("run"));
        Assert.Equal(
            [
                "open",
                "billing disposed",
                "close",
                "open",
                "billing disposed",
                "close",
                "open",
                "read",
                "billing disposed",
                "close",
            ],
            _log
        );
    }

    [Fact]
    public async Task An_interface_is_resolved_and_brings_the_methods_of_its_bases()
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddSingleton<IPrices, Prices>()
            .BuildServiceProvider();
        ServiceHostModule.AddTo(_host, "host", typeof(IPrices), services);
        PythonProgram program = await PythonScript
            .Compile("from host import price_of, rate\ndef total(): return price_of('tea') * rate()", host: _host)
            .StartAsync();
        Assert.Equal(3.30m, await program.CallAsync<decimal>("total"));
    }

    [Theory]
    [InlineData(
        typeof(Overloaded),
        "shop",
        "Overloaded.Pay(Int32) and Overloaded.PayAsync(String) would both be shop.pay()"
    )]
    [InlineData(typeof(WithOutParameter), "shop", "Python cannot call WithOutParameter.TryFind")]
    [InlineData(typeof(object), "shop", "has no public methods")]
    [InlineData(typeof(Prices), "json", "would hide the standard library module json")]
    [InlineData(typeof(Prices), "my-shop", "'my-shop'")]
    public void A_module_that_python_cannot_use_is_rejected(Type type, string name, string message) =>
        Assert.Contains(
            message,
            Assert
                .Throws<ArgumentException>(() =>
                    ServiceHostModule.AddTo(_host, name, type, new ServiceCollection().BuildServiceProvider())
                )
                .Message
        );

    private sealed class Database : IDisposable
    {
        public Database(List<string> log) => (Log = log).Add("open");

        public List<string> Log { get; }

        public void Dispose() => Log.Add("close");
    }

    private sealed class Billing(Database database) : IDisposable
    {
        public string Currency { get; set; } = "EUR";

        public static string Version() => "1";

        [Description("Charges a card.")]
        public async Task<string> ChargeCardAsync(
            string customerId,
            decimal amount,
            IdempotencyKey key,
            CancellationToken cancellationToken
        )
        {
            await Task.Yield();
            return $"{customerId} {amount} {key.Id != Guid.Empty} {cancellationToken.CanBeCanceled}";
        }

        public void Decline() => throw new HostException("declined");

        public IEnumerable<string> Invoices()
        {
            database.Log.Add("read");
            yield return "invoice";
        }

        public void Dispose() => database.Log.Add("billing disposed");
    }

    private sealed class Prices : IPrices
    {
        public decimal PriceOf(string item) => 1.10m;

        public ValueTask<decimal> RateAsync() => new(3m);
    }

    private sealed class Overloaded
    {
        public int Pay(int cents) => cents;

        public Task<string> PayAsync(string order) => Task.FromResult(order);
    }

    private sealed class WithOutParameter
    {
        public bool TryFind(out int found) => (found = 1) > 0;
    }
}
