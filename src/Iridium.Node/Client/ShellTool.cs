using System.Collections.Immutable;
using System.CommandLine;
using System.CommandLine.Help;
using System.Security.Claims;
using Iridium.Actors;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.AspNetCore;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Client;

/// <summary>Runs the <see cref="CommandTable.ToolCommands"/> of a shell on the shell's own node.</summary>
/// <param name="services">The services of the node's host.</param>
internal sealed class ShellTool(IServiceProvider services, ShellOptions options)
{
    /// <summary>
    /// These would let a remote shell copy any of the node's files into a program, or use its console.
    /// </summary>
    private static readonly string[] LocalOptions = ["--packages", "--data", "--watch"];

    /// <summary>The shell may do everything in the default tenant, and nothing in another.</summary>
    private static ClaimsPrincipal User =>
        new(
            new ClaimsIdentity(
                [
                    new(ClaimTypes.Name, "shell"),
                    new(IridiumAuthorization.RoleClaim, "admin"),
                    new(IridiumAuthorization.TenantClaim, ProgramId.DefaultTenant),
                ],
                "shell"
            )
        );

    /// <summary>Returns the subcommands, options and values that can come at the end of a line.</summary>
    public static IEnumerable<string> Complete(string line) =>
        CreateTree()
            .Parse(line, RunnableCommand.NoResponseFiles)
            .GetCompletions()
            .Select(item => item.Label)
            .Where(label => !label.StartsWith('-') || line.Split(' ')[^1].StartsWith('-'));

    /// <inheritdoc cref="ToolRunner"/>
    public async Task<bool> RunAsync(
        ImmutableArray<string> words,
        TextWriter output,
        TextWriter errors,
        CancellationToken cancellationToken
    )
    {
        ParseResult parsed = CreateTree().Parse(words, RunnableCommand.NoResponseFiles);
        try
        {
            if (RunnableCommand.Preprocess(parsed, output, errors) is not null)
                return true;
            ApiClient api = InProcessApi.Connect(services, User, cancellationToken);
            using HttpClient http = api.Http;
            var session = new ClientSession(parsed, api, parsed.GetValue<string>("--output") == "json", output, errors)
            {
                OwnsConsole = false,
                Audit = (_, tenant, action) =>
                    services.GetRequiredService<AuditLog>().Record(new AuditScope("shell"), tenant, action),
                MaxSourceBytes = options.MaxFileBytes,
            };
            return await ((ClientCommand)parsed.CommandResult.Command).RunAsync(session) == ExitCode.Ok;
        }
        catch (UserErrorException failure)
        {
            errors.Write(failure.Errors[0].ToText());
            return false;
        }
    }

    private static Command CreateTree()
    {
        var root = new Command("iridium") { new HelpOption("--help", ["-h"]) };
        foreach (
            Command command in ClientCommand.CreateAll().Where(one => CommandTable.ToolCommands.Contains(one.Name))
        )
        {
            foreach (Option option in command.Options.Where(one => LocalOptions.Contains(one.Name)).ToArray())
                command.Options.Remove(option);
            root.Add(command);
        }
        ClientCommand.AddToAll(
            root,
            new Option<string>("--output") { Description = "Output format" }.AcceptOnlyFromAmong("text", "json")
        );
        return root;
    }
}
