using Iridium.Actors;
using Iridium.Actors.Hosting;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Iridium.AI;

/// <summary>
/// A node in this process that keeps its notebooks in a SQLite file, for an application that has no host of its own. An
/// application that has one calls <c>AddIridium()</c> and <c>AddNotebookTools()</c> instead.
/// </summary>
/// <remarks>
/// Unless you add a logger, Iridium's warnings, such as the exceptions of tools, go to standard error.
/// </remarks>
public sealed class CodeModeHost : IAsyncDisposable
{
    private readonly EmbeddedHost _host;

    private CodeModeHost(EmbeddedHost host) => _host = host;

    /// <summary>The client of the default tenant.</summary>
    public IIridiumAdmin Client => _host.Services.GetRequiredService<IIridiumAdmin>();

    /// <summary>Starts a node whose notebooks all have the same tools.</summary>
    /// <param name="path">The SQLite file, which is created if necessary.</param>
    /// <param name="tools">The functions that cells can call.</param>
    /// <param name="options">Approvals, idempotency and error messages.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    public static Task<CodeModeHost> StartAsync(
        string path,
        IEnumerable<AIFunction> tools,
        NotebookToolOptions? options = null,
        CancellationToken cancellationToken = default
    ) => StartAsync(iridium => iridium.UseSqlite(path).AddNotebookTools(tools, options), cancellationToken);

    /// <summary>Starts a node that you configure.</summary>
    /// <param name="configure">Chooses the store and the tools, and can add services such as logging.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    public static async Task<CodeModeHost> StartAsync(
        Action<IIridiumBuilder> configure,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(configure);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(
            new() { EnvironmentName = Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT") }
        );
        configure(builder.Services.AddIridium());
        if (!builder.Services.Any(service => service.ServiceType == typeof(ILoggerProvider)))
        {
            builder
                .Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
                .AddFilter((category, level) => level >= LogLevel.Warning && IsOwn(category));
        }
        return new(
            await EmbeddedHost.StartAsync(builder.Services, builder.Build, cancellationToken).ConfigureAwait(false)
        );
    }

    /// <summary>Stops the node. Its notebooks stay in the store, with the approvals that they wait for.</summary>
    public ValueTask DisposeAsync() => _host.DisposeAsync();

    private static bool IsOwn(string? category) => category?.StartsWith("Iridium", StringComparison.Ordinal) == true;
}
