using System.Buffers;
using System.Text;
using System.Text.Unicode;
using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary><c>str.encode</c> and <c>bytes.decode</c>, with their error handlers.</summary>
internal static class Encodings
{
    /// <summary>Encodes the argument at an index. The next two are the encoding and the error handler.</summary>
    public static Value Encode(ref NativeCall call, int index, string function)
    {
        string text = call.String(index);
        (string encoding, string errors) = OptionsAfter(ref call, index, function);
        if (Find(ref call, encoding) is not { } codec)
            return call.Defer("encode_by_lookup", text, encoding, errors);
        if (!IsBuiltInHandler(errors))
            return call.Defer("convert_with_handler", text, encoding, errors);
        call.Work(text.Length / 8);
        if (codec is Utf8Codec or NarrowCodec && Ascii.IsValid(text) && codec.Mark.IsEmpty)
            return new BytesObject(call.Meter.CopyLatin1(text));
        if (codec is Utf8Codec && codec.Mark.IsEmpty)
        {
            // .NET counts a lone surrogate through a slow fallback.
            if (CodePoints.HasSurrogates(text))
                call.Work(text.Length);
            byte[] all = call.Meter.NewArray<byte>(Encoding.UTF8.GetByteCount(text));
            if (Utf8.FromUtf16(text, all, out _, out _, replaceInvalidSequences: false) == OperationStatus.Done)
                return new BytesObject(all);
        }
        call.Meter.WorkInBulk(text.Length);
        var bytes = new MeteredList<byte>(call.Meter);
        bytes.AddRange(codec.Mark);
        Span<byte> room = stackalloc byte[10];
        for (int offset = 0; offset < text.Length; )
        {
            int code = Characters.CodeAt(text, offset);
            int written = codec.Encode(code, room);
            if (written > 0)
            {
                bytes.AddRange(room[..written]);
                offset += code > 0xFFFF ? 2 : 1;
            }
            else
            {
                bool reportsRuns = errors is "strict" or "surrogateescape" or "surrogatepass" && codec is not WideCodec;
                int end = offset;
                do end += CodePoints.IsPair(text, end) ? 2 : 1;
                while (reportsRuns && end < text.Length && codec.Encode(Characters.CodeAt(text, end), room) == 0);
                if (!TryHandleError(ref call, bytes, codec, text, offset, end, errors))
                    return default;
                offset = end;
            }
        }
        return new BytesObject(bytes.ToArray());
    }

    /// <summary>Decodes the argument at an index. The next two are the encoding and the error handler.</summary>
    public static Value Decode(ref NativeCall call, int index, string function)
    {
        (string encoding, string errors) = OptionsAfter(ref call, index, function);
        return Decode(ref call, BytesLike.Read(call[index]), encoding, errors);
    }

    public static Value Decode(ref NativeCall call, scoped ReadOnlySpan<byte> bytes, string encoding, string errors)
    {
        if (Find(ref call, encoding) is not { } codec)
            return call.Defer("decode_by_lookup", new BytesObject(call.Meter.Copy(bytes)), encoding, errors);
        if (!IsBuiltInHandler(errors))
            return call.Defer("convert_with_handler", new BytesObject(call.Meter.Copy(bytes)), encoding, errors);
        call.Work(bytes.Length / 8);
        int start = 0;
        if (codec is WideCodec wide)
            codec = wide.InOrderOf(bytes, out start);
        else if (bytes.StartsWith(codec.Mark))
            bytes = bytes[codec.Mark.Length..];
        if (codec is Utf8Codec or NarrowCodec && Ascii.IsValid(bytes))
            return call.Meter.NewString(bytes.Length, bytes, static (text, bytes) => Ascii.ToUtf16(bytes, text, out _));
        if (codec is Utf8Codec && Utf8.IsValid(bytes))
            return call.Meter.NewString(Encoding.UTF8.GetCharCount(bytes), bytes, static (text, bytes) =>
                Utf8.ToUtf16(bytes, text, out _, out _)
            );
        call.Meter.WorkInBulk(bytes.Length);
        var buffer = new TextBuffer(call.Heap);
        for (int offset = start; offset < bytes.Length; )
        {
            int code = codec.Decode(bytes[offset..], out int length, out string? error);
            if (error is not null && errors == "surrogatepass" && codec.DecodeSurrogate(bytes[offset..]) is { } passed)
            {
                code = passed.Code;
                length = passed.Length;
                error = null;
            }
            if (error is not null)
            {
                if (!TryAppendError(ref buffer, bytes.Slice(offset, length), errors))
                {
                    buffer.Release();
                    var source = new BytesObject(call.Meter.Copy(bytes));
                    ClassObject type = Classes.Of(ErrorKind.UnicodeDecodeError);
                    return call.Raise(new ExceptionObject(type, codec.Name, source, offset, offset + length, error));
                }
            }
            else if (code == Codec.Verbatim)
                buffer.Append(call.Meter.ScratchLatin1(bytes.Slice(offset, length)));
            else if (code != Codec.Nothing)
                buffer.AppendCode(code);
            offset += length;
        }
        return buffer.Finish();
    }

