using System.Reflection;
using System.Reflection.Emit;
using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors.Tests.Contracts;

/// <summary>A parameter of a generated function, or a field of a generated record.</summary>
/// <param name="Id">Stays the same when it is moved, renamed with a former name, or retyped.</param>
/// <param name="Type">Null for a record.</param>
/// <param name="Default">Null if it is required.</param>
internal sealed record Member(int Id, string Name, Type? Type, object? Default = null)
{
    public string? FormerName { get; init; }

    public Member[] Fields { get; init; } = [];

    public override string ToString() =>
        (FormerName is null ? "" : $"[{FormerName}] ")
        + $"{Type?.Name ?? $"({string.Join<Member>(", ", Fields)})"} {Name}"
        + (Default is null ? "" : $" = {Default}");
}

/// <summary>
/// One release of an application, whose function <c>host.f</c> is a .NET method with generated parameters.
/// </summary>
internal static class GeneratedHost
{
    /// <param name="receive">Gets the arguments, in the order of the parameters.</param>
    public static HostFunctions Create(Member[] parameters, HostFunctionOptions options, Action<object?[]> receive)
    {
        // The default options would keep every generated type alive.
        var json = new JsonSerializerOptions(Palladium.Exchange.Naming.Default);
        return new HostFunctions { Json = json }.Add(
            "f",
            Emit(parameters, receive),
            target: null,
            scope: null,
            options
        );
    }

    /// <inheritdoc cref="Create"/>
    public static MethodInfo Emit(Member[] parameters, Action<object?[]> receive)
    {
        ModuleBuilder module = AssemblyBuilder
            .DefineDynamicAssembly(new AssemblyName("Release"), AssemblyBuilderAccess.RunAndCollect)
            .DefineDynamicModule("Release");
        Type[] types = Array.ConvertAll(parameters, parameter => TypeOf(parameter, module));
        TypeBuilder owner = module.DefineType("Functions", TypeAttributes.Public);
        const FieldAttributes shared = FieldAttributes.Public | FieldAttributes.Static;
        FieldBuilder receiver = owner.DefineField("Receive", typeof(Action<object?[]>), shared);
        MethodBuilder method = owner.DefineMethod("F", MethodAttributes.Public | MethodAttributes.Static, null, types);
        ILGenerator code = method.GetILGenerator();
        code.Emit(OpCodes.Ldsfld, receiver);
        code.Emit(OpCodes.Ldc_I4, types.Length);
        code.Emit(OpCodes.Newarr, typeof(object));
        for (short index = 0; index < types.Length; index++)
        {
            Declare(parameters[index], index, method.DefineParameter);
            code.Emit(OpCodes.Dup);
            code.Emit(OpCodes.Ldc_I4, (int)index);
            code.Emit(OpCodes.Ldarg, index);
            code.Emit(OpCodes.Box, types[index]);
            code.Emit(OpCodes.Stelem_Ref);
        }
        code.Emit(OpCodes.Callvirt, typeof(Action<object?[]>).GetMethod("Invoke")!);
        code.Emit(OpCodes.Ret);
        Type created = owner.CreateType();
        created.GetField("Receive")!.SetValue(null, receive);
        return created.GetMethod("F")!;
    }

    /// <summary>A record has a constructor and a property for each field, as a positional record in C# does.</summary>
    private static Type TypeOf(Member member, ModuleBuilder module)
    {
        if (member.Type is not null)
            return member.Type;
        Type[] types = Array.ConvertAll(member.Fields, field => field.Type!);
        TypeBuilder record = module.DefineType($"Record{member.Id}", TypeAttributes.Public);
        ConstructorBuilder constructor = record.DefineConstructor(
            MethodAttributes.Public,
            CallingConventions.Standard,
            types
        );
        ILGenerator code = constructor.GetILGenerator();
        foreach ((int index, Member field) in member.Fields.Index())
        {
            Declare(field, index, constructor.DefineParameter);
            FieldBuilder storage = record.DefineField($"_{field.Name}", types[index], FieldAttributes.Private);
            code.Emit(OpCodes.Ldarg_0);
            code.Emit(OpCodes.Ldarg, (short)(index + 1));
            code.Emit(OpCodes.Stfld, storage);
            MethodBuilder getter = record.DefineMethod($"get_{field.Name}", MethodAttributes.Public, types[index], []);
            ILGenerator get = getter.GetILGenerator();
            get.Emit(OpCodes.Ldarg_0);
            get.Emit(OpCodes.Ldfld, storage);
            get.Emit(OpCodes.Ret);
            record.DefineProperty(field.Name, PropertyAttributes.None, types[index], []).SetGetMethod(getter);
        }
        code.Emit(OpCodes.Ret);
        return record.CreateType();
    }

    private static void Declare(
        Member member,
        int index,
        Func<int, ParameterAttributes, string, ParameterBuilder> define
    )
    {
        ParameterAttributes optional = member.Default is null ? 0 : ParameterAttributes.Optional;
        ParameterBuilder parameter = define(index + 1, optional, member.Name);
        if (member.Default is not null)
            parameter.SetConstant(member.Default);
        if (member.FormerName is not null)
            parameter.SetCustomAttribute(
                new CustomAttributeBuilder(typeof(FormerNameAttribute).GetConstructors()[0], [member.FormerName])
            );
    }
}
