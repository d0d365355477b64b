using System.Text.Json;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Contracts;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Microsoft.AspNetCore.Http.Features;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Programs">The number of programs that were resumed.</param>
internal sealed record ResumeResult(long Programs);

/// <summary>Exports, imports and verifies stored programs.</summary>
/// <remarks>
/// These requests take as long as the data needs, so they have no deadline. They end when the client disconnects, or
/// when the server finds it too slow.
/// </remarks>
internal sealed class StoreRoutes(IServiceProvider services)
{
    private static readonly ApiParameter Program = new("program", "string", "Only this program, for the debugger.");

    private static readonly ApiParameter Move = new("move", "boolean", "Whether to suspend and move the tenant.");

    private static readonly ApiParameter Tenant = new("tenant", "string", "Only this tenant.");

    private static readonly ApiParameter Repair = new("repair", "boolean", "Whether to repair what can be repaired.");

    public ApiRoute[] All =>
        [
            Post("export", "/export", IridiumRoles.Admin)
                .WithSummary("Streams an archive of the tenant, or of one program.")
                .WithParameters(Program, Move)
                .AsCostly()
                .Writes<Stream>(ExportAsync),
            Post("import", "/import", IridiumRoles.Admin)
                .WithSummary(
                    "Imports the archive in the body as the tenant, which must have no deployments, programs or "
                        + "events. It stays suspended."
                        + RolloutRoutes.ProgressNote
                )
                .AsCostly()
                .Accepts<Stream>()
                .Writes<ImportSummary>(ImportAsync),
            Post("resumePrograms", "/resume", IridiumRoles.Admin)
                .WithSummary("Lets the tenant run after its import, or calls its move off.")
                .Returns(ResumeAsync),
            Post("verifyStore", "/store/verify", IridiumRoles.Admin)
                .WithSummary($"Checks the store's checksums, gaps, references and usage.{RolloutRoutes.ProgressNote}")
                .WithParameters(Tenant, Repair)
                .AsClusterWide()
                .AsCostly()
                .Writes<StoreVerification>(VerifyAsync),
            Post("checkHostContract", "/host/check", IridiumRoles.Deploy | IridiumRoles.Monitor)
                .WithSummary(
                    "Compares the contract of an application's release with every version in use, in all tenants."
                )
                .AsClusterWide()
                .AsCostly()
                .Returns<JsonElement, HostContractReport>(CheckAsync),
        ];

    private static async Task ExportAsync(ApiRequest request)
    {
        var options = new ExportOptions { Program = request.Text(Program), Move = request.Flag(Move) };
        HttpResponse response = request.Context.Response;
        response.ContentType = BinaryType;
        request.Context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        request.RemoveDeadline();
        await request.Client.ExportAsync(response.Body, options, request.Cancellation);
    }

    /// <summary>Runs an operation without a deadline, and responds with its result or with events.</summary>
    private static async Task RespondAsync<T>(
        ApiRequest request,
        Func<IProgress<OperationProgress>?, CancellationToken, Task<T>> operation
    )
    {
        if (!RolloutRoutes.AcceptsEvents(request))
        {
            request.RemoveDeadline();
            await request.WriteAsync(await operation(null, request.Cancellation));
            return;
        }
        await RolloutRoutes.RespondAsync(request, operation);
    }

    private Task ImportAsync(ApiRequest request)
    {
        if (request.Context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = null;
        Stream body = request.Context.Request.Body;
        return RespondAsync(request, async (progress, cancellationToken) =>
        {
            try
            {
                var tenants = services.GetRequiredService<IIridiumTenants>();
                return request.Caller.IsBound
                    ? await request.Client.ImportAsync(body, progress, cancellationToken)
                    : await tenants.ImportAsync(request.Client.Tenant, body, progress, cancellationToken);
            }
            catch (IridiumException)
            {
                // Most clients read no response before they have sent the whole request.
                await body.CopyToAsync(Stream.Null, cancellationToken);
                throw;
            }
        });
    }

    private static async Task<ResumeResult> ResumeAsync(ApiRequest request)
    {
        request.RemoveDeadline();
        long programs = await request.Client.ResumeImportedAsync(request.Cancellation);
        return new ResumeResult(programs);
    }

    private Task<HostContractReport> CheckAsync(ApiRequest request, JsonElement contract)
    {
        if (contract.ValueKind == JsonValueKind.Undefined)
            throw ApiProblem.BadRequest("The body is empty. Send the contract that the application has written.");
        request.RemoveDeadline();
        var cluster = services.GetRequiredService<IridiumCluster>();
        return cluster.CheckHostContractAsync(contract.GetRawText(), request.Cancellation);
    }

    private Task VerifyAsync(ApiRequest request)
    {
        var options = new VerifyOptions { Tenant = request.Text(Tenant), Repair = request.Flag(Repair) };
        return RespondAsync(request, (progress, cancellation) =>
            services
                .GetRequiredService<IridiumCluster>()
                .VerifyStoreAsync(options with { Progress = progress }, cancellation)
        );
    }
}
