using System.Globalization;
using Microsoft.Extensions.Hosting;

namespace Iridium.EntityFrameworkCore.Tests;

/// <summary>A web tier with only the HTTP client, which <see cref="RelayProcessTests"/> starts and kills.</summary>
internal static class RelayProcess
{
    /// <summary>Relays a database's events to a node, and prints each request. It ends with its input.</summary>
    /// <param name="args">The database, the node's address, and the number of the request whose reply is lost.</param>
    public static async Task Main(string[] args)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder
            .Services.AddIridiumClient(options => options.Addresses.Add(new Uri(args[1])))
            .AddHttpMessageHandler(() => new PrintingHandler(int.Parse(args[2], CultureInfo.InvariantCulture)));
        builder.Services.AddDbContext<ShopDb>(options => TestDatabase.Use(options, args[0])).AddIridiumOutbox<ShopDb>();
        await builder.Build().StartAsync();
        await Console.In.ReadToEndAsync();
    }

    private sealed class PrintingHandler(int lastRequest) : DelegatingHandler
    {
        private int _requests;

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            string body = await request.Content!.ReadAsStringAsync(cancellationToken);
            HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
            Console.WriteLine(body);
            if (++_requests == lastRequest)
                await Task.Delay(Timeout.Infinite, CancellationToken.None);
            return response;
        }
    }
}
