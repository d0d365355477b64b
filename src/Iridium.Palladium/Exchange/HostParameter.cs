using System.Reflection;
using System.Text.Json;

namespace Iridium.Palladium.Exchange;

/// <summary>A parameter of a host function, as a program sees it.</summary>
internal sealed class HostParameter
{
    /// <param name="naming">Converts the name to Python's.</param>
    public HostParameter(ParameterInfo parameter, JsonNamingPolicy? naming)
    {
        Source = parameter;
        Name = InPython(parameter.Name!);
        FormerNames = [.. FormerNameAttribute.Of(parameter).Select(InPython).Except([Name])];
        IsRest = parameter.IsDefined(typeof(ParamArrayAttribute)) && parameter.ParameterType.IsArray;
        Type = IsRest ? parameter.ParameterType.GetElementType()! : parameter.ParameterType;
        HasDefault = parameter.HasDefaultValue;
        Default = HasDefault ? DefaultOf(parameter) : null;
        NullabilityInfo nullability = new NullabilityInfoContext().Create(parameter);
        Nullability = IsRest ? nullability.ElementType : nullability;
        MayBeNone = RecordFields.AllowsNone(Type, Nullability) || (HasDefault && Default is null);

        string InPython(string name) => naming?.ConvertName(name) ?? name;
    }

    public string Name { get; }

    public ParameterInfo Source { get; }

    /// <summary>The names by which older versions know it; see <see cref="FormerNameAttribute"/>.</summary>
    public string[] FormerNames { get; }

    /// <summary>The parameter's type, or the element type for <c>params</c>.</summary>
    public Type Type { get; }

    /// <summary>The annotations of <see cref="Type"/>.</summary>
    public NullabilityInfo? Nullability { get; }

    /// <summary>Whether this is a <c>params</c> parameter, which takes the remaining arguments.</summary>
    public bool IsRest { get; }

    public bool HasDefault { get; }

    public object? Default { get; }

    public bool MayBeNone { get; }

    /// <summary>Reflection reports a struct's <c>default</c> as null, and a nullable enum's as a number.</summary>
    public static object? DefaultOf(ParameterInfo parameter) =>
        (parameter.DefaultValue, Nullable.GetUnderlyingType(parameter.ParameterType)) switch
        {
            (null, null) when parameter.ParameterType.IsValueType => Activator.CreateInstance(parameter.ParameterType),
            ({ } number, { IsEnum: true } type) => Enum.ToObject(type, number),
            (var value, _) => value,
        };
}