    /// <returns>Null if <see cref="Codecs.PythonModule"/> has to look it up.</returns>
    private static Codec? Find(ref NativeCall call, string name)
    {
        call.Work(Math.Min(name.Length, Codecs.MaxNameLength) / 16);
        Codec? codec = Codecs.Find(name);
        if (codec is not null || call.Machine.Modules.Has(Codecs.PythonModule) && !Codecs.IsMissing(name))
            return codec;
        string note = Codecs.IsMissing(name) || Codecs.IsInPython(name) ? UnsupportedApis.Note : "";
        throw new ProgramError(ErrorKind.LookupError, $"unknown encoding: {name}{note}");
    }

    private static (string Encoding, string Errors) OptionsAfter(ref NativeCall call, int index, string function) =>
        (
            NamedString(ref call, index + 1, function, "encoding", "utf-8"),
            NamedString(ref call, index + 2, function, "errors", "strict")
        );

    private static string NamedString(ref NativeCall call, int index, string function, string name, string none) =>
        !call.Has(index)
            ? none
            : PlainData.Unwrap(call[index]).Ref as string
                ?? throw ProgramErrors.Type(
                    $"{function}() argument '{name}' must be str, not "
                        + $"{(function == "str" ? call[index].TypeName : call.TypeNameAt(index))}"
                );

    /// <returns>False if it has raised UnicodeEncodeError.</returns>
    private static bool TryHandleError(
        ref NativeCall call,
        MeteredList<byte> bytes,
        Codec codec,
        string text,
        int start,
        int end,
        string errors
    )
    {
        CodePoints points = call.Heap.CodePoints;
        if (errors == "strict")
        {
            (int from, int to) = (points.IndexOf(text, start), points.IndexOf(text, end));
            ClassObject type = Classes.Of(ErrorKind.UnicodeEncodeError);
            call.Raise(new ExceptionObject(type, codec.Name, text, from, to, codec.CannotEncode));
            return false;
        }
        for (int offset = start; offset < end; offset += CodePoints.IsPair(text, offset) ? 2 : 1)
        {
            int code = Characters.CodeAt(text, offset);
            call.Work(1);
            switch (errors)
            {
                case "ignore":
                    break;
                case "replace":
                    Write(bytes, codec, "?");
                    break;
                case "namereplace" when Modules.Unicode.CharacterNames.Of(code) is { } name:
                    call.Work(name.Length / 4);
                    Write(bytes, codec, "\\N{");
                    Write(bytes, codec, name);
                    Write(bytes, codec, "}");
                    break;
                case "backslashreplace" or "namereplace":
                    Write(bytes, codec, Literals.EscapeOf(code));
                    break;
                case "xmlcharrefreplace":
                    Write(bytes, codec, $"&#{code};");
                    break;
                case "surrogateescape" when code is >= 0xDC80 and <= 0xDCFF && codec is not WideCodec:
                    bytes.Add((byte)(code - 0xDC00));
                    break;
                case "surrogatepass" when codec.EncodeSurrogate(code) is { } passed:
                    bytes.AddRange(passed);
                    break;
                default:
                    return TryHandleError(ref call, bytes, codec, text, offset, end, "strict");
            }
        }
        return true;
    }

    private static void Write(MeteredList<byte> bytes, Codec codec, string text)
    {
        Span<byte> room = stackalloc byte[4];
        foreach (char unit in text)
            bytes.AddRange(room[..codec.Encode(unit, room)]);
    }

    /// <returns>False if the handler does not accept the bytes.</returns>
    private static bool TryAppendError(ref TextBuffer buffer, scoped ReadOnlySpan<byte> bytes, string errors)
    {
        switch (errors)
        {
            case "ignore":
                break;
            case "replace":
                buffer.Append('\uFFFD');
                break;
            case "backslashreplace":
                foreach (byte one in bytes)
                    buffer.Append($"\\x{one:x2}");
                break;
            case "surrogateescape" when !bytes.ContainsAnyInRange((byte)0, (byte)0x7F):
                foreach (byte one in bytes)
                    buffer.Append((char)(0xDC00 + one));
                break;
            case "xmlcharrefreplace" or "namereplace":
                throw ProgramErrors.Type("don't know how to handle UnicodeDecodeError in error callback");
            default:
                return false;
        }
        return true;
    }

    private static bool IsBuiltInHandler(string errors) =>
        errors
            is "strict"
                or "ignore"
                or "replace"
                or "backslashreplace"
                or "xmlcharrefreplace"
                or "namereplace"
                or "surrogateescape"
                or "surrogatepass";
}
