using System.Reflection;

namespace Iridium.Palladium.Host;

/// <summary>A parameter of a host function, as a program sees it.</summary>
internal sealed class HostParameter
{
    public HostParameter(string name, Type type, bool isRequired, object? @default = null)
    {
        Name = name;
        Type = type;
        HasDefault = !isRequired;
        Default = @default;
        MayBeNone = true;
    }

    public HostParameter(string name, ParameterInfo parameter)
    {
        Name = name;
        IsRest = parameter.IsDefined(typeof(ParamArrayAttribute)) && parameter.ParameterType.IsArray;
        Type = IsRest ? parameter.ParameterType.GetElementType()! : parameter.ParameterType;
        HasDefault = parameter.HasDefaultValue;
        // Reflection reports a struct's `default` as null.
        Default = !HasDefault
            ? null
            : parameter.DefaultValue
                ?? (
                    Type.IsValueType && Nullable.GetUnderlyingType(Type) is null ? Activator.CreateInstance(Type) : null
                );
        MayBeNone =
            Nullable.GetUnderlyingType(Type) is not null
            || !Type.IsValueType
                && new NullabilityInfoContext().Create(parameter).WriteState != NullabilityState.NotNull;
    }

    public string Name { get; }

    /// <summary>The type to write in stubs, if it is more precise than <see cref="Type"/>.</summary>
    public string? StubType { get; init; }

    /// <summary>The parameter's type, or the element type for <c>params</c>.</summary>
    public Type Type { get; }

    /// <summary>Whether this is a <c>params</c> parameter, which takes the remaining arguments.</summary>
    public bool IsRest { get; }

    public bool HasDefault { get; }

    public object? Default { get; }

    public bool MayBeNone { get; }
}
