using Akka.Hosting;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Contracts;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Hooks;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Actors.Features.KeyValue;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Recipes;
using Iridium.Actors.Features.Tokens;
using Iridium.Actors.Hosting;
using Iridium.Palladium;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Iridium.Actors;

/// <summary>
/// Adds Iridium to an application: <c>AddIridium</c> for the node, and <c>WithIridium</c> if the application has an
/// actor system of its own.
/// </summary>
public static partial class IridiumHostingExtensions
{
    private sealed record Builder(IServiceCollection Services) : IIridiumBuilder;

    private sealed record HostRegistration(Action<HostFunctions, IServiceProvider> Add);

    /// <summary>
    /// Adds a node, which starts and stops with the host. Registers <see cref="IIridiumClient"/>, and for operators
    /// <see cref="IIridiumAdmin"/>, <see cref="IIridiumCluster"/>, <see cref="IIridiumTenants"/> and
    /// <see cref="IIridiumTokens"/>.
    /// </summary>
    /// <remarks>
    /// The node has an actor system of its own, which opens no port unless you call <c>UseCluster</c>. An application
    /// that calls <c>AddAkka</c>, before or after this, must call <see cref="WithIridium"/> there, or its host does not
    /// start.
    /// </remarks>
    /// <param name="services">
    /// The application's services. A registered <see cref="TimeProvider"/> is the programs' clock.
    /// </param>
    /// <param name="configure">Sets the options, which are validated when the host starts.</param>
    /// <returns>A builder for the store and the host modules.</returns>
    public static IIridiumBuilder AddIridium(this IServiceCollection services, Action<IridiumOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        OptionsBuilder<IridiumOptions> options = services.AddOptions<IridiumOptions>().ValidateOnStart();
        ConfinementDefault.AddTo(services);
        if (configure is not null)
            options.Configure(configure);
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<IridiumOptions>, IridiumOptionsValidator>()
        );
        services
            .AddOptions<EventDeclarations>()
            .Configure<IOptions<IridiumOptions>>(
                (events, node) => events.MaxDataBytes = node.Value.Limits.MaxPayloadBytes
            );
        services.TryAddSingleton(provider => new NodeAccessor(OptionsOf(provider), NodeEnvironment.Default));
        services.AddHostedService<DefaultActorSystem>();
        ServiceHostModule.AddContext(services);
        services.TryAddSingleton(_ => new NodePorts());
        services.TryAddSingleton(provider => new HttpModule(
            OptionsOf(provider).Modules.Http,
            provider.GetRequiredService<NodeAccessor>(),
            provider.GetService<HttpNetwork>() ?? new HttpNetwork()
        ));
        services.TryAddSingleton(provider => new AuditLog(
            provider.GetService<ILoggerFactory>()?.CreateLogger(AuditLog.Category) ?? NullLogger.Instance,
            provider.GetRequiredService<NodeAccessor>().Environment.Time
        ));
        services.TryAddSingleton(provider => new ClientContext(
            provider.GetRequiredService<NodeAccessor>(),
            OptionsOf(provider),
            CreateHostFunctions(provider),
            provider.GetRequiredService<AuditLog>(),
            new RecipeCatalog([.. provider.GetServices<RegisteredRecipe>()]),
            provider.GetServices<HookDeclaration>()
        ));
        services.TryAddSingleton(provider => new IridiumClient(
            ProgramId.DefaultTenant,
            provider.GetRequiredService<ClientContext>()
        ));
        services.TryAddSingleton<IIridiumAdmin>(provider => provider.GetRequiredService<IridiumClient>());
        services.TryAddSingleton<IIridiumClient>(provider => provider.GetRequiredService<IridiumClient>());
        services.TryAddSingleton<IridiumCluster>();
        services.TryAddSingleton<IIridiumCluster>(provider => provider.GetRequiredService<IridiumCluster>());
        services.TryAddSingleton<IIridiumTenants, IridiumTenants>();
        services.TryAddSingleton(provider => new ConfiguredStore(
            OptionsOf(provider).Store is { Location.Length: > 0 } store
                ? new ProgramStore(store, LoggerOf(provider))
                : null
        ));
        services.TryAddSingleton<IIridiumTokens>(provider => new IridiumTokens(
            provider.GetRequiredService<ConfiguredStore>().Store,
            provider.GetService<TimeProvider>() ?? TimeProvider.System,
            provider.GetRequiredService<NodeAccessor>(),
            provider.GetRequiredService<AuditLog>()
        ));
        return new Builder(services);
    }

    /// <summary>Registers Iridium's services, with options from a configuration section.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configuration">
    /// A section shaped like <see cref="IridiumOptions"/>. A key that matches no option is an error.
    /// </param>
    /// <returns>A builder for the store and the host modules.</returns>
    public static IIridiumBuilder AddIridium(this IServiceCollection services, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return services.AddIridium(options =>
            configuration.Bind(options, binder => binder.ErrorOnUnknownConfiguration = true)
        );
    }

    /// <summary>
    /// Keeps programs in a SQLite file, which serves the nodes of one machine. The file is created if necessary.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="path">The file's path.</param>
    /// <returns>The builder.</returns>
    public static IIridiumBuilder UseSqlite(this IIridiumBuilder builder, string path) =>
        builder.UseStore(path, nameof(path));

    /// <summary>Keeps programs in PostgreSQL, which serves a cluster of several machines.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="connectionString">An Npgsql connection string, or a <c>postgres://</c> URL.</param>
    /// <param name="configureDataSource">
    /// Configures the data sources from which all of the node's connections come, for example with
    /// <see cref="NpgsqlDataSourceBuilder.UsePeriodicPasswordProvider"/>. It runs several times, also after the node
    /// has lost its server, so create a credential outside it.
    /// </param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">The argument is neither a connection string nor a URL.</exception>
    public static IIridiumBuilder UsePostgreSql(
        this IIridiumBuilder builder,
        string connectionString,
        Action<NpgsqlDataSourceBuilder>? configureDataSource = null
    )
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);
        // Any other location is a SQLite file. The message leaves the value out, because it can have a password.
        if (!StoreLocation.NamesServer(connectionString))
        {
            throw new ArgumentException(
                "The value does not name a PostgreSQL server. Pass a connection string such as "
                    + "'Host=db;Database=iridium;Username=app;Password=...', or a URL that begins with 'postgres://'.",
                nameof(connectionString)
            );
        }
        builder.UseStore(connectionString, nameof(connectionString));
        builder.Services.Configure<IridiumOptions>(options => options.Store.ConfigureDataSource = configureDataSource);
        return builder;
    }

    /// <summary>
    /// Keeps programs in this process's memory, for a single node or a test. They are lost when it ends.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <returns>The builder.</returns>
    public static IIridiumBuilder UseInMemoryStore(this IIridiumBuilder builder) => builder.UseStore(":memory:", "");

    /// <summary>
    /// Offers a class's public methods to programs as a Python module: <c>ChargeCardAsync</c> becomes
    /// <c>charge_card</c>.
    /// </summary>
    /// <typeparam name="T">
    /// The class or interface. It is resolved in a new scope for each call, and registered as scoped if it is not
    /// registered. Its constructor, and any other service of that scope, can take the <see cref="HostCallContext"/>.
    /// </typeparam>
    /// <param name="builder">The builder.</param>
    /// <param name="name">The name that programs import, such as <c>billing</c>.</param>
    /// <param name="options">
    /// Returns a method's retry policy and whether it is <c>async def</c>; <see langword="null"/> for neither.
    /// </param>
    /// <returns>The builder.</returns>
    /// <remarks>
    /// A method may take a <see cref="HostCallContext"/>, an <see cref="IdempotencyKey"/> and a
    /// <see cref="CancellationToken"/>. It is called at least once: if its node fails before the result is committed,
    /// it is called again with the same key. A <see cref="HostException"/> passes its message to the program.
    /// </remarks>
    public static IIridiumBuilder AddHostModule<T>(
        this IIridiumBuilder builder,
        string name,
        Func<System.Reflection.MethodInfo, HostFunctionOptions?>? options = null
    )
        where T : class
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (!typeof(T).IsAbstract)
            builder.Services.TryAddScoped<T>();
        builder.Services.AddSingleton(
            new HostRegistration((host, provider) => ServiceHostModule.AddTo(host, name, typeof(T), provider, options))
        );
        return builder;
    }

    /// <summary>
    /// Declares a type of events that the application publishes. The stub of the module <c>host</c> gets a class for
    /// its data, and from then on a subscription to a type that is not declared gets a warning. The data's type
    /// becomes a part of the application's contract, and a handler gets only events that fit its version.
    /// </summary>
    /// <typeparam name="T">The type of its <see cref="IridiumEvent.Data"/>.</typeparam>
    /// <param name="builder">The builder.</param>
    /// <param name="type">Its <see cref="IridiumEvent.Type"/>, such as <c>ticket.updated</c>.</param>
    /// <returns>The builder.</returns>
    public static IIridiumBuilder AddEvent<T>(this IIridiumBuilder builder, string type)
    {
        EventNames.ValidateType(type);
        builder.Services.Configure<EventDeclarations>(events => events.Types.Add((type, typeof(T))));
        return builder.AddHostFunctions(host => host.AddEvent(type, typeof(T)));
    }

    /// <summary>
    /// Declares a hook, which the application asks with <see cref="IIridiumClient.AskAsync{T}"/>. The stub of the
    /// module
    /// <c>host</c> gets classes for both types, and they become a part of the application's contract.
    /// </summary>
    /// <typeparam name="TRequest">The type of what its functions get.</typeparam>
    /// <typeparam name="TAnswer">The type of what they return. Anything else but <c>None</c> is a failure.</typeparam>
    /// <param name="builder">The builder.</param>
    /// <param name="name">Its name, such as <c>booking.check</c>.</param>
    /// <param name="options">Its deadline, and what is logged.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">The name or the timeout is invalid.</exception>
    public static IIridiumBuilder AddHook<TRequest, TAnswer>(
        this IIridiumBuilder builder,
        string name,
        HookOptions? options = null
    )
    {
        string type = EventNames.TypeOfHook(name);
        HookRequest.ValidateTimeout(options?.Timeout);
        builder.Services.AddSingleton(new HookDeclaration(type, options ?? HookOptions.Default));
        return builder.AddHostFunctions(host => host.AddEvent(type, typeof(TRequest), typeof(TAnswer)));
    }

    /// <summary>
    /// Offers a script to all tenants, who install it in the dashboard or with
    /// <see cref="IIridiumAdmin.InstallRecipeAsync"/>. When every node has a higher version, a job deploys that to the
    /// tenants that have installed it and have not edited its code.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="name">The recipe's name, which is also that of its deployments.</param>
    /// <param name="version">From 1. Raise it whenever the source changes.</param>
    /// <param name="source">
    /// The script. The first line of its docstring is its title, and the rest describes it.
    /// </param>
    /// <param name="expireAfter">The <see cref="DeployOptions.ExpireAfter"/> of new installations.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">The name is invalid or taken, or the version is below 1.</exception>
    public static IIridiumBuilder AddRecipe(
        this IIridiumBuilder builder,
        string name,
        int version,
        ProgramSource source,
        TimeSpan? expireAfter = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        Names.ValidateDeployment(name, nameof(name));
        ArgumentOutOfRangeException.ThrowIfLessThan(version, 1);
        ProgramSource.Validate(source);
        IEnumerable<RegisteredRecipe> others = builder
            .Services.Where(service => service.ServiceType == typeof(RegisteredRecipe))
            .Select(service => (RegisteredRecipe)service.ImplementationInstance!);
        if (others.Any(other => other.Id.Name == name))
            throw new ArgumentException(
                $"The recipe '{name}' has been added already. Add only its latest version.",
                nameof(name)
            );
        builder.Services.AddSingleton(new RegisteredRecipe(new RecipeVersion(name, version), source, expireAfter));
        return builder;
    }

    /// <inheritdoc cref="AddRecipe(IIridiumBuilder, string, int, ProgramSource, TimeSpan?)"/>
    public static IIridiumBuilder AddRecipe(
        this IIridiumBuilder builder,
        string name,
        int version,
        string source,
        TimeSpan? expireAfter = null
    ) => builder.AddRecipe(name, version, new ProgramSource(source, $"{name}.py"), expireAfter);

    /// <summary>
    /// Offers the script in a file to all tenants, with the modules and packages that it imports from its folder. See
    /// <see cref="AddRecipe(IIridiumBuilder, string, int, ProgramSource, TimeSpan?)"/>.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="name">The recipe's name, which is also that of its deployments.</param>
    /// <param name="version">From 1. Raise it whenever the script or one of its modules changes.</param>
    /// <param name="path">The file. A relative path starts at <see cref="AppContext.BaseDirectory"/>.</param>
    /// <param name="expireAfter">The <see cref="DeployOptions.ExpireAfter"/> of new installations.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">The name is invalid or taken, or the version is below 1.</exception>
    /// <exception cref="IOException">A file is missing or cannot be read.</exception>
    public static IIridiumBuilder AddRecipeFile(
        this IIridiumBuilder builder,
        string name,
        int version,
        string path,
        TimeSpan? expireAfter = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        string file = Path.GetFullPath(path, AppContext.BaseDirectory);
        if (!File.Exists(file))
            throw new FileNotFoundException(
                $"The recipe '{name}' has no file at {file}. Check the path, and set CopyToOutputDirectory for the "
                    + "file in the project.",
                file
            );
        var source = new ProgramSource(File.ReadAllText(file), Path.GetFileName(file))
        {
            Files = PythonDependencies.None.Collect(file),
        };
        return builder.AddRecipe(name, version, source, expireAfter);
    }

    /// <summary>
    /// Offers the recipe <c>send-to-url</c>, which posts the events that a tenant chooses to its URL, signs them as
    /// Standard Webhooks specifies, and retries for about a day.
    /// </summary>
    /// <remarks>
    /// It needs <see cref="SecretOptions.Keys"/>, and a grant such as <see cref="HttpOptions.AllowedHosts"/>. The
    /// dashboard makes the signing key, which is the tenant's secret <c>send-to-url</c>.
    /// </remarks>
    /// <param name="builder">The builder.</param>
    /// <param name="version">From 1. Raise it whenever the types change.</param>
    /// <param name="eventTypes">The types from which a tenant chooses, such as <c>booking.created</c>.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">There is no type, or one is invalid, or the version is below 1.</exception>
    public static IIridiumBuilder AddUrlRecipe(this IIridiumBuilder builder, int version, params string[] eventTypes)
    {
        if (eventTypes is not [_, ..])
            throw new ArgumentException("Give at least one type, such as 'booking.created'.", nameof(eventTypes));
        Array.ForEach(eventTypes, EventNames.ValidateType);
        return builder.AddRecipe(UrlRecipe.Name, version, UrlRecipe.SourceFor(eventTypes));
    }

    /// <summary>
    /// Declares a rate limit for the whole cluster. Host functions name it in
    /// <see cref="HostFunctionOptions.RateLimit"/>. What an operator sets for the same name replaces it.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="name">1 to 64 of <c>A-Z a-z 0-9 . _ -</c>. A later limit of that name replaces it.</param>
    /// <param name="limit">Its values.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">The name or a value is invalid.</exception>
    public static IIridiumBuilder AddRateLimit(this IIridiumBuilder builder, string name, RateLimit limit)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(limit);
        limit.Validate(name);
        builder.Services.AddSingleton(new StoredRateLimit(name, Tenant: null, limit));
        return builder;
    }

    /// <summary>Offers delegates to programs as host functions.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">Adds the functions.</param>
    /// <returns>The builder.</returns>
    public static IIridiumBuilder AddHostFunctions(this IIridiumBuilder builder, Action<HostFunctions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        builder.Services.AddSingleton(new HostRegistration((host, _) => configure(host)));
        return builder;
    }

    /// <summary>Offers each tenant's programs the host functions that a class supplies for it at run time.</summary>
    /// <typeparam name="T">The class. It is registered as a singleton.</typeparam>
    /// <param name="builder">The builder.</param>
    /// <returns>The builder.</returns>
    public static IIridiumBuilder AddTenantHostFunctions<T>(this IIridiumBuilder builder)
        where T : class, ITenantHostFunctions
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.TryAddSingleton<T>();
        builder.Services.AddSingleton<ITenantHostFunctions>(provider => provider.GetRequiredService<T>());
        return builder;
    }

    /// <summary>Sets the one handler that gets the health events of all tenants, each at least once.</summary>
    /// <typeparam name="TService">
    /// The service that the handler needs, such as one that sends mail. It is resolved in a new scope for each event.
    /// For several services, use <see cref="IServiceProvider"/>.
    /// </typeparam>
    /// <param name="builder">The builder.</param>
    /// <param name="handler">
    /// Handles an event. Its token signals that <see cref="LimitOptions.HostCallTimeout"/> has passed.
    /// </param>
    /// <returns>The builder.</returns>
    /// <remarks>
    /// After an exception or a crash, the handler is called again with the same <see cref="HealthEvent.Id"/>, and the
    /// later events of that deployment wait. Other events arrive concurrently. Not every node needs the handler: while
    /// none that has it is running, the events wait in the store. While 10,000 of one tenant wait, the node drops one
    /// for each new one, and logs a warning.
    /// </remarks>
    /// <exception cref="InvalidOperationException">A handler has been registered already.</exception>
    public static IIridiumBuilder AddHealthEventHandler<TService>(
        this IIridiumBuilder builder,
        Func<HealthEvent, TService, CancellationToken, Task> handler
    )
        where TService : notnull
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(handler);
        if (builder.Services.Any(service => service.ServiceType == typeof(HealthHandler)))
            throw new InvalidOperationException(
                "An application has one handler of health events. Add this one's code to the existing handler."
            );
        builder.Services.AddScoped<HealthHandler>(scope =>
            (health, cancellationToken) => handler(health, scope.GetRequiredService<TService>(), cancellationToken)
        );
        return builder;
    }

    /// <summary>
    /// Writes the signatures of the application's host functions to a JSON file, for <c>iridium host check</c>. It
    /// starts no node and opens no store, so call it instead of running the application.
    /// </summary>
    /// <param name="services">The services of the application, after it was built.</param>
    /// <param name="path">The file, which is replaced. The same functions always give the same text.</param>
    /// <param name="tenants">
    /// The tenants whose <see cref="ITenantHostFunctions"/> to include. For any other, a check assumes that they stay
    /// as they are.
    /// </param>
    /// <param name="cancellationToken">Cancels the writing.</param>
    public static async Task WriteHostContractAsync(
        this IServiceProvider services,
        string path,
        IEnumerable<string>? tenants = null,
        CancellationToken cancellationToken = default
    )
    {
        var application = services.GetRequiredService<ClientContext>();
        List<(string Name, HostFunctions Host)> supplied =
        [
            .. tenants?.Distinct().Select(one => (one, application.Host.Copy())) ?? [],
        ];
        foreach ((string tenant, HostFunctions own) in supplied)
        foreach (ITenantHostFunctions supplier in services.GetServices<ITenantHostFunctions>())
            await supplier.AddAsync(tenant, own, cancellationToken).ConfigureAwait(false);
        string json = HostContract.Of(application.Host, supplied).ToJson();
        await File.WriteAllTextAsync(path, json, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Runs the node in the application's actor system. With <c>WithClustering</c>, before or after, it is a node of
    /// that cluster. An application that has no other use for Akka.NET needs neither this nor <c>AddAkka</c>.
    /// </summary>
    /// <param name="builder">The actor system's builder.</param>
    /// <returns>The builder.</returns>
    /// <remarks>
    /// This adds the actor <c>/user/iridium</c>, a dispatcher, and a serializer for Iridium's own messages. It changes
    /// nothing else.
    /// </remarks>
    /// <exception cref="InvalidOperationException"><c>AddIridium</c> was not called.</exception>
    public static AkkaConfigurationBuilder WithIridium(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.WithNode(application: null);
    }

    /// <param name="application">The services with Iridium's; null for those of the actor system.</param>
    internal static AkkaConfigurationBuilder WithNode(
        this AkkaConfigurationBuilder builder,
        IServiceProvider? application
    ) =>
        builder
            .AddHocon(NodeFactory.Hocon, HoconAddMode.Append)
            .WithActors(
                (system, _, resolver) =>
                {
                    IServiceProvider provider = application ?? resolver.GetService<IServiceProvider>();
                    ClientContext context = provider.GetService<ClientContext>()
                        ?? throw new InvalidOperationException(
                            "WithIridium() needs Iridium's services. Call services.AddIridium()."
                        );
                    context.Node.System = system;
                    new NodeFactory(context, LoggerOf(provider), provider).Start(system);
                }
            );

    private static IIridiumBuilder UseStore(this IIridiumBuilder builder, string location, string parameter)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(location, parameter);
        const string Advice = "Use only one of UseSqlite(), UsePostgreSql() and the option Store.Location, once.";
        builder.Services.Configure<IridiumOptions>(options =>
        {
            // Only a test means to replace its application's store. Anyone else would start with the wrong one.
            if (options.Store.Location is [_, ..] first && first != location && location != ":memory:")
                throw new InvalidOperationException($"The store already has a location. {Advice}");
            options.Store.Location = location;
        });
        return builder;
    }

    private static IridiumOptions OptionsOf(IServiceProvider provider) =>
        provider.GetRequiredService<IOptions<IridiumOptions>>().Value;

    private static ILogger LoggerOf(IServiceProvider provider) =>
        provider.GetService<ILoggerFactory>()?.CreateLogger(Log.Category) ?? NullLogger.Instance;

    private static HostFunctions CreateHostFunctions(IServiceProvider provider)
    {
        IridiumOptions options = OptionsOf(provider);
        ILogger logger = LoggerOf(provider);
        // Each tenant has its own limit of concurrent calls. One for the whole node would let a tenant take the places
        // of the others.
        var host = new HostFunctions
        {
            Timeout = options.Limits.EffectiveHostCallTimeout,
            MaxConcurrentCalls = int.MaxValue,
            Failed = (call, failure) => logger.HostFunctionFailed(failure, call.Function, call.Program, call.Tenant),
        };
        if (options.Modules.Kv)
            KvModule.AddTo(host, provider.GetRequiredService<NodeAccessor>());
        provider.GetRequiredService<HttpModule>().AddTo(host);
        foreach (HostRegistration registration in provider.GetServices<HostRegistration>())
            registration.Add(host, provider);
        return host;
    }
}
