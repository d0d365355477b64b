using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors;

/// <summary>Configures Iridium's services.</summary>
public interface IIridiumBuilder
{
    /// <summary>The application's services.</summary>
    IServiceCollection Services { get; }
}
