using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Tokens;
using Iridium.Actors.Tests.Store;

namespace Iridium.Actors.Tests.Tokens;

[Trait("Category", "Core")]
public sealed class TokenTests : StoreTest
{
    private sealed class Clock(DateTimeOffset now) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => now;
    }

    private IridiumTokens Tokens => new(Store, new Clock(Now));

    [Fact]
    public async Task A_token_is_valid_on_another_node_until_it_expires_and_only_its_hash_is_stored()
    {
        IssuedToken issued = await Tokens.CreateAsync(
            "shop",
            IridiumRoles.Call | IridiumRoles.Read,
            Tenant,
            TimeSpan.FromDays(1)
        );

        Assert.Equal(
            issued.Token,
            await new IridiumTokens(Connect(), new Clock(Now.AddHours(23))).ValidateAsync(issued.Secret)
        );
        Assert.Null(await new IridiumTokens(Store, new Clock(Now.AddDays(1))).ValidateAsync(issued.Secret));
        Assert.Null(await Tokens.ValidateAsync(issued.Secret[..^1] + (issued.Secret[^1] == '0' ? '1' : '0')));
        Assert.Null(await Tokens.ValidateAsync(new string('\0', issued.Secret.Length)));
        TokenRecord stored = Assert.Single(await Store.Tokens.ListAsync(null, 10));
        Assert.Equal(
            System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(issued.Secret)),
            stored.SecretHash
        );
    }

    [Fact]
    public async Task Revoking_a_token_or_deleting_its_tenant_spares_the_others()
    {
        IssuedToken revoked = await Tokens.CreateAsync("old", IridiumRoles.Admin);
        IssuedToken bound = await Tokens.CreateAsync("bound", IridiumRoles.Call, Tenant);
        IssuedToken other = await Tokens.CreateAsync("other", IridiumRoles.Call, "globex");

        Assert.True(await Tokens.RevokeAsync(revoked.Token.Id));
        Assert.False(await Tokens.RevokeAsync("0123456789abcdef"));
        await Store.Tenants.UpdateAsync(Tenant, new());
        await Store.DeletionJobs.DeleteTenantAsync(Tenant, null, Now);

        Assert.Null(await Tokens.ValidateAsync(revoked.Secret));
        Assert.Null(await Tokens.ValidateAsync(bound.Secret));
        Assert.Equal(other.Token, await Tokens.ValidateAsync(other.Secret));
        Assert.Equal(3, await Tokens.ListAsync().CountAsync());
    }

    [Fact]
    public async Task An_old_move_revives_only_the_tokens_that_nobody_has_revoked_since()
    {
        IssuedToken kept = await Tokens.CreateAsync("kept", IridiumRoles.Call, Tenant);
        IssuedToken here = await Tokens.CreateAsync("here", IridiumRoles.Call, Tenant);
        IssuedToken elsewhere = await Tokens.CreateAsync("elsewhere", IridiumRoles.Call, Tenant);
        TenantSettings old = await TenantSettings.ReadAsync(Store, (await Store.Tenants.FindAsync(Tenant))!);
        await Tokens.RevokeAsync(here.Token.Id);
        TokenRecord[] others = [.. old.Tokens.Where(one => one.Token.Name != "elsewhere")];
        await MoveBackAsync(old with { Tokens = others, ExportedAt = Now.AddHours(1) });

        List<string> omissions = await MoveBackAsync(old);

        Assert.NotNull(await Tokens.ValidateAsync(kept.Secret));
        Assert.Null(await Tokens.ValidateAsync(here.Secret));
        Assert.Null(await Tokens.ValidateAsync(elsewhere.Secret));
        Assert.Equal(2, omissions.Count);
    }

    [Fact]
    public async Task An_old_move_leaves_newer_tokens_invalid_until_their_own_move_is_imported()
    {
        await Tokens.CreateAsync("old", IridiumRoles.Call, Tenant);
        TenantDescription tenant = (await Store.Tenants.FindAsync(Tenant))!;
        TenantSettings old = await TenantSettings.ReadAsync(Store, tenant) with { ExportedAt = Now };
        var later = new IridiumTokens(Store, new Clock(Now.AddHours(1)));
        IssuedToken newer = await later.CreateAsync("newer", IridiumRoles.Call, Tenant);
        TenantSettings current = await TenantSettings.ReadAsync(Store, tenant) with { ExportedAt = Now.AddHours(2) };

        await MoveBackAsync(old);
        Assert.Null(await Tokens.ValidateAsync(newer.Secret));

        Assert.Empty(await MoveBackAsync(current));
        Assert.NotNull(await Tokens.ValidateAsync(newer.Secret));
    }

    [Fact]
    public async Task A_token_that_is_revoked_during_an_abandoned_import_stays_revoked()
    {
        IssuedToken token = await Tokens.CreateAsync("leaked", IridiumRoles.Call, Tenant);
        TenantSettings settings = await TenantSettings.ReadAsync(Store, (await Store.Tenants.FindAsync(Tenant))!);
        await DeleteTenantAsync();
        await using (var import = new ImportSession(Store.Database, Tenant, new()) { Settings = settings })
        {
            await import.BeginAsync(default);
            await import.StageSettingsAsync();
            await Tokens.RevokeAsync(token.Token.Id);
        }

        Assert.Single(await MoveBackAsync(settings));
        Assert.Null(await Tokens.ValidateAsync(token.Secret));
    }

    private async Task<List<string>> MoveBackAsync(TenantSettings settings)
    {
        await DeleteTenantAsync();
        await using var import = new ImportSession(Store.Database, Tenant, new()) { Settings = settings };
        await import.BeginAsync(default);
        return await import.PublishAsync();
    }
}
