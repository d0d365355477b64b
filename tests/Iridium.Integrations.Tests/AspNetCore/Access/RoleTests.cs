using Iridium.AspNetCore.Http;
using static Iridium.AspNetCore.Tests.Access.AccessTests;

namespace Iridium.AspNetCore.Tests.Access;

/// <summary>What each role allows.</summary>
/// <remarks>It has an application of its own, so that no other test has logged the same refusals.</remarks>
[Trait("Category", "Core")]
public sealed class RoleTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    [Theory]
    [InlineData(
        IridiumRoles.Call,
        "call callSingleton send sendSingleton getResult cancel writeInput writeInputSingleton "
            + "describeDeployment getDeploymentOpenApi getOpenApi publishEvent askHook "
            + "createLink startProgram startProgramSingleton"
    )]
    [InlineData(
        IridiumRoles.Deploy,
        "listRecipes installRecipe listBehindRecipe "
            + "deploy planDeployment planRollback rollback upgrade listVersions getRollout listDeployments "
            + "describeDeployment getDeploymentOpenApi getStubs getOpenApi listJobs describeJob setJobRate cancelJob "
            + "writeFile writeFileSingleton deleteFile deleteFileSingleton listSecrets setSecret deleteSecret "
            + "listWebhooks describeWebhook setWebhook deleteWebhook checkHostContract getDeploymentState "
            + "setDeploymentState getSettings setSettings deploySettings planSettings getGrants listEventTypes "
            + "getDraft saveDraft deleteDraft deployDraft"
    )]
    [InlineData(
        IridiumRoles.Approve,
        "listPendingCalls describePendingCall completePendingCall failPendingCall describeDeployment "
            + "getDeploymentOpenApi getOpenApi"
    )]
    [InlineData(
        IridiumRoles.Operate,
        "retryCall retryCallSingleton dismissFailures dismissFailuresSingleton resumeProgram resumeProgramSingleton "
            + "cancel startBatch previewBatch listJobs describeJob listJobOutcomes setJobRate cancelJob "
            + "describeDeployment getDeploymentOpenApi getOpenApi discardEvents revokeLinks resumeRateLimit "
            + "resumeTenantRateLimit redeliver previewRedelivery getDeploymentState setDeploymentState"
    )]
    [InlineData(IridiumRoles.Monitor, "checkHostContract")]
    [InlineData(IridiumRoles.Read, "")]
    [InlineData(IridiumRoles.Draft, "planDeployment planRollback planSettings saveDraft deleteDraft tryEvent")]
    public async Task Every_route_rejects_and_audits_too_weak_a_role(IridiumRoles role, string allowed)
    {
        string token = await app.CreateTokenAsync(role);
        foreach (ApiRoute route in app.Routes)
        {
            bool onlyReads =
                route
                is { Method: "GET", Name: not ("getResult" or "getCell" or "listTokens") }
                    or { Name: "query" or "querySingleton" };
            bool isAllowed =
                allowed.Split(' ').Contains(route.Name)
                || (onlyReads && role is IridiumRoles.Read or IridiumRoles.Draft);
            if (isAllowed)
            {
                Reply reply = await app.ProbeAsync(LineOf(route), null, token);
                Assert.DoesNotContain(reply.Status, new[] { 401, 403 });
            }
            else
                await AssertRejectedAndAuditedAsync(app, 403, LineOf(route), token);
        }
    }

    [Theory]
    [InlineData("retry", true), InlineData("dismiss", true), InlineData("cancel", true), InlineData("resume", true)]
    [InlineData("call", false), InlineData("terminate", false), InlineData("delete", false)]
    public async Task An_operator_starts_and_changes_only_the_batches_of_its_role(string action, bool isAllowed)
    {
        string tenant = $"batch-{action}";
        string admin = await app.CreateTokenAsync(IridiumRoles.Admin, tenant);
        string operate = await app.CreateTokenAsync(IridiumRoles.Operate, tenant);
        string deploy = await app.CreateTokenAsync(IridiumRoles.Deploy, tenant);
        (await app.SendAsync("PUT /deployments/shop", """{"source": "def f(): pass"}""", admin)).Is(201);
        string function = action == "call" ? """, "function": "f" """ : "";
        string batch = $$"""{"action": "{{action}}", "deployment": "shop"{{function}}}""";

        (await app.SendAsync("POST /jobs/preview", batch, operate)).Is(isAllowed ? 200 : 403);
        (await app.SendAsync("POST /jobs", batch, operate)).Is(isAllowed ? 202 : 403);

        string job = $"/jobs/{(await app.SendAsync("POST /jobs", batch, admin)).Is(202)["id"]}";
        Assert.Equal(isAllowed, (await app.SendAsync($"PUT {job}/rate?rate=5", null, operate)).Status != 403);
        Assert.Equal(isAllowed, (await app.SendAsync($"DELETE {job}", null, operate)).Status != 403);
        (await app.SendAsync($"DELETE {job}", null, deploy)).Is(403);
    }

    [Theory]
    [InlineData(IridiumRoles.Read, 1), InlineData(IridiumRoles.Call, 0)]
    public async Task Warnings_quote_the_source_so_a_mere_caller_gets_none(IridiumRoles role, int count)
    {
        await app.Client.ForTenant("warned").DeployAsync("shop", new ProgramSource("n = 0\ndef f(): n = 1", "shop.py"));

        Reply reply = await app.SendAsync("GET /deployments/shop", null, await app.CreateTokenAsync(role, "warned"));

        Assert.Equal(count, reply.Is(200).Json.GetProperty("deployment").GetProperty("warnings").GetArrayLength());
    }

    [Theory]
    [InlineData(IridiumRoles.Read, true), InlineData(IridiumRoles.Call, false)]
    public async Task The_problem_of_a_recipe_quotes_settings_so_a_mere_caller_gets_none(IridiumRoles role, bool sees)
    {
        const string Problem = "The setting 'TO' is ada@example.com";
        await app.Client.ForTenant("behind").DeployAsync("lagging", new ProgramSource("pass", "lagging.py"));
        (_, Iridium.Actors.Engine.Store.ProgramStore store) = await app.Client.Context.GetStoreAsync(default);
        await store.Database.ExecuteAsync(
            ProgramId.DefaultTenant,
            "test",
            $"UPDATE iridium_deployment SET recipe_problem = {Problem:encoded} WHERE name = 'lagging'"
        );

        Reply reply = await app.SendAsync("GET /deployments/lagging", null, await app.CreateTokenAsync(role, "behind"));

        Assert.Equal(sees, reply.Is(200).Text.Contains(Problem, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Pausing_needs_operate_and_only_deploy_disables_or_undoes_that()
    {
        string operate = await app.CreateTokenAsync(IridiumRoles.Operate, "states");
        string deploy = await app.CreateTokenAsync(IridiumRoles.Deploy, "states");
        (await SetAsync("paused", operate)).Is(404);
        (await app.SendAsync("PUT /deployments/shop", """{"source": "def f(): pass"}""", deploy)).Is(201);

        (await SetAsync("off", operate)).Is(400);
        (await SetAsync("paused", deploy)).Is(403);
        Assert.Equal("paused", $"{(await SetAsync("paused", operate)).Is(200)["state"]}");
        (await SetAsync("active", deploy)).Is(403);
        (await SetAsync("disabled", operate)).Is(403);
        (await SetAsync("disabled", deploy)).Is(200);
        (await SetAsync("paused", operate)).Is(403);
        (await SetAsync("active", operate)).Is(403);
        (await SetAsync("active", deploy)).Is(200);
        (await SetAsync("active", deploy)).Is(200);

        Task<Reply> SetAsync(string state, string token) =>
            app.SendAsync("PUT /deployments/shop/state", $$"""{"state": "{{state}}"}""", token);
    }

    [Fact]
    public void The_roles_keep_the_numbers_that_stored_tokens_have() =>
        Assert.Equal(
            "None 0, Read 1, Call 2, Deploy 4, Admin 8, Approve 16, Operate 32, Monitor 64, Draft 128",
            string.Join(", ", Enum.GetValues<IridiumRoles>().Select(role => $"{role} {(int)role}"))
        );
}
