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
            [Classes.Of(ErrorKind.BaseException)] = ExceptionMembers.Table,
            [Classes.Of(ErrorKind.NameError)] = ExceptionMembers.NameTable,
            [Classes.Of(ErrorKind.AttributeError)] = ExceptionMembers.AttributeErrorTable,
            [Classes.Of(ErrorKind.ImportError)] = ExceptionMembers.ImportErrorTable,
            [Classes.Of(ErrorKind.SyntaxError)] = ExceptionMembers.SyntaxErrorTable,
            [Classes.Of(ErrorKind.OSError)] = ExceptionMembers.OperatingSystemErrorTable,
            [Classes.Of(ErrorKind.UnicodeDecodeError)] = ExceptionMembers.UnicodeErrorTable,
            [Classes.Of(ErrorKind.UnicodeEncodeError)] = ExceptionMembers.UnicodeErrorTable,
            [Classes.Of(ErrorKind.UnicodeTranslateError)] = ExceptionMembers.TranslateErrorTable,
            [Classes.Of(ErrorKind.KeyError)] = ExceptionMembers.KeyErrorTable,
            [Classes.Of(ErrorKind.StopIteration)] = ExceptionMembers.StopIterationTable,
            [Classes.Of(ErrorKind.SystemExit)] = ExceptionMembers.SystemExitTable,
        };
}
