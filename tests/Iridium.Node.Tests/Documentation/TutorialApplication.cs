using Iridium.Node.Tests.Documentation.Snippets;
using Microsoft.AspNetCore.Builder;

namespace Iridium.Node.Tests.Documentation;

/// <summary>The application that the tutorial builds, running on a free port with an empty store.</summary>
internal sealed class TutorialApplication(WebApplication application, TemporaryFolder folder) : IAsyncDisposable
{
    public HttpClient Http { get; } =
        new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(application.Urls.Single()) };

    public static async Task<TutorialApplication> StartAsync()
    {
        var folder = new TemporaryFolder();
        WebApplication application = Tutorial.Build([
            "--urls=http://127.0.0.1:0",
            $"--contentRoot={folder.Path}",
            "--Logging:LogLevel:Default=Error",
        ]);
        await application.StartAsync();
        return new TutorialApplication(application, folder);
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await application.StopAsync();
        await application.DisposeAsync();
        folder.Dispose();
    }
}
