using Iridium.Actors;
using Microsoft.Extensions.DependencyInjection;

// Makes a call that reaches no node, and lists the libraries that the packages have brought, apart from those of .NET.
var services = new ServiceCollection();
services.AddIridiumClient(options => options.Addresses.Add(new Uri("http://127.0.0.1:1")));
IProgramHandle cart = services.BuildServiceProvider().GetRequiredService<IIridiumClient>().GetProgram("cart");
try
{
    await cart.SendAsync("add", [], new CallOptions { Timeout = TimeSpan.FromSeconds(1) });
}
catch (NodeUnavailableException)
{
    IEnumerable<string> libraries = new DirectoryInfo(AppContext.BaseDirectory)
        .GetFiles("*.dll")
        .Select(file => Path.GetFileNameWithoutExtension(file.Name))
        .Where(name => name.Split('.') is not ["Microsoft", "Extensions" or "EntityFrameworkCore", ..]);
    Console.WriteLine($"Only {string.Join(' ', libraries.Order())}");
}
