using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.EntityFrameworkCore;

/// <summary>Adds the entities to a context before its <c>OnModelCreating</c>, which can therefore map them.</summary>
internal sealed class OutboxModel
    : IDbContextOptionsExtension,
        IConventionSetPlugin,
        IModelInitializedConvention,
        IModelFinalizingConvention
{
    private ConventionSet? _conventions;

    public DbContextOptionsExtensionInfo Info => new Description(this);

    public void ApplyServices(IServiceCollection services) =>
        new EntityFrameworkServicesBuilder(services).TryAdd<IConventionSetPlugin, OutboxModel>();

    public void Validate(IDbContextOptions options) { }

    public ConventionSet ModifyConventions(ConventionSet conventionSet)
    {
        conventionSet.Add(new OutboxModel { _conventions = conventionSet });
        return conventionSet;
    }

    public void ProcessModelInitialized(IConventionModelBuilder model, IConventionContext<IConventionModelBuilder> _)
    {
        // EF Core also builds a model for the history of migrations alone, and removes this convention for that.
        if (!_conventions!.ModelInitializedConventions.OfType<DbSetFindingConvention>().Any())
            return;
        model.Entity(typeof(OutboxEvent), fromDataAnnotation: true);
        model.Entity(typeof(SavedHostCall), fromDataAnnotation: true);
    }

    /// <summary>Exempts the entities from settings for the whole model that would break them.</summary>
    public void ProcessModelFinalizing(IConventionModelBuilder model, IConventionContext<IConventionModelBuilder> _)
    {
        Find<OutboxEvent>(nameof(OutboxEvent.CloudEvent))?.SetMaxLength(null);
        Find<SavedHostCall>(nameof(SavedHostCall.Result))?.SetMaxLength(null);
        // With UseHiLo(), each replica has its own block of numbers, and a later event could get a lower one.
        foreach (IConventionAnnotation setting in model.Metadata.GetAnnotations())
        {
            if (setting.Value is not Enum strategy || $"{strategy}" != "SequenceHiLo")
                continue;
            Enum identity = Enum.GetValues(strategy.GetType())
                .Cast<Enum>()
                .First(one => $"{one}" is "IdentityColumn" or "IdentityByDefaultColumn");
            Find<OutboxEvent>(nameof(OutboxEvent.Number))?.SetAnnotation(setting.Name, identity);
        }

        IMutableProperty? Find<T>(string property) =>
            (IMutableProperty?)model.Metadata.FindEntityType(typeof(T))?.FindProperty(property);
    }

    private sealed class Description(OutboxModel extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "using Iridium's outbox ";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) => other is Description;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) => debugInfo["Iridium"] = "1";
    }
}
