using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Iridium.Actors.Engine.Store;

/// <summary>Encodes the values that are stored in binary columns.</summary>
internal static class ColumnCodec
{
    public const int TimeBytes = sizeof(long);

    // No UTF-8 contains this byte.
    private const byte Utf16Marker = 0xFF;

    /// <summary>Encodes any string without loss: as UTF-8, or as UTF-16 if it has an unpaired surrogate.</summary>
    public static byte[] Encode(string text)
    {
        byte[] utf8 = Encoding.UTF8.GetBytes(text);
        bool isLossless =
            !text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF') || Encoding.UTF8.GetString(utf8) == text;
        return isLossless ? utf8 : [Utf16Marker, .. MemoryMarshal.AsBytes(text.AsSpan())];
    }

    public static string DecodeText(byte[] bytes) =>
        bytes is [Utf16Marker, ..]
            ? new string(MemoryMarshal.Cast<byte, char>(bytes.AsSpan(1)))
            : Encoding.UTF8.GetString(bytes);

    /// <summary>Leaves out the end of a very long list, because hundreds of catalog rows are read at once.</summary>
    public static byte[]? EncodeTasks(ImmutableArray<ProgramTask>? tasks) =>
        tasks is not { } waiting ? null
        : JsonSerializer.SerializeToUtf8Bytes(waiting) is { Length: <= 64 << 10 } json ? json
        : EncodeTasks(waiting[..(waiting.Length / 2)]);

    public static ImmutableArray<ProgramTask>? DecodeTasks(byte[]? bytes) =>
        bytes is null ? null : JsonSerializer.Deserialize<ImmutableArray<ProgramTask>>(bytes);

    public static byte[]? Encode(ProgramFailure? failure) => Write(failure, static (writer, failure) =>
        {
            writer.Write(failure.Time.UtcTicks);
            foreach (string text in (string[])[failure.Function, failure.Type, failure.Message, failure.Traceback])
            {
                byte[] bytes = Encode(text);
                writer.Write7BitEncodedInt(bytes.Length);
                writer.Write(bytes);
            }
        });

    /// <param name="bytes">If they are only the first <see cref="TimeBytes"/>, its four texts are empty.</param>
    public static ProgramFailure? DecodeFailure(byte[]? bytes) =>
        Read(bytes is { Length: TimeBytes } ? [.. bytes, 0, 0, 0, 0] : bytes, static reader => new ProgramFailure(
            ReadTime(reader),
            ReadText(reader),
            ReadText(reader),
            ReadText(reader),
            ReadText(reader)
        ));

    public static byte[]? Encode(CrashRecord? crashes) => Write(crashes, static (writer, crashes) =>
        {
            writer.Write(crashes.Interruptions);
            writer.Write(crashes.InterruptedAt.UtcTicks);
            writer.Write(crashes.Strikes);
            writer.Write(crashes.IsOnProbation);
            writer.Write(crashes.SkipsCall);
            writer.Write(crashes.Group);
            writer.Write(crashes.IsAtRest);
            writer.Write(crashes.NeededLevel);
        });

    public static CrashRecord? DecodeCrashes(byte[]? bytes) => Read(bytes, static reader => new CrashRecord(
            reader.ReadInt32(),
            ReadTime(reader),
            reader.ReadInt32(),
            reader.ReadBoolean(),
            reader.ReadBoolean()
        )
        {
            Group = reader.ReadInt32(),
            IsAtRest = reader.ReadBoolean(),
            NeededLevel = reader.ReadInt32(),
        });

    private static DateTimeOffset ReadTime(BinaryReader reader) => new(reader.ReadInt64(), TimeSpan.Zero);

    private static string ReadText(BinaryReader reader) => DecodeText(reader.ReadBytes(reader.Read7BitEncodedInt()));

    private static byte[]? Write<T>(T? value, Action<BinaryWriter, T> write)
        where T : class
    {
        if (value is null)
            return null;
        var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        write(writer, value);
        return stream.ToArray();
    }

    private static T? Read<T>(byte[]? bytes, Func<BinaryReader, T> read)
        where T : class
    {
        if (bytes is null)
            return null;
        using var reader = new BinaryReader(new MemoryStream(bytes));
        try
        {
            return read(reader);
        }
        catch (Exception error) when (error is IOException or FormatException or ArgumentException)
        {
            throw new InvalidDataException($"A {typeof(T).Name} in the catalog is corrupt.", error);
        }
    }
}
