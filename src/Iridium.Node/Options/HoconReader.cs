using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Iridium.Node.Options;

/// <summary>
/// A strict HOCON parser that records source positions. Akka.NET's parser silently misreads input with a missing brace
/// or quote, and hangs on some input, so it receives only what this parser has accepted.
/// </summary>
internal sealed partial class HoconReader
{
    /// <summary>The nesting limit for braces, brackets and dotted keys.</summary>
    private const int MaxDepth = 50;

    /// <summary>The characters that HOCON reserves, which a string can contain only in quotes.</summary>
    private const string Reserved = "$\"{}[]:=,+#`^?!@*&\\";

    private readonly string _text;
    private readonly string _file;
    private readonly Func<string, FilePosition, HoconValue.Object> _include;
    private readonly int[] _lines;
    private readonly Stack<int> _open = [];
    private int _at;

    private HoconReader(string text, string file, Func<string, FilePosition, HoconValue.Object> include)
    {
        _text = text;
        _file = file;
        _include = include;
        _lines = [0, .. text.Index().Where(next => next.Item == '\n').Select(next => next.Index + 1)];
    }

    /// <param name="text">The text, without a byte order mark.</param>
    /// <param name="file">The file name that errors show.</param>
    /// <param name="include">Reads the file that <c>include "name"</c> refers to.</param>
    /// <exception cref="UserErrorException">The text is not valid HOCON. The error has the position.</exception>
    public static HoconValue.Object Read(
        string text,
        string file,
        Func<string, FilePosition, HoconValue.Object> include
    )
    {
        var reader = new HoconReader(text, file, include);
        reader.SkipBlank();
        HoconValue.Object root = reader.Current == '{' ? reader.Object() : reader.Fields();
        reader.SkipBlank();
        return reader.AtEnd
            ? root
            : throw reader.Error($"`{reader.Current}` follows the end of the configuration", reader._at);
    }

    private bool AtEnd => _at >= _text.Length;

    private char Current => AtEnd ? '\0' : _text[_at];

    private bool AtComment => Current == '#' || _text.AsSpan(_at).StartsWith("//");

    /// <summary>Whether the current value ends here.</summary>
    private bool AtEndOfValue => AtEnd || AtComment || Current is '\n' or ',' or '}' or ']';

    private HoconValue.Object Object()
    {
        Open();
        HoconValue.Object fields = Fields();
        Close('}');
        return fields;
    }

    private HoconValue.Object Fields()
    {
        HoconValue.Object fields = HoconValue.Object.Empty(PositionOf(_at));
        while (true)
        {
            SkipSeparators();
            if (AtEnd || (Current == '}' && _open.Count > 0))
                return fields;
            if (IncludeLine().Match(_text, _at) is { Success: true } include)
            {
                fields = (HoconValue.Object)_include(include.Groups["file"].Value, PositionOf(_at)).After(fields);
                _at += include.Length;
                continue;
            }
            int start = _at;
            string[] path = Path();
            fields = fields.With(path, Assigned(path, start));
        }
    }

    [GeneratedRegex("""\Ginclude[ \t]+(required\()?(file\()?"(?<file>[^"\r\n]+)"\)*[ \t\r]*(?=\n|\z|[}#,])""")]
    private static partial Regex IncludeLine();

    private string[] Path()
    {
        List<string> path = [];
        do
        {
            SkipSpaces();
            string part = Current == '"' ? Quoted() : Unquoted(Reserved + ".\n").TrimEnd();
            if (part.Length == 0)
                throw Error($"`{Current}` {(Current is '}' or ']' ? "closes nothing" : "cannot start a key")}", _at);
            path.Add(part);
            SkipSpaces();
        } while (Take('.'));
        return _open.Count + path.Count <= MaxDepth ? [.. path] : throw TooDeep();
    }

    private HoconValue Assigned(string[] path, int start)
    {
        SkipBlank();
        if (Current == '{')
            return Value() with { Position = PositionOf(start) };
        bool appends = Take('+');
        if (!Take('=') && (appends || !Take(':')))
            throw NoValue(path, start);
        SkipSpaces();
        if (AtEndOfValue)
        {
            // A value may start on the next line only if it cannot be mistaken for a key.
            SkipBlank();
            if (Current is not ('{' or '[' or '"'))
                throw NoValue(path, start);
        }
        HoconValue value = Value() with { Position = PositionOf(start) };
        return appends ? new HoconValue.Appended(value, value.Position) : value;
    }

    private HoconValue Value()
    {
        FilePosition position = PositionOf(_at);
        ImmutableArray<HoconValue>.Builder parts = ImmutableArray.CreateBuilder<HoconValue>();
        while (true)
        {
            int end = _at;
            SkipSpaces();
            if (AtEndOfValue)
                return parts.Count == 1 ? parts[0] : new HoconValue.Joined(parts.ToImmutable(), position);
            if (_at > end)
                parts.Add(new HoconValue.Text(_text[end.._at], position));
            parts.Add(
                Current switch
                {
                    '{' => Object(),
                    '[' => List(),
                    '"' => new HoconValue.Text(Quoted(), position),
                    '$' => Reference(),
                    _ => new HoconValue.Text(Plain(), position),
                }
            );
        }
    }

