using System.Reflection;
using System.Text.Json;
using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Palladium.Exchange;

/// <summary>A .NET class whose methods programs can call.</summary>
internal sealed class HostClass
{
    private readonly Func<object, object> _find;
    private readonly JsonNamingPolicy? _naming;
    private readonly SortedDictionary<string, MethodInfo> _methods = new(StringComparer.Ordinal);

    /// <summary>The current name for each former one.</summary>
    private readonly SortedDictionary<string, string> _renamed = new(StringComparer.Ordinal);

    /// <param name="find">Returns the original object for a copy rebuilt from its fields.</param>
    /// <exception cref="ArgumentException">Two methods have the same name.</exception>
    public HostClass(string name, Type type, Func<object, object> find, JsonNamingPolicy? naming)
    {
        Name = name;
        Type = type;
        _find = find;
        _naming = naming;
        const BindingFlags declared = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly;
        foreach (MethodInfo method in type.GetMethods(declared))
        {
            bool isOffered =
                !method.IsSpecialName
                && !method.IsGenericMethod
                && method.GetBaseDefinition().DeclaringType != typeof(object)
                && !method.IsDefined(typeof(System.Runtime.CompilerServices.CompilerGeneratedAttribute));
            if (isOffered && !_methods.TryAdd(naming?.ConvertName(method.Name) ?? method.Name, method))
                throw new ArgumentException(
                    $"{type.Name} has several methods named {method.Name}. "
                        + $"Python does not support overloads; rename one."
                );
        }
        foreach (HostFunction method in Methods)
        {
            method.CheckNames();
            foreach (string former in method.FormerNames)
                if (_methods.ContainsKey(former) || !_renamed.TryAdd(former, method.Name))
                    throw new ArgumentException(
                        $"Two methods of {type.Name} have the name or the former name '{former}'. Rename the new one."
                    );
        }
        MethodNames = $" {string.Join(' ', _methods.Keys.Concat(_renamed.Keys))} ";
    }

    public string Name { get; }

    public Type Type { get; }

    /// <summary>The method names in the format that <see cref="HostObject"/> stores.</summary>
    public string MethodNames { get; }

    /// <summary>The methods, for their signatures only.</summary>
    public IEnumerable<HostFunction> Methods =>
        _methods.Select(one => HostFunction.Of(Name, one.Key, one.Value, null, _naming));

    /// <summary>
    /// Binds a method to an object, or returns null if there is no such method. The call returns both its result and
    /// the updated object.
    /// </summary>
    public HostFunction? Bind(HostObject target, string name, ValueWriter writer)
    {
        name = _renamed.GetValueOrDefault(name, name);
        if (!_methods.TryGetValue(name, out MethodInfo? method))
            return null;
        object? original = target.Original,
            copy = original is null ? writer.Copy(target.Fields, Type) : null;
        var bound = HostFunction.Of(Name, name, method, target: null, _naming, async (_, call) =>
        {
            object self = original ?? _find(copy!);
            return (await call(self).ConfigureAwait(false), self);
        });
        // The wrapper counts as asynchronous, so the timeout cancels the token of a method that blocks, too.
        return new HostFunction(Name, name, bound.Parameters, bound.Result, bound.Call);
    }
}
