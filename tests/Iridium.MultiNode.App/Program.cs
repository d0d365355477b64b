// An application that hosts Iridium as hosting.md describes, for tests on real processes. It reads one command per line
// and replies with "= <JSON>" or "! <exception>: <message>".
//     --Iridium:Node:Alias <name> --Iridium:Store:Location <store> [--port <port> --seed <port>]

using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Iridium.Actors;
using Iridium.Actors.Operations;
using Iridium.Palladium;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new() { Args = args });
builder
    .Services.AddIridium(builder.Configuration.GetSection("Iridium"))
    .AddHostFunctions(functions =>
        functions
            .Add("report", (string text) => Console.WriteLine($"report: {text}"))
            .Add("charge", (string what, IdempotencyKey key) => Console.WriteLine($"charge: {what} {key}"))
            .Add("crash", () => Process.GetCurrentProcess().Kill())
    );
builder.Services.AddAkka("shop", akka =>
{
    akka.ConfigureLoggers(loggers => loggers.LogLevel = Akka.Event.LogLevel.WarningLevel).WithIridium();
    if (builder.Configuration["seed"] is not { } seed)
        return;
    akka.WithRemoting("127.0.0.1", builder.Configuration.GetValue<int>("port"))
        .WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://shop@127.0.0.1:{seed}"] })
        .WithFastFailover();
});
using IHost host = builder.Build();
await host.StartAsync();
var client = host.Services.GetRequiredService<IridiumClient>();
var cluster = host.Services.GetRequiredService<IridiumCluster>();
var json = new JsonSerializerOptions { Converters = { new JsonStringEnumConverter() } };
IAsyncEnumerable<NodeEvent> events = cluster.SubscribeAsync();
_ = Task.Run(async () =>
{
    await foreach (NodeEvent nodeEvent in events)
        Console.WriteLine(nodeEvent);
});

while (await Task.Run(Console.ReadLine) is { } line)
{
    try
    {
        Console.WriteLine($"= {JsonSerializer.Serialize(await ExecuteAsync(line.Split(' ', 4)), json)}");
    }
    catch (Exception failure) when (failure is IridiumException or PythonException)
    {
        Console.WriteLine($"! {failure.GetType().Name}: {failure.Message.ReplaceLineEndings(" ")}");
    }
}
await host.StopAsync();

async Task<object?> ExecuteAsync(string[] words)
{
    switch (words)
    {
        case ["ready"]:
            await cluster.WaitUntilReadyAsync();
            return null;
        case ["status"]:
            return cluster.Status;
        case ["deploy", var name, var file]:
            return await client.DeployAsync(
                name,
                new ProgramSource(File.ReadAllText(file), Path.GetFileName(file))
                {
                    Modules = Directory
                        .GetFiles(Path.GetDirectoryName(file)!, "*.py")
                        .ToDictionary(
                            path => Path.GetFileNameWithoutExtension(path),
                            path => new PythonModule(File.ReadAllText(path), Path.GetFileName(path))
                        ),
                }
            );
        case ["start", var program, var node]:
            await HandleOf(program).StartAsync(node);
            return null;
        case ["call", var program, var function, var arguments]:
            return await HandleOf(program)
                .CallAsync<JsonElement>(function, JsonSerializer.Deserialize<object?[]>(arguments)!);
        case ["describe", var program]:
            return await HandleOf(program).DescribeAsync();
        case ["skip", var program]:
            await HandleOf(program).ResumeAsync(skip: true);
            return null;
        default:
            throw new ArgumentException($"Unknown command: {string.Join(' ', words)}");
    }
}

ProgramHandle HandleOf(string name) =>
    name.Split('/') is [var deployment, var key] ? client.GetProgram(deployment, key) : client.GetProgram(name);
