using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Iridium.Actors.Hosting;

/// <summary>Requires confinement outside development, unless the application has chosen.</summary>
/// <remarks>
/// It runs before the application's configuration, because binding sets every option to the value that it has, which
/// would look like a choice. It runs again afterwards, because the application may have replaced the whole section.
/// </remarks>
/// <param name="environment">Null without a host, as in the simulator.</param>
internal sealed class ConfinementDefault(IHostEnvironment? environment = null)
    : IConfigureOptions<IridiumOptions>,
        IPostConfigureOptions<IridiumOptions>
{
    public static void AddTo(IServiceCollection services)
    {
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<IridiumOptions>, ConfinementDefault>());
        services.AddSingleton<IPostConfigureOptions<IridiumOptions>, ConfinementDefault>();
    }

    public void Configure(IridiumOptions options)
    {
        if (environment?.IsDevelopment() == false && options.Isolation is { HasConfinement: false })
            options.Isolation.Confinement = Confinement.Required;
    }

    public void PostConfigure(string? name, IridiumOptions options) => Configure(options);
}
