using System.Text.Json;
using Iridium.Actors;
using Iridium.Actors.HostModules;
using Iridium.Palladium;
using Iridium.Palladium.Host;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.AI;

/// <summary>How <see cref="AIFunction"/>s behave as the tools of notebooks.</summary>
public sealed record NotebookToolOptions
{
    /// <summary>
    /// Selects calls that wait for approval, by the function and its arguments as a JSON object. Every call of an
    /// <see cref="ApprovalRequiredAIFunction"/> waits, whatever this returns.
    /// </summary>
    public Func<AIFunction, JsonElement, bool>? RequiresApproval { get; init; }

    /// <summary>
    /// Selects the functions that may be called again after a crash, such as those that only read. By default each call
    /// runs at most once.
    /// </summary>
    public Func<AIFunction, bool>? IsIdempotent { get; init; }

    /// <summary>
    /// Returns what the model may know about an exception, or <see langword="null"/> for nothing. By default it sees
    /// only the message of a <see cref="HostException"/>. Other exceptions are logged either way.
    /// </summary>
    public Func<Exception, string?>? DescribeException { get; init; }
}

/// <summary>Gives notebooks and programs <see cref="AIFunction"/>s as their tools, and agents a notebook.</summary>
public static partial class IridiumAIExtensions
{
    /// <summary>Gives the same tools to all notebooks of all tenants. They are part of the host's contract.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="tools">The tools. The collection is read again for each use, so it can change.</param>
    /// <param name="options">Approvals, idempotency and error messages.</param>
    /// <returns>The builder.</returns>
    public static IIridiumBuilder AddNotebookTools(
        this IIridiumBuilder builder,
        IEnumerable<AIFunction> tools,
        NotebookToolOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(tools);
        builder.Services.AddSingleton<INotebookToolProvider>(services => new CommonTools(
            tools.Select(function => function.AsNotebookTool(options, services))
        ));
        return builder;
    }

    /// <summary>Gives each notebook the tools that a function returns for its tenant and name.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="tools">
    /// Returns the current tools. It is called before a cell that uses tools, and for each call of one, so cache what
    /// is slow.
    /// </param>
    /// <param name="options">Approvals, idempotency and error messages.</param>
    /// <returns>The builder.</returns>
    public static IIridiumBuilder AddNotebookTools(
        this IIridiumBuilder builder,
        Func<NotebookContext, IServiceProvider, CancellationToken, ValueTask<IEnumerable<AIFunction>>> tools,
        NotebookToolOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(tools);
        builder.Services.AddSingleton<INotebookToolProvider>(services => new Provider(tools, options, services));
        return builder;
    }

    /// <summary>Converts a function, for your own <see cref="INotebookToolProvider"/>.</summary>
    /// <param name="function">
    /// The function. Its <see cref="AIFunctionArguments.Context"/> has the call's <see cref="HostCallContext"/> and
    /// <see cref="IdempotencyKey"/>, with those types as the keys.
    /// </param>
    /// <param name="options">Approvals, idempotency and error messages.</param>
    /// <param name="services">
    /// Gives each call a scope of its own, as <see cref="AIFunctionArguments.Services"/>.
    /// </param>
    public static NotebookTool AsNotebookTool(
        this AIFunction function,
        NotebookToolOptions? options = null,
        IServiceProvider? services = null
    )
    {
        ArgumentNullException.ThrowIfNull(function);
        return new NotebookTool(function.Name, InvokeAsync)
        {
            Description = function.Description,
            ParameterSchema = function.JsonSchema,
            FormerNames = FormerNamesOf(function),
            FormerParameterNames = FormerParameterNamesOf(function),
            ResultSchema = function.ReturnJsonSchema ?? default,
            RequiresApproval = function.GetService<ApprovalRequiredAIFunction>() is not null,
            RequiresApprovalWhen = options?.RequiresApproval is { } selects
                ? arguments => selects(function, arguments)
                : null,
            IsIdempotent = options?.IsIdempotent?.Invoke(function) ?? false,
        };

        async Task<JsonElement> InvokeAsync(JsonElement json, HostCallContext call, CancellationToken cancellationToken)
        {
            AsyncServiceScope? scope = services?.CreateAsyncScope();
            try
            {
                AIFunctionArguments arguments = ArgumentsFor(call);
                arguments.Services = scope?.ServiceProvider;
                foreach (JsonProperty argument in json.EnumerateObject())
                    arguments[argument.Name] = argument.Value;
                object? result = await function.InvokeAsync(arguments, cancellationToken).ConfigureAwait(false);
                return ToJson(result, function.JsonSerializerOptions);
            }
            catch (Exception failure)
                when (failure is not HostException
                    && !cancellationToken.IsCancellationRequested
                    && options?.DescribeException?.Invoke(failure) is { } message
                )
            {
                throw new HostException(message, failure);
            }
            finally
            {
                if (scope is { } used)
                    await used.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private sealed class Provider(
        Func<NotebookContext, IServiceProvider, CancellationToken, ValueTask<IEnumerable<AIFunction>>> tools,
        NotebookToolOptions? options,
        IServiceProvider services
    ) : INotebookToolProvider
    {
        public async ValueTask<IEnumerable<NotebookTool>> GetToolsAsync(
            NotebookContext notebook,
            CancellationToken cancellationToken
        )
        {
            IEnumerable<AIFunction> functions = await tools(notebook, services, cancellationToken)
                .ConfigureAwait(false);
            return functions.Select(function => function.AsNotebookTool(options, services));
        }
    }
}
