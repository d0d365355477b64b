using System.Net;
using System.Net.Sockets;
using Iridium.AspNetCore.Http;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.AspNetCore.Tests.Http;

public sealed class ConnectionTests
{
    /// <summary>It leaves four places for anonymous connections, and four for tenants.</summary>
    private const int OpenFiles = 16;

    private readonly FakeTimeProvider _time = new();
    private readonly ConnectionTable _table;

    public ConnectionTests() => _table = new ConnectionTable(OpenFiles, _time);

    [Theory]
    [InlineData("10.0.0.1")]
    [InlineData("2001:db8::{0}")]
    public void A_flood_displaces_only_its_own_connections(string address)
    {
        Connection tenant = Connect("10.0.0.1", "acme");
        Connection probe = Connect("10.0.0.2");

        Connection[] flood = [.. Enumerable.Range(1, 100).Select(n => Connect(string.Format(null, address, n)))];

        Assert.Equal(flood[^3..], flood.Where(one => !one.IsClosed));
        Assert.False(probe.IsClosed || tenant.IsClosed);
    }

    [Fact]
    public void Only_an_anonymous_connection_expires()
    {
        Connection tenant = Connect("10.0.0.1", "acme");
        Connection anonymous = Connect("10.0.0.1");

        _time.Advance(TimeSpan.FromSeconds(15));

        Assert.Equal((true, false), (anonymous.IsClosed, tenant.IsClosed));
    }

    [Fact]
    public void The_tenant_with_the_most_connections_loses_its_idle_ones()
    {
        Connection quiet = Connect("10.0.0.1", "quiet");
        Connection busy = Connect("10.0.0.1", "noisy");
        busy.Features.Get<ConnectionTable.Entry>()!.IsBusy = true;

        Connection[] idle = [.. Enumerable.Range(0, 100).Select(_ => Connect("10.0.0.1", "noisy"))];
        Connection late = Connect("10.0.0.1", "late");

        Assert.Equal([idle[^1]], idle.Where(one => !one.IsClosed));
        Assert.False(quiet.IsClosed || busy.IsClosed || late.IsClosed);
    }

    [Fact]
    public void Idle_connections_are_few_although_there_is_room_for_many_streams()
    {
        var table = new ConnectionTable(openFiles: 1_000_000, _time);
        Connection quiet = Serve("quiet", isFinished: true);
        Connection[] streams = [.. Enumerable.Range(0, 5000).Select(_ => Serve("noisy", isFinished: false))];

        Connection[] idle = [.. Enumerable.Range(0, 5000).Select(_ => Serve("noisy", isFinished: true))];

        Assert.Equal(idle[^2499..], idle.Where(one => !one.IsClosed));
        Assert.DoesNotContain([quiet, .. streams], one => one.IsClosed);

        Connection Serve(string tenant, bool isFinished)
        {
            var connection = new Connection();
            table.Add(connection);
            ConnectionTable.Entry entry = connection.Features.Get<ConnectionTable.Entry>()!;
            entry.IsBusy = true;
            entry.AssignTo(tenant);
            entry.IsBusy = !isFinished;
            return connection;
        }
    }

    [Fact]
    public Task A_probe_gets_through_a_server_that_is_full_of_silent_connections() =>
        new TestApplication
        {
            Services = services => services.AddSingleton(_table).AddIridiumConnectionLimits(),
        }.RunAsync(async app =>
        {
            Assert.Null((await app.SendAsync("GET /deployments")).Is(200).Headers.ConnectionClose);
            int port = new Uri(app.Api).Port;
            TcpClient[] silent = [.. Enumerable.Range(0, 20).Select(_ => new TcpClient("127.0.0.1", port))];
            Task displaced = silent[0].GetStream().CopyToAsync(Stream.Null);

            using var prober = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            HttpResponseMessage probe = await prober.GetAsync($"{app.Application.Urls.Single()}/ready");

            Assert.Equal((HttpStatusCode.OK, true), (probe.StatusCode, probe.Headers.ConnectionClose));
            await Task.WhenAny(displaced).WaitAsync(TestApplication.Patience);
            Array.ForEach(silent, client => client.Dispose());
        });

    private Connection Connect(string address, string? tenant = null)
    {
        var connection = new Connection { RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), 1) };
        _table.Add(connection);
        if (tenant is not null)
            connection.Features.Get<ConnectionTable.Entry>()!.AssignTo(tenant);
        return connection;
    }

    private sealed class Connection : DefaultConnectionContext
    {
        public bool IsClosed { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => IsClosed = true;
    }
}
