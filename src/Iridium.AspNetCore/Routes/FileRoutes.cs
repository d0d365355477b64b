using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>The files in a program's own file system.</summary>
/// <remarks>A change bypasses the program's functions, so it needs the role that can change its code.</remarks>
internal static class FileRoutes
{
    private const string Files = "/programs/{deployment}[/{key}]/-/files";
    private const string File = Files + "/{path}";
    private const string PathNote = " A relative path starts at /app. Write each slash as %2F.";

    public static ApiRoute[] All =>
        [
            Get("listFiles", Files, IridiumRoles.Read)
                .WithSummary("Lists the files that have been written to a program's own file system.")
                .Returns(request => ProgramOf(request).ListFilesAsync(request.Cancellation)),
            Get("readFile", File, IridiumRoles.Read)
                .WithSummary("Returns the content of a program's file." + PathNote)
                .Writes<Stream>(ReadAsync),
            Put("writeFile", File, IridiumRoles.Deploy)
                .WithSummary("Creates or replaces a service's file with the body." + PathNote)
                .Accepts<Stream>()
                .Runs(WriteAsync),
            Delete("deleteFile", File, IridiumRoles.Deploy)
                .WithSummary("Removes a service's file." + PathNote)
                .Runs(DeleteAsync),
        ];

    private static IProgramAdmin ProgramOf(ApiRequest request) =>
        request.Client.GetProgram(request.Segment("deployment"), request.Segment("key"));

    private static async Task ReadAsync(ApiRequest request)
    {
        byte[] content = await ProgramOf(request).ReadFileAsync(request.Segment("path"), request.Cancellation)
            ?? throw NoFile(request);
        // A program chooses the content, so a browser must never interpret it.
        await request.WriteBodyAsync(content, BinaryType);
    }

    private static async Task WriteAsync(ApiRequest request)
    {
        ReadOnlyMemory<byte> content = await request.ReadBytesAsync();
        await ProgramOf(request).WriteFileAsync(request.Segment("path"), content, request.Cancellation);
    }

    private static async Task DeleteAsync(ApiRequest request)
    {
        IProgramAdmin program = ProgramOf(request);
        // Describing fails for an instance that does not exist, which the call would create.
        await program.DescribeAsync(request.Cancellation);
        bool existed = await program.DeleteFileAsync(request.Segment("path"), request.Cancellation);
        if (!existed)
            throw NoFile(request);
    }

    private static ApiProblem NoFile(ApiRequest request) =>
        new(404, "file-not-found", $"The program has no file '{ApiRequest.Shorten(request.Segment("path"))}'.");
}
