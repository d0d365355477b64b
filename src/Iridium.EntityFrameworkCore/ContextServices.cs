using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Iridium.EntityFrameworkCore;

/// <summary>Finds the tables and the application's services through a context.</summary>
internal static class ContextServices
{
    public static DbSet<T> Table<T>(this DbContext db)
        where T : class =>
        db.Model.FindEntityType(typeof(T)) is not null
            ? db.Set<T>()
            : throw new InvalidOperationException(
                $"{db.GetType().Name} has no outbox. Call AddIridium().UseOutbox<{db.GetType().Name}>(), and pass the "
                    + "injected DbContextOptions to the constructor of DbContext."
            );

    /// <summary>Returns all rows, also if the application puts a filter on every entity.</summary>
    public static IQueryable<T> Rows<T>(this DbContext db)
        where T : class => db.Table<T>().IgnoreQueryFilters().AsNoTracking();

    public static CoreOptionsExtension? Core(this DbContext db) =>
        db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>();

    public static EventDeclarations Declarations(this DbContext db) =>
        db.Core()?.ApplicationServiceProvider?.GetService<IOptions<EventDeclarations>>()?.Value ?? new();

    public static DateTimeOffset Now(this DbContext db) =>
        (db.Core()?.ApplicationServiceProvider?.GetService<TimeProvider>() ?? TimeProvider.System).GetUtcNow();
}
