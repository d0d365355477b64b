using System.Net;
using System.Security.Claims;
using System.Text.RegularExpressions;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Iridium.AspNetCore.Tests.Access;

/// <summary>An application that accepts tokens, and has had its first.</summary>
public sealed class SecuredApplication : TestApplication
{
    public SecuredApplication() => Services = services => services.AddAuthentication().AddIridiumTokens();

    public string Admin { get; private set; } = "";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Admin =
            $"Authorization: Bearer "
            + $"{(await SendAsync("POST /tokens", """{"name": "root", "roles": ["admin"]}""")).Is(201)["secret"]}";
    }

    /// <returns>The header that presents the token.</returns>
    public async Task<string> CreateTokenAsync(IridiumRoles roles, string? tenant = null) =>
        $"Authorization: Bearer "
        + $"{(await Application.Services.GetRequiredService<IIridiumTokens>().CreateAsync("test", roles, tenant)).Secret}";
}

public sealed class AccessTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    internal static string LineOf(ApiRoute route, string tenant = "default") =>
        $"{route.Method} {Regex.Replace(route.Pattern.Replace("{tenant}", tenant), @"\{\w+\}", "nobody")}";

    internal static async Task AssertRejectedAndAuditedAsync(
        TestApplication target,
        int status,
        string line,
        params string[] headers
    )
    {
        Reply reply = (await target.SendAsync(line, null, headers)).Is(status);
        // A repeated refusal is only counted, so its entry need not be the last.
        string refusal = $"{line.Replace(" ", " /iridium")} -> {status} {reply["detail"]}";
        Assert.Contains(target.Audit, entry => entry.StartsWith("Rejected") && entry.EndsWith(refusal));
    }

    [Fact]
    public async Task Every_route_rejects_and_audits_a_missing_or_invalid_token()
    {
        Assert.True(app.Routes.Count() > 40);
        foreach (ApiRoute route in app.Routes)
        {
            await AssertRejectedAndAuditedAsync(app, 401, LineOf(route));
            await AssertRejectedAndAuditedAsync(app, 401, LineOf(route), app.Admin[..^1] + "x");
        }
        Assert.DoesNotContain(app.Audit, entry => entry.Contains(IssuedToken.SecretPrefix));
    }

    [Fact]
    public async Task Every_route_rejects_and_audits_another_tenants_token()
    {
        string bound = await app.CreateTokenAsync(IridiumRoles.Admin, "acme");
        foreach (ApiRoute route in app.Routes)
        {
            await AssertRejectedAndAuditedAsync(app, 403, LineOf(route, "acme"), bound, "Iridium-Tenant: default");
            if (route.Pattern.Contains("{tenant}"))
                await AssertRejectedAndAuditedAsync(app, 403, LineOf(route), bound, "Iridium-Tenant: acme");
            // The restricted routes are listed again here, so that a row of the table that omits its restriction fails.
            bool affectsOthers =
                route.Pattern.Split('/')[1] is "cluster" or "tokens" or "store"
                || route.Pattern.EndsWith("/move", StringComparison.Ordinal)
                || (route.Pattern.StartsWith("/tenants", StringComparison.Ordinal) && route.Method != "GET");
            if (affectsOthers)
                await AssertRejectedAndAuditedAsync(app, 403, LineOf(route, "acme"), bound);
        }
    }

    [Fact]
    public async Task Every_route_rejects_and_audits_a_cross_site_request()
    {
        foreach (ApiRoute route in app.Routes)
        {
            await AssertRejectedAndAuditedAsync(app, 403, LineOf(route), app.Admin, "Origin: https://evil.example");
            await AssertRejectedAndAuditedAsync(app, 403, LineOf(route), app.Admin, "Sec-Fetch-Site: cross-site");
        }
        (await app.SendAsync("GET /deployments", null, app.Admin, $"Origin: {app.Application.Urls.Single()}")).Is(200);
    }

    [Fact]
    public async Task No_route_responds_with_something_that_a_browser_would_render()
    {
        string token = await app.CreateTokenAsync(IridiumRoles.Read | IridiumRoles.Call);
        foreach (ApiRoute route in app.Routes)
        {
            Reply reply = await app.ProbeAsync(
                LineOf(route).Replace("nobody", "%3Cscript%3E"),
                null,
                token,
                "Accept: text/html"
            );
            if (reply.Status != 204)
                Assert.Contains(
                    reply.MediaType,
                    new[] { "application/json", "application/problem+json", "text/event-stream" }
                );
            Assert.Equal("nosniff", reply.Headers.GetValues("X-Content-Type-Options").Single());
            Assert.StartsWith("default-src 'none'", reply.Headers.GetValues("Content-Security-Policy").Single());
        }
    }

    [Fact]
    public async Task A_bound_token_sees_only_its_tenant_and_call_alone_sees_no_traceback()
    {
        string owner = await app.CreateTokenAsync(IridiumRoles.Deploy | IridiumRoles.Read, "globex"),
            caller = await app.CreateTokenAsync(IridiumRoles.Call, "globex");
        (
            await app.SendAsync(
                "PUT /deployments/vault",
                """{"source": "pin = 4711\ndef f(): return pin / 0"}""",
                owner
            )
        ).Is(201);

        Assert.DoesNotContain("4711", (await app.SendAsync("POST /call/vault/f", null, caller)).Is(422).Text);
        (await app.SendAsync("POST /call/cart/echo", null, caller)).Is(404);
        Assert.DoesNotContain("cart", (await app.SendAsync("GET /deployments", null, owner)).Is(200).Text);
        Assert.Equal(
            "globex",
            Assert
                .Single(
                    (await app.SendAsync("GET /tenants", null, owner))
                        .Is(200)
                        .Json.GetProperty("items")
                        .EnumerateArray()
                )
                .GetProperty("name")
                .GetString()
        );
        Assert.Contains(app.Audit, entry =>
            Regex.IsMatch(
                entry,
                @"^token \w+ \(test\) from 127.0.0.1, tenant globex: PUT /iridium/deployments/vault "
                    + "-> deploy version 1 of vault: deployed$"
            )
        );
    }

    [Fact]
    public async Task A_revoked_token_is_rejected_at_once()
    {
        Reply created = (
            await app.SendAsync("POST /tokens", """{"name": "ci", "roles": ["read"], "expiresIn": "90d"}""", app.Admin)
        ).Is(201);
        string token = $"Authorization: Bearer {created["secret"]}";
        (await app.SendAsync("GET /deployments", null, token)).Is(200);
        (
            await app.SendAsync(
                $"DELETE /tokens/{created.Json.GetProperty("token").GetProperty("id")}",
                null,
                app.Admin
            )
        ).Is(204);
        (await app.SendAsync("GET /deployments", null, token)).Is(401);
        Assert.DoesNotContain(created["secret"], (await app.SendAsync("GET /tokens", null, app.Admin)).Is(200).Text);
    }

    [Fact]
    public async Task Other_endpoints_can_require_a_role_and_health_needs_none()
    {
        async Task<int> StatusAsync(string path, params string[] headers)
        {
            using HttpRequestMessage request = app.Request("GET /", null, headers);
            request.RequestUri = new Uri(request.RequestUri!, path);
            return (await app.SendAsync(request)).Status;
        }

        Assert.Equal(200, await StatusAsync("/ready"));
        Assert.Equal(401, await StatusAsync("/metrics"));
        Assert.Equal(403, await StatusAsync("/metrics", await app.CreateTokenAsync(IridiumRoles.Read, "acme")));
        Assert.Equal(200, await StatusAsync("/metrics", await app.CreateTokenAsync(IridiumRoles.Read)));
    }

    [Fact]
    public Task Without_configuration_every_route_serves_only_loopback() =>
        new TestApplication { Services = services => services.AddAuthentication().AddIridiumTokens() }.RunAsync(
            async open =>
            {
                foreach (ApiRoute route in open.Routes)
                {
                    foreach (
                        string header in new[]
                        {
                            "Host: rebound.example",
                            "X-Forwarded-For: 127.0.0.1",
                            "Forwarded: for=10.0.0.1",
                            "Origin: null",
                        }
                    )
                        await AssertRejectedAndAuditedAsync(open, 403, LineOf(route), header);
                }
                Assert.Contains(
                    "--role admin",
                    (await open.SendAsync("POST /tokens", """{"name": "app", "roles": ["call"]}""")).Is(409)["detail"]
                );
                (await open.SendAsync("GET /deployments", null, "Host: localhost")).Is(200);
            }
        );

    [Theory]
    [InlineData("10.1.2.3", false)]
    [InlineData("::ffff:10.1.2.3", false)]
    [InlineData("::ffff:127.0.0.1", true)]
    [InlineData("::1", true)]
    public void Only_a_loopback_peer_counts_as_loopback(string address, bool isLoopback) =>
        Assert.Equal(
            isLoopback,
            RequestOrigin.WhyNotLoopback(
                new DefaultHttpContext
                {
                    Connection = { RemoteIpAddress = IPAddress.Parse(address) },
                    Request = { Host = new HostString("[::1]:9110") },
                }
            )
                is null
        );

    [Fact]
    public Task The_hosts_own_users_get_roles_from_claims_and_policies()
    {
        var key = new SymmetricSecurityKey(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32));
        DateTime expiry = DateTime.UtcNow.AddHours(1);
        string Jwt(params (string Type, string Value)[] claims) =>
            "Authorization: Bearer "
            + new JsonWebTokenHandler().CreateToken(
                new SecurityTokenDescriptor
                {
                    NotBefore = expiry.AddHours(-2),
                    Expires = expiry,
                    Issuer = "login",
                    Audience = "shop",
                    Subject = new ClaimsIdentity(claims.Select(claim => new Claim(claim.Type, claim.Value))),
                    Claims = claims.Any(claim => claim.Type == IridiumAuthorization.TenantClaim)
                        ? null
                        : new Dictionary<string, object> { [IridiumAuthorization.TenantClaim] = "*" },
                    SigningCredentials = new SigningCredentials(key, SecurityAlgorithms.HmacSha256),
                }
            );

        return new TestApplication
        {
            Services = services =>
                services
                    .AddAuthorization(options =>
                        options.AddPolicy(IridiumAuthorization.AdminPolicy, policy =>
                            policy.RequireClaim("team", "operations")
                        )
                    )
                    .AddAuthorization(options =>
                        options.AddPolicy(IridiumAuthorization.OperatePolicy, policy =>
                            policy.RequireClaim("team", "support")
                        )
                    )
                    .AddAuthentication()
                    .AddJwtBearer(options =>
                        options.TokenValidationParameters = new()
                        {
                            ValidIssuer = "login",
                            ValidAudience = "shop",
                            IssuerSigningKey = key,
                        }
                    ),
            Conventions = api => api.RequireAuthorization(),
        }.RunAsync(async shop =>
        {
            Assert.Equal(401, (await shop.SendAsync("GET /deployments")).Status);
            Assert.Contains(
                "no role",
                (await shop.SendAsync("GET /deployments", null, Jwt(("sub", "customer")))).Is(403)["detail"]
            );
            (await shop.SendAsync("POST /call/cart/echo", null, Jwt((IridiumAuthorization.RoleClaim, "call")))).Is(200);
            (
                await shop.SendAsync(
                    "POST /call/cart/echo",
                    null,
                    Jwt((IridiumAuthorization.RoleClaim, "call"), (IridiumAuthorization.TenantClaim, "acme")),
                    "Iridium-Tenant: default"
                )
            ).Is(403);
            (await shop.SendAsync("DELETE /programs/cart", null, Jwt((IridiumAuthorization.RoleClaim, "admin")))).Is(
                403
            );
            (await shop.SendAsync("POST /programs/cart/-/dismiss", null, Jwt(("team", "support")))).Is(200);
            (await shop.SendAsync("DELETE /programs/cart", null, Jwt(("team", "support")))).Is(403);
            (await shop.SendAsync("DELETE /programs/cart", null, Jwt(("team", "operations")))).Is(204);

            // Within the tolerance for clocks, an expired token still opens a stream, and so shows what happens when
            // one expires later.
            await shop.Client.GetProgram("cart", "watched").CallAsync<int>("add", ["tea"]);
            expiry = DateTime.UtcNow.AddMinutes(-1);
            Reply stream = await shop.SendAsync(
                "GET /programs/cart/watched/-/output?follow=true",
                null,
                Jwt((IridiumAuthorization.RoleClaim, "read"))
            );
            Assert.Contains("event: problem", stream.Is(200).Text);
        });
    }
}
