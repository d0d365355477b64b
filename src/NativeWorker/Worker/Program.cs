using System.ComponentModel;
using System.Runtime.InteropServices;
using Iridium.Runtime;
using Iridium.Runtime.Wire;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

/// <summary>The entry point of the native worker. <c>NativeWorker.Generator</c> writes the other part.</summary>
internal static partial class Program
{
    private static int Main(string[] arguments)
    {
        LibraryStrings.FindLiteral = FindLiteral;
        WireFormat.Generated = CodecOf;
        Hashes.Instance = new ManagedHashes();
        if (arguments is ["--build", var build] && build != WorkerProgram.Build)
        {
            Console.Error.WriteLine("It was compiled from another build of Iridium than the node.");
            return 1;
        }
        return WorkerProgram.Run(_ =>
        {
            if (start_held_thread() is not 0 and var error)
                throw new Win32Exception(error);
            WorkerWarmUp.PrepareNative();
        });
    }

    [DllImport("threads")]
    private static extern int start_held_thread();
}
