using System.ComponentModel.DataAnnotations;

namespace Iridium.Actors;

/// <summary>The settings of notebooks. A notebook keeps the first three as they were when it was created.</summary>
public sealed class NotebookOptions
{
    /// <summary>
    /// How long after its latest cell a notebook expires. Its name is then free, and its data is deleted after
    /// <see cref="StoreOptions.EndedRetention"/>.
    /// </summary>
    [PositiveDuration]
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromDays(30);

    /// <summary>
    /// The characters of a cell's output, and of its value, in a result. The middle of more is left out.
    /// </summary>
    [Range(100, 500_000)]
    public int MaxOutputCharacters { get; set; } = 20_000;

    /// <summary>
    /// The pure-Python packages that cells can import: a wheel, a folder of wheels, or a folder that
    /// <c>pip install --target</c> made. By default there are none.
    /// </summary>
    public string Packages { get; set; } = "";

    /// <summary>How long a call of a tool waits for approval before it raises <c>HostTimeout</c>.</summary>
    [PositiveDuration]
    public TimeSpan ApprovalTimeout { get; set; } = TimeSpan.FromDays(7);

    /// <summary>The characters of stubs that a model is shown. Above it, the model gets an index to search.</summary>
    [Range(1000, int.MaxValue)]
    public int MaxStubCharacters { get; set; } = 16_000;
}
