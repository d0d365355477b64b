using System.Buffers;
using System.Text.Json;

namespace Iridium.Actors.Features.Webhooks;

/// <summary>An item of <c>value</c> in a delivery of Microsoft Graph, which has the key in each of them.</summary>
/// <param name="Place">Where the body has the client state, between its quotes.</param>
/// <param name="IsUnique">
/// Whether no later change looks the same. All changes of a drive do, so an equal body does not prove a repetition.
/// </param>
internal readonly record struct GraphNotification(string ClientState, Range Place, bool IsUnique)
{
    /// <summary>Reads a stranger's body in one pass, without building a document.</summary>
    /// <returns>Nothing if the list is malformed, or an item has no client state.</returns>
    public static List<GraphNotification> ReadAll(ReadOnlySpan<byte> body)
    {
        List<GraphNotification> all = [];
        var reader = new Utf8JsonReader(body);
        try
        {
            reader.Read();
            while (reader.Read() && !reader.ValueTextEquals("value"u8))
                reader.Skip();
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartArray)
                return [];
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                if (reader.TokenType != JsonTokenType.StartObject || Read(ref reader) is not { } notification)
                    return [];
                all.Add(notification);
            }
            return all;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return [];
        }
    }

    /// <summary>Empties each client state, with which a reader of the event could forge deliveries.</summary>
    public static ReadOnlyMemory<byte> RemoveClientStates(ReadOnlyMemory<byte> body)
    {
        var shown = new ArrayBufferWriter<byte>();
        Index next = 0;
        foreach (GraphNotification notification in ReadAll(body.Span))
        {
            shown.Write(body.Span[next..notification.Place.Start]);
            next = notification.Place.End;
        }
        shown.Write(body.Span[next..]);
        return shown.WrittenMemory;
    }

    private static GraphNotification? Read(ref Utf8JsonReader reader)
    {
        int depth = reader.CurrentDepth;
        string? state = null;
        Range place = default;
        bool isUnique = false;
        string? name = null;
        while (reader.Read() && reader.CurrentDepth > depth)
        {
            if (reader.TokenType == JsonTokenType.PropertyName)
                name = reader.GetString();
            if (reader.TokenType != JsonTokenType.String)
                continue;
            switch (reader.CurrentDepth - depth, name)
            {
                case (1, "clientState"):
                    int start = (int)reader.TokenStartIndex + 1;
                    state = reader.GetString();
                    place = start..(start + reader.ValueSpan.Length);
                    break;
                case (1, "id") or (2, "@odata.etag"):
                case (1, "changeType") when reader.ValueTextEquals("created"u8):
                    isUnique = true;
                    break;
            }
        }
        return state is null ? null : new(state, place, isUnique);
    }
}
