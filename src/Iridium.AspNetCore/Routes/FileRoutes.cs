using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;

namespace Iridium.AspNetCore.Routes;

/// <summary>The files in a program's own file system.</summary>
/// <remarks>A change bypasses the program's functions, so it needs the role that can change its code.</remarks>
internal static class FileRoutes
{
    private const string Files = "/programs/{deployment}[/{key}]/-/files";
    private const string File = Files + "/{path}";
    public const string PathNote = " A relative path starts at /app. Write each slash as %2F.";

    public static ApiRoute[] All =>
        [
            new(
                "listFiles",
                "GET",
                Files,
                IridiumRoles.Read,
                "Lists the files that have been written to a program's own file system.",
                ApiHandler.Json(request => ProgramOf(request).ListFilesAsync(request.Cancellation))
            ),
            new(
                "readFile",
                "GET",
                File,
                IridiumRoles.Read,
                "Returns the content of a program's file." + PathNote,
                new ApiHandler(ReadAsync, null, typeof(Stream))
            ),
            new(
                "writeFile",
                "PUT",
                File,
                IridiumRoles.Deploy,
                "Creates or replaces a service's file with the body." + PathNote,
                ApiHandler.NoContent(WriteAsync) with
                {
                    Body = typeof(Stream),
                }
            ),
            new(
                "deleteFile",
                "DELETE",
                File,
                IridiumRoles.Deploy,
                "Removes a service's file." + PathNote,
                ApiHandler.NoContent(DeleteAsync)
            ),
        ];

    private static IProgramAdmin ProgramOf(ApiRequest request) =>
        request.Client.GetProgram(request.Segment("deployment"), request.Segment("key"));

    private static async Task ReadAsync(ApiRequest request) =>
        await SendAsync(request, await ProgramOf(request).ReadFileAsync(request.Segment("path"), request.Cancellation));

    /// <param name="content">Null if there is no such file.</param>
    public static async Task SendAsync(ApiRequest request, byte[]? content)
    {
        if (content is null)
            throw NoFile(request);
        request.RenewDeadline();
        HttpResponse response = request.Context.Response;
        // A program chooses the content, so a browser must never interpret it.
        response.ContentType = ApiHandler.BinaryType;
        response.Headers.XContentTypeOptions = "nosniff";
        response.ContentLength = content.Length;
        await response.Body.WriteAsync(content, request.Cancellation);
    }

    private static async Task WriteAsync(ApiRequest request)
    {
        ReadOnlyMemory<byte> content = await request.ReadBytesAsync(request.Options.MaxBodyBytes);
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

    public static ApiProblem NoFile(ApiRequest request) =>
        new(404, "file-not-found", $"The program has no file '{ApiRequest.Shorten(request.Segment("path"))}'.");
}
