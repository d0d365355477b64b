namespace Iridium.Vm.Values;

/// <summary>
/// The native equivalent of a comparison or hash method that the library generates, as for a dataclass. With it, dicts,
/// sets, heaps and sorting treat the instances as plain data. The method's function captures this object as its first
/// variable.
/// </summary>
/// <remarks>The methods return false if user code is needed. Both instances are of the same class.</remarks>
internal abstract class ComparedFields(ClassObject @class) : LibraryObject(@class)
{
    public abstract bool TryEqual(Heap heap, InstanceObject left, InstanceObject right, out bool equal);

    public abstract bool TryOrder(
        Heap heap,
        InstanceObject left,
        InstanceObject right,
        string comparison,
        out bool holds
    );

    public abstract bool TryHash(Heap heap, InstanceObject instance, out long hash);

    /// <summary>The generated methods of a class. Each is null if the class has another implementation.</summary>
    internal sealed class Methods(ClassObject type)
    {
        public ComparedFields? Equal { get; } = Find(type, "__eq__");

        public ComparedFields? Less { get; } = Find(type, "__lt__");

        public ComparedFields? Greater { get; } = Find(type, "__gt__");

        public ComparedFields? Hash { get; } = Find(type, "__hash__");

        private static ComparedFields? Find(ClassObject type, string name) =>
            type.FindUserMember(name).Ref
                is FunctionObject { Cells: [{ Content.Ref: ComparedFields fields }, ..] } function
            && function.Code.Name == name
            && function.Body.Program.Modules[function.Code.Module].IsLibrary
                ? fields
                : null;
    }
}