    private HoconValue.List List()
    {
        FilePosition position = PositionOf(_at);
        ImmutableArray<HoconValue>.Builder items = ImmutableArray.CreateBuilder<HoconValue>();
        Open();
        for (SkipSeparators(); !AtEnd && Current is not (']' or '}'); SkipSeparators())
            items.Add(Value());
        Close(']');
        return new HoconValue.List(items.ToImmutable(), position);
    }

    private HoconValue.Reference Reference()
    {
        int start = _at;
        int end = _text.AsSpan(_at).IndexOfAny('}', '\n');
        if (!_text.AsSpan(_at).StartsWith("${") || end < 0 || _text[_at + end] != '}')
            throw Error("`$` starts a substitution such as ${NAME}", start, "complete it, or put the value in quotes");
        _at += end + 1;
        string path = _text[(start + 2)..(_at - 1)].Trim();
        return new HoconValue.Reference(path.TrimStart('?'), path.StartsWith('?'), null, PositionOf(start));
    }

    private string Plain()
    {
        string text = Unquoted(Reserved.Replace("+", "", StringComparison.Ordinal) + " \t\r\n");
        if (text.Length > 0)
            return text;
        // A key inside a list means that the list was not closed on an earlier line.
        if (Current is '=' or ':' && _open.TryPeek(out int open) && _text[open] == '[')
            throw NeverClosed(open);
        throw Error(
            $"`{Current}` is not allowed in an unquoted value",
            _at,
            "put the value in quotes, or start a new line for a new key"
        );
    }

    private string Unquoted(string end)
    {
        int start = _at;
        while (!AtEnd && !AtComment && !end.Contains(Current, StringComparison.Ordinal))
            _at++;
        return _text[start.._at];
    }

    private string Quoted()
    {
        const string triple = "\"\"\"";
        int start = _at;
        if (_text.AsSpan(_at).StartsWith(triple))
        {
            int end = _text.IndexOf(triple, _at + 3, StringComparison.Ordinal);
            if (end < 0)
                throw Error("the triple-quoted string is not closed", start);
            _at = end + 3;
            return _text[(start + 3)..end];
        }
        var value = new StringBuilder();
        for (_at++; Current != '"'; _at++)
        {
            if (AtEnd || Current == '\n')
                throw Error("the quoted string is not closed on its line", start);
            value.Append(Current == '\\' ? Escape() : Current);
        }
        _at++;
        return value.ToString();
    }

    private char Escape()
    {
        int start = _at++;
        const string letters = "\"\\/bfnrt";
        int letter = letters.IndexOf(Current, StringComparison.Ordinal);
        if (letter >= 0 && !AtEnd)
            return "\"\\/\b\f\n\r\t"[letter];
        ReadOnlySpan<char> digits = Current == 'u' && _at + 4 < _text.Length ? _text.AsSpan(_at + 1, 4) : [];
        if (ushort.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort code))
        {
            _at += 4;
            return (char)code;
        }
        throw Error("`\\` starts an unknown escape sequence", start, "write \\\\ for the character itself");
    }

    private void Open()
    {
        if (_open.Count >= MaxDepth)
            throw TooDeep();
        _open.Push(_at++);
    }

    private void Close(char bracket)
    {
        if (!Take(bracket))
            throw NeverClosed(_open.Peek());
        _open.Pop();
    }

    private bool Take(char expected)
    {
        if (Current != expected || AtEnd)
            return false;
        _at++;
        return true;
    }

    private void SkipSpaces()
    {
        while (Current is ' ' or '\t' or '\r')
            _at++;
    }

    private void SkipBlank()
    {
        while (!AtEnd && (char.IsWhiteSpace(Current) || AtComment))
        {
            int end = AtComment ? _text.IndexOf('\n', _at) : _at + 1;
            _at = end < 0 ? _text.Length : end;
        }
    }

    private void SkipSeparators()
    {
        do SkipBlank();
        while (Take(','));
    }

    private FilePosition PositionOf(int position)
    {
        int line = Array.BinarySearch(_lines, position);
        if (line < 0)
            line = ~line - 1;
        return new FilePosition(_file, line + 1, position - _lines[line] + 1);
    }

    private UserErrorException NoValue(string[] path, int start) =>
        Error($"`{string.Join('.', path)}` has no value", start, "write it as key = value");

    private UserErrorException NeverClosed(int open) =>
        Error($"this `{_text[open]}` is never closed", open, $"write the missing `{(_text[open] == '{' ? '}' : ']')}`");

    private UserErrorException TooDeep() => Error($"more than {MaxDepth} levels of nesting", _at);

    private UserErrorException Error(
        string what,
        int position,
        string next = "correct the file; hocon/seed.conf is an example"
    ) => new(new UserError(what, $"{PositionOf(position)}", next));
}
