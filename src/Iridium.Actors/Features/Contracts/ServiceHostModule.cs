using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Iridium.Actors.Features.Contracts;

/// <summary>Offers the public methods of a class or interface as the functions of a Python module.</summary>
internal static class ServiceHostModule
{
    private sealed class Caller
    {
        public HostCallContext? Context { get; set; }
    }

    /// <summary>Makes the context a service of a call's scope.</summary>
    /// <remarks>In any other scope it is null, because the same <c>DbContext</c> also serves web requests.</remarks>
    public static void AddContext(IServiceCollection services)
    {
        services.TryAddScoped(_ => new Caller());
        services.TryAddScoped(provider => provider.GetRequiredService<Caller>().Context!);
    }

    /// <summary>Adds one function per method: <c>ChargeCardAsync</c> becomes <c>charge_card</c>.</summary>
    /// <param name="name">The module's name; <c>host</c> for <c>from host import</c>.</param>
    /// <param name="type">Resolved from a new scope for each call.</param>
    /// <exception cref="ArgumentException">
    /// The type has no methods, two methods get the same name, or Python cannot call one.
    /// </exception>
    public static void AddTo(
        HostFunctions host,
        string name,
        Type type,
        IServiceProvider services,
        Func<MethodInfo, HostFunctionOptions?>? options = null
    )
    {
        IGrouping<string, MethodInfo>[] functions =
        [
            .. MethodsOf(type).GroupBy(method => Naming.OfFunction(method.Name)),
        ];
        if (functions.Length == 0)
            throw new ArgumentException($"The host module {type.Name} has no public methods.", nameof(type));
        foreach (IGrouping<string, MethodInfo> function in functions)
        {
            MethodInfo method = function.First();
            if (function.Count() > 1)
            {
                throw new ArgumentException(
                    $"{string.Join(" and ", function.Select(Describe))} would both be {name}.{function.Key}(), "
                        + $"and Python has no overloads. "
                        + "Rename one, or merge them into one method with optional parameters.",
                    nameof(type)
                );
            }
            bool takesReference = method
                .GetParameters()
                .Any(parameter => parameter.ParameterType is { IsByRef: true } or { IsByRefLike: true });
            if (method.IsGenericMethod || takesReference)
            {
                throw new ArgumentException(
                    $"Python cannot call {Describe(method)}, because it is generic or has a ref, out or span "
                        + $"parameter. "
                        + "Change its signature, or make it non-public.",
                    nameof(type)
                );
            }
            host.Add(
                $"{name}.{function.Key}",
                method,
                target: null,
                method.IsStatic ? null : (context, call) => CallInScopeAsync(services, type, context, call),
                options?.Invoke(method)
            );
        }
    }

    private static async Task<object?> CallInScopeAsync(
        IServiceProvider services,
        Type type,
        HostCallContext context,
        Func<object?, Task<object?>> call
    )
    {
        AsyncServiceScope scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            scope.ServiceProvider.GetService<Caller>()?.Context = context;
            object? result = await call(scope.ServiceProvider.GetRequiredService(type)).ConfigureAwait(false);
            // A query or an iterator must run before its scope is disposed.
            return result is IQueryable or (IEnumerable and IEnumerator)
                ? ((IEnumerable)result).Cast<object?>().ToList()
                : result;
        }
    }

    private static IEnumerable<MethodInfo> MethodsOf(Type type) =>
        from declaring in type.IsInterface ? type.GetInterfaces().Prepend(type) : [type]
        from method in declaring.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static)
        where
            !method.IsSpecialName
            && !method.IsDefined(typeof(CompilerGeneratedAttribute))
            && method.GetBaseDefinition().DeclaringType != typeof(object)
            && method.Name is not (nameof(IDisposable.Dispose) or nameof(IAsyncDisposable.DisposeAsync))
        select method;

    private static string Describe(MethodInfo method)
    {
        string parameters = string.Join(", ", method.GetParameters().Select(parameter => parameter.ParameterType.Name));
        return $"{method.DeclaringType!.Name}.{method.Name}({parameters})";
    }
}
