using System.Runtime.CompilerServices;

namespace Iridium.Node.Tests.Samples;

/// <summary>Locates the samples in their own output folders, because each needs a different set of frameworks.</summary>
internal static class SampleApplications
{
    public static string PathOf(string sample, [CallerFilePath] string here = "")
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        return Path.Combine(Path.GetDirectoryName(here)!, "../../../src/samples", sample, "bin", output.Parent!.Name, output.Name, sample);
    }
}
