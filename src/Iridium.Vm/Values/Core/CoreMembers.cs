namespace Iridium.Vm.Values;

/// <summary>
/// The members of the types that the VM defines. A library includes them in <see cref="ILibrary.Members"/>.
/// </summary>
internal static class CoreMembers
{
    public static IReadOnlyDictionary<ClassObject, MemberTable> Tables { get; } =
        new Dictionary<ClassObject, MemberTable>
        {
            [Classes.Object] = ObjectMembers.Table,
            [Classes.Type] = TypeMembers.Table,
            [Classes.Function] = FunctionMembers.Table,
            [Classes.Cell] = FunctionMembers.CellTable,
            [MemberObject.Type] = MemberObject.Members,
            [TracebackObject.Type] = TracebackObject.Members,
            [CodeObject.Type] = CodeObject.Members,
            [Classes.Method] = FunctionMembers.MethodTable,
            [Classes.NativeFunction] = FunctionMembers.NativeTable,
            [Classes.StaticMethod] = FunctionMembers.StaticMethodTable,
            [Classes.ClassMethod] = FunctionMembers.ClassMethodTable,
            [Classes.Property] = PropertyMembers.Table,
            [Classes.Super] = SuperMembers.Table,
            [Classes.Module] = ModuleMembers.Table,
            [Classes.Generator] = GeneratorMembers.Table,
            [GeneratorObject.IteratorType] = GeneratorMembers.NativeIteratorTable,
            [Classes.Coroutine] = GeneratorMembers.CoroutineTable,
            [Classes.AsyncGenerator] = GeneratorMembers.AsyncTable,
            [AsyncStepObject.Type] = AsyncStepObject.Members,
            [Classes.Iterator] = GeneratorMembers.IteratorTable,
        }
            .Concat(ExceptionMembers.Tables.Select(one => KeyValuePair.Create(Classes.Of(one.Kind), one.Members)))
            .ToDictionary();
}
