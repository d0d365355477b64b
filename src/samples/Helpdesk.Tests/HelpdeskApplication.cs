using Iridium.Testing;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Helpdesk.Tests;

// begin-snippet: helpdesk-factory
/// <summary>The real application, with an empty database, an in-memory store and a clock that tests advance.</summary>
public sealed class HelpdeskApplication : WebApplicationFactory<Program>
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public IridiumTestClock Clock => Services.GetRequiredService<IridiumTestClock>();

    protected override void ConfigureWebHost(IWebHostBuilder builder) =>
        builder
            .UseSetting("ConnectionStrings:Sqlite", $"Data Source={_folder.FullName}/helpdesk.db;Pooling=false")
            .ConfigureServices(services => services.AddIridiumTesting());

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (Directory.Exists(_folder.FullName))
            _folder.Delete(recursive: true);
    }
}

// end-snippet
