using System.Collections;
using System.Text;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// A program of the other tests, in which each operand is a <em>site</em>: a call of <c>vary</c>, which can replace its
/// value.
/// </summary>
internal sealed class MutableProgram
{
    private readonly List<string> _sites = [];

    /// <param name="name">For reports.</param>
    /// <param name="source">The program.</param>
    /// <param name="entries">How many different things it does, of which <c>vary_entry()</c> selects one.</param>
    public MutableProgram(string name, string source, int entries = 1)
    {
        (Name, Entries) = (name, entries);
        PythonScript script = PythonScript.Compile(SweepMachine.Read("variations.py") + WithSites(source));
        Image = Verifier
            .Verify(
                script.Image ?? throw new InvalidScriptException(script.Errors),
                Vm.Isa.Limits.Default,
                StandardLibrary.Instance
            )
            .Image!;
    }

    public string Name { get; }

    public int Entries { get; }

    public VerifiedImage Image { get; }

    /// <summary>The files of the tables of expressions and of the golden programs.</summary>
    public static IEnumerable<string> Files =>
        from pattern in (string[])["Library/Expressions/*.txt", "Library/Python/*.py", "Code/Programs/*.py"]
        from file in Directory
            .GetFiles(
                Path.Combine(AppContext.BaseDirectory, Path.GetDirectoryName(pattern)!),
                Path.GetFileName(pattern)
            )
            .Order(StringComparer.Ordinal)
        select file;

    public static MutableProgram Load(string file)
    {
        string[] lines = File.ReadAllLines(file);
        if (file.EndsWith(".py", StringComparison.Ordinal))
            return new MutableProgram(
                Path.GetFileName(file),
                string.Join('\n', lines.Where(line => !line.StartsWith("from __future__", StringComparison.Ordinal)))
            );
        string[] expressions = [.. lines.Where(line => line is [not (' ' or '#'), ..]).SelectMany(ItemsOf)];
        string imports = lines[0].StartsWith("# import ", StringComparison.Ordinal) ? lines[0][2..] : "";
        string table = string.Concat(
            expressions.Select(
                (expression, index) => $"if vary_entry == {index}: vary_evaluate(lambda: ({expression}))\n"
            )
        );
        return new MutableProgram(Path.GetFileName(file), $"{imports}\n{table}", expressions.Length);
    }

    /// <summary>The source of a site's operand, and of the line around it.</summary>
    public string Describe(int site) => _sites[site];

    private static IEnumerable<string> ItemsOf(string line) =>
        Parse(line)?.Body is [Statement.Evaluation { Value: Expression.Tuple tuple }]
        && tuple.Items.Select(item => TextOf(line, item)).ToArray() is var items
        && items.All(IsOperand)
            ? items
            : [line];

    private string WithSites(string source)
    {
        Module module = Parse(source)!;
        object[] nodes = [.. Descendants(module)];
        // The compiler follows modules and classes by their names, to find the parts of the library that a program
        // needs.
        HashSet<string> imported =
        [
            "vary_entry",
            .. nodes.OfType<ImportedModule>().Select(import => import.Alias ?? import.Module.Split('.')[0]),
            .. nodes.OfType<ImportedName>().Select(import => import.Alias ?? import.Name),
        ];
        List<(int Position, int Rank, string Text)> insertions = [];
        foreach (
            Expression operand in nodes
                .SelectMany(OperandsOf)
                .OfType<Expression>()
                .Distinct<Expression>(ReferenceEqualityComparer.Instance)
        )
        {
            if (
                RootOf(operand) is Expression.Name { Id: var id } && imported.Contains(id)
                || !IsOperand(TextOf(source, operand))
            )
                continue;
            (int start, int end) = operand.Span;
            insertions.AddRange((start, int.MaxValue - end, $"vary({_sites.Count}, ("), (end, 0, "))"));
            int lineStart = source.LastIndexOf('\n', start) + 1,
                lineEnd = (source + "\n").IndexOf('\n', end);
            _sites.Add(
                $"{source[Math.Max(lineStart, start - 50)..start]}«{source[start..Math.Min(end, start + 60)]}»{source[end..Math.Min(lineEnd, end + 60)]}"
            );
        }
        var text = new StringBuilder();
        int copied = 0;
        foreach ((int position, _, string inserted) in insertions.OrderBy(one => one.Position).ThenBy(one => one.Rank))
        {
            text.Append(source, copied, position - copied).Append(inserted);
            copied = position;
        }
        return text.Append(source, copied, source.Length - copied).Append('\n').ToString();
    }

    private static Expression?[] OperandsOf(object node) =>
        node switch
        {
            Expression.Call
            {
                Function: Expression.Name { Id: "vary_evaluate" or "exec" or "__import__" or "import_module" }
            } => [],
            Expression.Comparison { First: Expression.Name { Id: "vary_entry" } } => [],
            Expression.Call call => [.. call.Arguments.Select(argument => argument.Value)],
            Expression.Attribute attribute => [attribute.Value],
            Expression.Subscript subscript => [subscript.Value, subscript.Index],
            Expression.Slice slice => [slice.Lower, slice.Upper, slice.Step],
            Expression.Binary binary => [binary.Left, binary.Right],
            Expression.Comparison comparison => [comparison.First, .. comparison.Steps.Select(step => step.Right)],
            FormatPart.Field field => [field.Value],
            Statement.Assignment assignment => [assignment.Value],
            Statement.Augmentation augmentation => [augmentation.Value],
            Statement.Return exit => [exit.Value],
            Statement.Raise raise => [raise.Exception],
            Statement.Match match => [match.Subject],
            _ => [],
        };

    private static Expression RootOf(Expression expression) =>
        expression is Expression.Attribute attribute ? RootOf(attribute.Value) : expression;

    /// <summary>Patterns and annotations are not evaluated as operands are.</summary>
    private static IEnumerable<object> Descendants(object? node) =>
        node switch
        {
            null or string or Pattern or Span => [],
            IEnumerable items => items.Cast<object?>().SelectMany(Descendants),
            _ when node.GetType().Namespace != typeof(Module).Namespace || node is Enum => [],
            _ => node.GetType()
                .GetProperties()
                .Where(property => property.Name is not ("Annotation" or "Returns" or "Type"))
                .SelectMany(property => Descendants(property.GetValue(node)))
                .Prepend(node),
        };

    private static string TextOf(string source, Expression expression) =>
        source[expression.Span.Start..expression.Span.End];

    /// <summary>A slice is not one, and neither is a span that begins or ends inside parentheses.</summary>
    private static bool IsOperand(string text) =>
        Parse($"[({text}\n)]") is not null && Parse($"[{text}\n]") is not null;

    private static Module? Parse(string source)
    {
        var errors = new ErrorList(new SourceText(source, "program.py"));
        Module module = Parser.Parse(errors);
        return errors.Count == 0 ? module : null;
    }
}
