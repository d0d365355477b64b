using System.Diagnostics.CodeAnalysis;
using Iridium.Runtime;
using Iridium.Runtime.Wire;
using static System.Diagnostics.CodeAnalysis.DynamicallyAccessedMemberTypes;

/// <summary>The entry point of the native worker. <c>NativeWorker.Generator</c> writes the other part.</summary>
internal static partial class Program
{
    private const DynamicallyAccessedMemberTypes Data = AllConstructors | AllFields | AllProperties | NonPublicMethods;

    private static int Main(string[] arguments)
    {
        if (arguments is ["--check-format"])
            return CheckFormat();
        if (arguments is ["--build", var build] && build != WorkerProgram.Build)
        {
            Console.Error.WriteLine("It was compiled from another build of Iridium than the node.");
            return 1;
        }
        return WorkerProgram.Run(_ =>
        {
            WorkerWarmUp.PrepareNative(Literals);
            ListCases();
        });
    }

    /// <summary>Fails the build if the compiler has left out a case, a field or its nullability.</summary>
    private static int CheckFormat()
    {
        KeepMessages();
        ListCases();
        string[] different = [.. ManagedFormat.Except(WireFormat.Describe())];
        foreach (string type in different)
            Console.Error.WriteLine($"The native worker would encode this type differently: {type}");
        return different.Length == 0 ? 0 : 1;
    }

    private static void KeepMembers([DynamicallyAccessedMembers(Data)] Type type) => GC.KeepAlive(type);

    private static void KeepConstructor([DynamicallyAccessedMembers(PublicParameterlessConstructor)] Type type) =>
        GC.KeepAlive(type);

    private static void KeepList<T>() => WireFormat.ListCodec<T>(isImmutable: false);
}
