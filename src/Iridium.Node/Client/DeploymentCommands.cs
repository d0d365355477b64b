using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Iridium.Node.Options;
using Iridium.Node.Programs;
using Iridium.Palladium;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Client;

/// <summary><c>deploy</c>, <c>deployments</c> and <c>stubs</c>.</summary>
internal static partial class DeploymentCommands
{
    public static Command[] Create(ClientCommands commands)
    {
        var file = new Argument<string>("file") { Description = "The main module; the modules beside it that it imports are uploaded too" };
        var name = new Option<string>("--name") { Description = "The deployment's name; the default is the file's name without .py", HelpName = "name" };
        var inMemory = new Option<bool>("--in-memory") { Description = "Keep instances in memory only: faster, but lost with their node" };
        var deployment = new Argument<string>("deployment") { Description = "The deployment's name" };
        var folder = new Argument<string>("folder") { Description = "Where to write them: beside the programs", DefaultValueFactory = _ => "." };

        string PathOf(ParseResult words) => $"/deployments/{ApiClient.Segment(words.GetRequiredValue(deployment))}";
        Command show = commands.Define("show", "Show a deployment's functions", [deployment], async (words, session) =>
        {
            JsonElement details = await session.Api.GetAsync(PathOf(words));
            session.Print(details, string.Join("\n  ", [Title(details.Field("deployment")), .. details.Items("functions").Select(one => one.Text("signature"))]));
        });
        Command delete = commands.Define("delete", "Delete a deployment and all its instances, with their data", [deployment], async (words, session) =>
        {
            await session.Api.SendAsync(HttpMethod.Delete, PathOf(words));
            session.Confirm($"Deleted the deployment {words.GetValue(deployment)}.");
        });
        return
        [
            commands.Define("deploy", "Deploy a Python module, whose functions can then be called", [file, name, inMemory],
                (words, session) => DeployAsync(session, words.GetRequiredValue(file), words.GetValue(name), !words.GetValue(inMemory))),
            commands.Define("deployments", "List deployments", [show, delete], (_, session) => ListAsync(session)),
            commands.Define("stubs", "Write .pyi files of what the server offers its programs, for editors and `iridium check`", [folder],
                (words, session) => WriteStubsAsync(session, words.GetRequiredValue(folder))),
        ];
    }

    private static string Title(JsonElement deployment) => $"{deployment.Text("name")}, version {deployment.Number("version")}";

    private static Task ListAsync(ClientSession session) => session.PrintTableAsync(
        session.Api.ListAsync("/deployments"), "There are no deployments. `iridium deploy FILE` creates one.",
        ("NAME", row => row.Text("name")), ("VERSION", row => row.Text("version")), ("KIND", row => row.Text("kind")),
        ("STATE", row => row.Flag("isDurable") ? "durable" : "in memory"), ("FILE", row => row.Text("file")),
        ("DEPLOYED", row => ClientSession.Format(row.Time("deployedAt"))));

    private static async Task DeployAsync(ClientSession session, string file, string? name, bool isDurable)
    {
        string source = ReadSource(file);
        var body = new JsonObject { ["source"] = source, ["file"] = Path.GetFileName(file), ["modules"] = FindImports(file, source), ["isDurable"] = isDurable };
        (_, JsonElement result) = await session.Api.SendAsync(
            HttpMethod.Put, $"/deployments/{ApiClient.Segment(name ?? Path.GetFileNameWithoutExtension(file))}", body.ToJsonString());
        foreach (JsonElement warning in session.Json ? [] : result.Items("warnings")) session.Errors.WriteLine(ClientSession.Sanitize(warning.Text("text")));
        JsonElement deployment = result.Field("deployment");
        session.Print(result, deployment.Flag("isNew") ? $"Deployed {Title(deployment)}." : $"{Title(deployment)}, is up to date.");
    }

    private static string ReadSource(string file)
    {
        SourceFile read = SourceFiles.ReadNow(file, SourceFiles.MaxProgramBytes);
        if (read is SourceFile.Unreadable unreadable)
            throw new UserErrorException(new(unreadable.Reason, file, "give the path of the main module", ExitCode.Stopped));
        return file.EndsWith(".py", StringComparison.Ordinal) && SourceEncoding.TryDecode(((SourceFile.Found)read).Bytes.Span, file, out string? text, out _)
            ? text
            : throw new UserErrorException(new("only Python source can be deployed", file, "give a .py file in UTF-8", ExitCode.Stopped));
    }

    /// <summary>Compiles the program only to learn what it imports. The server, which knows the host functions, reports the errors.</summary>
    private static JsonObject FindImports(string file, string source)
    {
        var files = new PythonFiles(file, SourceFiles.MaxProgramBytes);
        var modules = new JsonObject();
        PythonScript.Compile(source, Path.GetFileName(file), name =>
        {
            PythonModule? module = files.Find(name);
            if (module is not null && !module.File.EndsWith(".pyi", StringComparison.Ordinal))
                modules[name.Replace('.', '/') + (module.IsPackage ? $"/{PythonFiles.PackageFile}" : ".py")] = module.Text;
            return module;
        });
        return modules;
    }

    private static async Task WriteStubsAsync(ClientSession session, string folder)
    {
        // The server is trusted with the contents, not with paths outside the folder.
        foreach (JsonElement stub in (await session.Api.GetAsync("/stubs")).Items().Where(stub => StubFile().IsMatch(stub.Text("file"))))
        {
            string file = Path.Combine(folder, stub.Text("file"));
            try
            {
                Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
                File.WriteAllText(file, stub.Text("text"));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new UserErrorException(new(failure.Message, file, "give a folder that you can write to", ExitCode.Stopped));
            }
            session.Output.WriteLine(session.Json ? new JsonObject { ["file"] = file }.ToJsonString() : file);
        }
    }

    [GeneratedRegex(@"^\w+(/\w+)*\.pyi\z")]
    private static partial Regex StubFile();
}
