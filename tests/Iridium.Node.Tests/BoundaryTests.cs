using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Iridium.Node.Tests;

/// <summary>
/// The node never holds a program's heap, parses Python, binds arguments, builds schemas, or loads an image or a
/// snapshot. Only its workers do.
/// </summary>
public sealed class BoundaryTests
{
    private static readonly string[] Forbidden =
    [
        "Machine",
        "AssemblyMachine",
        "PythonMachine",
        "ValueMachine",
        "VerifiedImage",
        "Verifier",
        "Snapshot",
        "ProgramSnapshot",
        "JournalEntry",
        "PythonScript",
        "PythonProgram",
        "InteractivePython",
        "Assembler",
        "ProgramRuntime",
        "ProgramHistory",
        "HostedProgram",
        "RuntimeTools",
        "Upgrader",
        "UpgradeTrial",
        "CopyRunner",
        "PythonInterface",
        "FunctionSignature",
        "ArgumentBinder",
        "HintConverter",
        "TypeHint",
        "SignatureReader",
        "SchemaWriter",
        "CallBinder",
        "InterfaceWriter",
    ];

    [Theory]
    [InlineData("Iridium.Actors")]
    [InlineData("Iridium.AspNetCore")]
    [InlineData("Iridium.Dashboard")]
    [InlineData("Iridium.Mcp")]
    public void A_package_of_the_node_refers_to_nothing_that_handles_source_or_state(string package) =>
        Assert.Empty(ReferencesOf(package).Intersect(Forbidden));

    [Fact]
    public void The_check_finds_what_the_runtime_refers_to() =>
        Assert.Subset(
            ReferencesOf("Iridium.Runtime"),
            new HashSet<string>
            {
                "Machine",
                "Verifier",
                "PythonScript",
                "Verifier.Verify",
                "PythonInterface",
                "HintConverter",
            }
        );

    /// <summary>Returns the types of Iridium that an assembly uses, and their members as <c>Type.Member</c>.</summary>
    private static HashSet<string> ReferencesOf(string assembly)
    {
        using var file = new PEReader(File.OpenRead(Path.Combine(AppContext.BaseDirectory, $"{assembly}.dll")));
        MetadataReader metadata = file.GetMetadataReader();
        Dictionary<EntityHandle, string> types = metadata
            .TypeReferences.Select(handle => (Handle: (EntityHandle)handle, Type: metadata.GetTypeReference(handle)))
            .Where(one => metadata.GetString(one.Type.Namespace).StartsWith("Iridium.", StringComparison.Ordinal))
            .ToDictionary(one => one.Handle, one => metadata.GetString(one.Type.Name));
        IEnumerable<string> members = metadata
            .MemberReferences.Select(metadata.GetMemberReference)
            .Where(member => types.ContainsKey(member.Parent))
            .Select(member => $"{types[member.Parent]}.{metadata.GetString(member.Name)}");
        return [.. types.Values, .. members];
    }
}
