using System.Text;
using System.Text.Json.Nodes;
using Iridium.Actors.Features.Deployments;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.OpenApi;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using Iridium.Palladium;
using Iridium.Vm.Image;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

internal sealed record DeploymentDetails(
    Deployment Deployment,
    string? Documentation,
    IReadOnlyList<FunctionDetails> Functions
);

internal sealed record FunctionDetails(string Name, string Signature, string? Documentation);

internal sealed record StateRequest(DeploymentState State);

/// <param name="UnfinishedRuns">The runs that disabling cancels, that a pause holds, and that its end releases.</param>
internal sealed record StateDetails(DeploymentState State, long UnfinishedRuns);

internal sealed record SourceFile(string File, string Text);

/// <summary>Deploys, lists and describes deployments.</summary>
internal static class DeploymentRoutes
{
    private const string Deployment = "/deployments/{deployment}";

    private static readonly ApiParameter Version = new("version", "integer", "The version; the default is the latest.");

    public static ApiRoute[] All =>
        [
            Get("listDeployments", "/deployments", IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Lists the current version of each deployment.")
                .ReturnsPageOfAll(
                    request => request.Client.ListDeploymentsAsync(request.Cancellation),
                    one => one.Name
                ),
            Get("describeDeployment", Deployment, AnyTenantRole)
                .WithSummary("Describes a deployment and its functions.")
                .Returns(DescribeAsync),
            Get("getSource", $"{Deployment}/source", IridiumRoles.Read)
                .WithSummary("Returns a deployment's source files, the main module first.")
                .WithParameters(Version)
                .AsCostly()
                .Returns(GetSourceAsync),
            Get("getDeploymentOpenApi", $"{Deployment}/openapi.json", AnyTenantRole)
                .WithSummary("Returns an OpenAPI document of a deployment's functions, for generating typed clients.")
                .AsCostly()
                .Writes<JsonObject>(GetOpenApiAsync),
            Put("deploy", Deployment, IridiumRoles.Deploy)
                .WithSummary(
                    "Compiles and deploys source code. The status is 201 for a new version, and 200 if nothing changed."
                )
                .AsCostly()
                .Accepts<DeployRequest>()
                .Returns(DeployAsync),
            Post("planDeployment", $"{Deployment}/plan", IridiumRoles.Draft | IridiumRoles.Deploy)
                .WithSummary(
                    $"Tries source code on copies of instances, and changes nothing.{RolloutRoutes.ProgressNote}"
                )
                .AsCostly()
                .Accepts<DeployRequest>()
                .Writes<PlanResult>(PlanAsync),
            Get(
                    "getDeploymentState",
                    $"{Deployment}/state",
                    IridiumRoles.Read | IridiumRoles.Operate | IridiumRoles.Deploy
                )
                .WithSummary("Returns a deployment's state, and how many runs a change would release or cancel.")
                .Returns(async request => new StateDetails(
                    (await FindAsync(request)).State,
                    await RolloutRoutes.HandleOf(request).CountUnfinishedRunsAsync(request.Cancellation)
                )),
            Put("setDeploymentState", $"{Deployment}/state", IridiumRoles.Operate | IridiumRoles.Deploy)
                .WithSummary(
                    "Makes a deployment active, paused or disabled, and waits until all nodes obey. "
                        + "A change to or from disabled needs the role deploy, and any other the role operate."
                )
                .Returns<StateRequest, Deployment>(SetStateAsync),
            Delete("deleteDeployment", Deployment, IridiumRoles.Admin)
                .WithSummary("Deletes a deployment and all its instances, and runs a job that removes their data.")
                .WithParameters(JobRoutes.Wait, JobRoutes.Rate)
                .AsStartOfJob()
                .Runs(DeleteAsync),
            Get("getGrants", "/grants", IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Returns what the tenant's scripts may use, such as the hosts that they can reach.")
                .Returns(request => request.Client.GetGrantsAsync(request.Cancellation)),
            Get("getStubs", "/stubs", IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Returns .pyi files of the modules that the tenant's programs can import.")
                .Returns(async request => FilesOf(await request.Client.GetStubsAsync(request.Cancellation))),
        ];

    private static SourceFile[] FilesOf(IEnumerable<PythonModule> modules) =>
        [.. modules.Select(module => new SourceFile(module.File, module.Text))];

    /// <summary>These quote the source or the settings, which a role such as call or operate may not see.</summary>
    private static Deployment ForCaller(ApiRequest request, Deployment deployment) =>
        request.Caller.HasAny(IridiumRoles.Read | IridiumRoles.Deploy)
            ? deployment
            : deployment with
            {
                Warnings = [],
                Settings = [],
                RecipeProblem = null,
            };

    private static async Task<DeploymentDetails> DescribeAsync(ApiRequest request)
    {
        Deployment deployment = ForCaller(request, await FindAsync(request));
        DeploymentInterface found = await RolloutRoutes
            .HandleOf(request)
            .GetInterfaceAsync(deployment.Version, request.Cancellation);
        return new(
            deployment,
            found.Documentation,
            [.. found.Functions.Select(one => new FunctionDetails(one.Name, one.Signature, one.Documentation))]
        );
    }

    private static async Task<Deployment> SetStateAsync(ApiRequest request, StateRequest body)
    {
        DeploymentHandle handle = RolloutRoutes.HandleOf(request);
        return ForCaller(request, await handle.SetStateAsync(body.State, Authorize, request.Cancellation));

        void Authorize(DeploymentState current)
        {
            IridiumRoles role = IridiumAuthorization.RoleFor(current, body.State);
            // Whoever has activated it can repeat that request.
            if (
                !request.Caller.HasAny(role)
                && (current, body.State) != (DeploymentState.Active, DeploymentState.Active)
            )
                throw ApiProblem.Forbidden(
                    $"A change from {current.ToName()} to {body.State.ToName()} needs the role {role.ToName()}."
                );
        }
    }

    private static async Task GetOpenApiAsync(ApiRequest request)
    {
        Deployment deployment = await FindAsync(request);
        string template = DeploymentDocument.TemplateOf(
            request,
            deployment,
            [CallRoutes.IdempotencyKey, CallRoutes.Timeout],
            [CallRoutes.IdempotencyKey, CallRoutes.Delay]
        );
        await request.WriteJsonAsync(
            await RolloutRoutes.HandleOf(request).GetOpenApiAsync(template, deployment.Version, request.Cancellation)
        );
    }

    public static async Task<Deployment> FindAsync(ApiRequest request) =>
        await request.Client.GetDeploymentAsync(request.Segment("deployment"), request.Cancellation)
        ?? throw NotFound(request);

    private static async Task<SourceFile[]> GetSourceAsync(ApiRequest request)
    {
        int version = (int?)request.Number(Version, 1, int.MaxValue) ?? (await FindAsync(request)).Version;
        return FilesOf(await RolloutRoutes.HandleOf(request).GetModulesAsync(version, request.Cancellation));
    }

    public static async Task<(T Body, ProgramSource Source, DeployOptions Options)> ReadAsync<T>(ApiRequest request)
        where T : DeployRequest
    {
        string name = ProgramId.Create(request.Client.Tenant, request.Segment("deployment")).Name;
        var limit = new BodyLimit(request.Options.MaxDeployBytes, nameof(IridiumApiOptions.MaxDeployBytes));
        T body = await request.ReadAsync<T>(limit);
        if (body.Arguments?.Contains(null) == true)
            throw ApiProblem.BadRequest("'arguments' must be an array of strings.");
        CheckSourceSize(body, request.Options.MaxSourceBytes);
        ProgramFiles files = ProgramFilesOf(body.Files ?? []);
        request.ReleaseParsed();
        ProgramSource source = DeployRequest.SourceOf(
            body.Source,
            body.File ?? $"{name}.py",
            body.Modules ?? [],
            files
        );
        if (body.KeepFiles)
            source = await KeepFilesAsync(request, source);
        TimeSpan? expiry = body.ExpireAfter is { } idle ? Duration.Parse(idle, "expireAfter", Duration.Max) : null;
        return (body, source, RolloutRoutes.OptionsOf(request, body) with { ExpireAfter = expiry });
    }

    private static async Task<ProgramSource> KeepFilesAsync(ApiRequest request, ProgramSource source)
    {
        if (source.Modules.Count + source.Files.Count > 0)
            throw ApiProblem.BadRequest("'keepFiles' cannot be combined with 'modules' or 'files'.");
        // A draft and an error show the kept files.
        if (!request.Caller.HasAny(IridiumRoles.Read))
            throw ApiProblem.Forbidden("'keepFiles' needs the role read or draft.");
        if (await request.Client.GetDeploymentAsync(request.Segment("deployment"), request.Cancellation) is null)
            return source;
        ProgramSource? current = await RolloutRoutes.HandleOf(request).GetSourceAsync(null, request.Cancellation);
        if (current is null)
            return source;
        // The main module can also be among the files that a program carries, and both must have the same text.
        var files = current.Files.ToDictionary();
        if (files.ContainsKey(current.File))
            files[current.File] = Encoding.UTF8.GetBytes(source.Text);
        return current with { Text = source.Text, Files = ProgramFiles.From(files) };
    }

    private static async Task PlanAsync(ApiRequest request)
    {
        (_, ProgramSource source, DeployOptions options) = await ReadAsync<DeployRequest>(request);
        DeploymentHandle deployment = RolloutRoutes.HandleOf(request);
        await RolloutRoutes.RespondWithPlanAsync(request, options, (reporting, cancellation) =>
            deployment.PlanAsync(source, reporting, cancellation)
        );
    }

    private static async Task<DeployResult> DeployAsync(ApiRequest request)
    {
        (_, ProgramSource source, DeployOptions options) = await ReadAsync<DeployRequest>(request);
        string name = request.Segment("deployment");
        return ResultOf(request, await request.Client.DeployAsync(name, source, options, request.Cancellation));
    }

    public static DeployResult ResultOf(ApiRequest request, Deployment deployment)
    {
        if (deployment.IsNew)
            request.Context.Response.StatusCode = StatusCodes.Status201Created;
        return new DeployResult(deployment, [.. deployment.Warnings.Select(SourceProblem.From)]);
    }

    private static void CheckSourceSize(DeployRequest body, int maxBytes)
    {
        IEnumerable<string?> texts = [body.Source, .. body.Modules?.Keys.Concat(body.Modules.Values) ?? []];
        if (texts.Sum(text => (long)Encoding.UTF8.GetByteCount(text ?? "")) > maxBytes)
            throw ApiProblem.TooLarge(
                nameof(IridiumApiOptions.MaxSourceBytes),
                $"The source is larger than the limit of {maxBytes:N0} bytes (IridiumApiOptions.MaxSourceBytes). "
                    + "Move data and large modules to files of their own."
            );
    }

    private static ProgramFiles ProgramFilesOf(Dictionary<string, byte[]> files)
    {
        foreach ((string path, byte[]? content) in files)
        {
            if (content is null || path.Length > FileBundle.MaxPathLength)
                throw ApiProblem.BadRequest(
                    $"'files' must map relative paths of up to {FileBundle.MaxPathLength:N0} characters to Base64; "
                        + $"'{ApiRequest.Shorten(path)}' does not."
                );
        }
        return ProgramFiles.From(files.ToDictionary(file => file.Key, file => (ReadOnlyMemory<byte>)file.Value));
    }

    private static Task DeleteAsync(ApiRequest request) =>
        JobRoutes.DeleteAsync(request, request.Client.Jobs, async rate =>
        {
            string name = request.Segment("deployment");
            JobDescription? job = await request.Client.StartDeleteDeploymentAsync(name, rate, request.Cancellation);
            return job ?? throw NotFound(request);
        });

    private static ApiProblem NotFound(ApiRequest request) =>
        ApiProblem.NotFound(
            $"The tenant '{request.Client.Tenant}' has no deployment '{request.Segment("deployment")}'."
        );
}
