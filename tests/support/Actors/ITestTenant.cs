using Iridium.Actors.Client;

namespace Iridium.Tests;

/// <summary>Where a test deploys: the default tenant of its own node, or its own tenant on the shared node.</summary>
internal interface ITestTenant
{
    IridiumClient Client { get; }
}
