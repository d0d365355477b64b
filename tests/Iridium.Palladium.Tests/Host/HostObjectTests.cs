namespace Iridium.Palladium.Tests.Host;

public sealed class HostObjectTests
{
    private readonly HostFunctions _host = new HostFunctions().AddObject<Cart>("cart");
    private readonly Cart _cart = new();

    public sealed class Cart
    {
        public long Total { get; private set; }

        public string AddItem(long cents, int count = 1) => $"now {Total += cents * count}";
    }

    [Fact]
    public void Fields_are_copied_and_methods_are_calls()
    {
        Assert.Equal(
            "(0, 'now 6', 'now 7', 7, False)",
            Run(
                "return repr((cart.total, cart.add_item(3, count=2), cart.add_item(1), cart['total'], "
                    + "hasattr(cart, 'x')))"
            )
        );
        Assert.Equal(7, _cart.Total);
        Assert.Contains("    def add_item(self, cents: int, count: int = 1) -> str: ...", _host.Describe("host"));
    }

    [Theory]
    [InlineData("cart.add_item()", "TypeError: add_item() missing required argument: 'cents'")]
    [InlineData("cart.add_item(1, cont=2)", "TypeError: add_item(cents, count) got arguments that do not match")]
    [InlineData("cart.add_item('1')", "TypeError: add_item() argument 'cents' must be int, not str")]
    [InlineData("cart.get_type()", "AttributeError: 'cart' object has no attribute 'get_type'")]
    [InlineData("cart.total = 1", "AttributeError")]
    public void Misuse_of_a_host_object_is_reported(string line, string error) =>
        Assert.StartsWith(error, Assert.Throws<UncaughtException>(() => Run(line)).Message);

    public sealed class Database
    {
        public void Fetch(CancellationToken cancellationToken) =>
            new ManualResetEventSlim().Wait(TimeSpan.FromMinutes(1), cancellationToken);
    }

    [Fact]
    public void The_timeout_cancels_a_method_that_blocks()
    {
        var host = new HostFunctions { Timeout = TimeSpan.FromMilliseconds(1) }.AddObject<Database>("database");
        PythonProgram program = PythonScript
            .Compile("from host import Database\ndef run(database: Database): database.fetch()", host: host)
            .Start();

        var failure = Assert.Throws<UncaughtException>(() => program.Call("run", new Database()));

        Assert.Contains("fetch() timed out", failure.Message);
    }

    private object? Run(string line) =>
        PythonScript
            .Compile($"from host import Cart\ndef run(cart: Cart): {line}", host: _host)
            .Start()
            .Call("run", _cart);
}
