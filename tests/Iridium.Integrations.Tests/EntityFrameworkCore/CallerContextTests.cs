using Iridium.Actors;
using Iridium.Palladium;
using Iridium.Testing;
using Iridium.Tests;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.EntityFrameworkCore.Tests;

/// <summary>The services of a host module get the caller's context in their constructors.</summary>
public sealed class CallerContextTests
{
    [Fact]
    public async Task Concurrent_calls_see_only_the_rows_of_their_own_tenants()
    {
        using var folder = new TemporaryFolder();
        await using IridiumTestHost host = await IridiumTestHost.StartAsync(services =>
            services
                .AddDbContext<CrmDb>(options => options.UseSqlite($"Data Source={folder.Path}/crm.db;Pooling=false"))
                .AddIridium()
                .AddHostModule<Contacts>("contacts")
                .AddHostModule<Who>("who")
        );
        await using AsyncServiceScope outside = host.Services.CreateAsyncScope();
        var db = outside.ServiceProvider.GetRequiredService<CrmDb>();
        await db.Database.EnsureCreatedAsync();
        db.AddRange(new Contact(1, "acme", "Ada"), new Contact(2, "globex", "Grace"));
        await db.SaveChangesAsync();

        await Task.WhenAll(ExpectAsync("acme", "Ada"), ExpectAsync("globex", "Grace"));

        Assert.Empty(db.Set<Contact>());

        async Task ExpectAsync(string tenant, string name)
        {
            const string Source = "import contacts, who\ndef read(): return contacts.names() + [who.calls()]";
            IIridiumAdmin client = host.Client.ForTenant(tenant);
            await client.DeployAsync("app", new ProgramSource(Source, "app.py"));
            await Parallel.ForAsync(0, 5, async (key, token) =>
            {
                string[] read = await client.GetProgram("app", $"{key}").CallAsync<string[]>("read", [], null, token);
                Assert.Equal([name, $"app/{key}"], read);
            });
        }
    }

    public sealed record Contact(int Id, string Tenant, string Name);

    // begin-snippet: caller-context
    public sealed class CrmDb(DbContextOptions<CrmDb> options, HostCallContext? caller = null) : DbContext(options)
    {
        public string? Tenant { get; set; } = caller?.Tenant;

        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<Contact>().HasQueryFilter(contact => contact.Tenant == Tenant);
    }

    public sealed class Contacts(CrmDb db)
    {
        public Task<List<string>> NamesAsync() => db.Set<Contact>().Select(contact => contact.Name).ToListAsync();
    }

    // end-snippet

    public sealed class Who(HostCallContext caller)
    {
        public string Calls() => caller.Program;
    }
}
