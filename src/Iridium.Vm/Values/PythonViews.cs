using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Vm.Values;

/// <summary>What the VM's general types hold for a version 2 program.</summary>
internal static class PythonViews
{
    extension(VerifiedImage image)
    {
        /// <summary>The decoded code of a version 2 image; otherwise null.</summary>
        public ProgramCode? Values => (image as PythonImage)?.Program;

        /// <summary>Returns the byte address of a value instruction.</summary>
        public int AddressOf(int instruction) => image.CodeStart + instruction * EncodedInstruction.Bytes;
    }

    extension(HostRequest request)
    {
        /// <inheritdoc cref="PythonMachine.PendingCall"/>
        public TupleObject? Call => (TupleObject?)request.Payload;
    }
}
