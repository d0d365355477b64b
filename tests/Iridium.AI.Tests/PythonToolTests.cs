using Iridium.Palladium;
using Microsoft.Extensions.AI;

namespace Iridium.AI.Tests;

/// <summary>A model that writes scripts instead of calling tools one by one.</summary>
public sealed class PythonToolTests
{
    private readonly List<string> _calls = [];
    private readonly AIFunction[] _shop;

    public PythonToolTests() =>
        _shop = [
            AIFunctionFactory.Create(
                async (string words, int most = 3) =>
                {
                    await Task.Yield();
                    _calls.Add($"search {words} {most}");
                    return Enumerable
                        .Range(1, most)
                        .Select(number => new { id = $"{words}-{number}", price = 10 * number });
                },
                "search-articles",
                "Finds articles."
            ),
            AIFunctionFactory.Create(
                (string id, string[] options) =>
                {
                    _calls.Add($"reserve {id} {string.Join('+', options)}");
                    return id.EndsWith('3') ? throw new InvalidOperationException("sold out") : $"reserved {id}";
                },
                "reserve"
            ),
        ];

    [Fact]
    public async Task A_model_gets_the_output_of_its_script()
    {
        var model = new ScriptedModel(
            "for article in search_articles('lamp', most=2):\n    if article.price > 10:\n"
                + "        print(reserve(article.id, ['red']))",
            "The second lamp is yours."
        );
        IChatClient client = model.AsBuilder().UseFunctionInvocation().Build();
        ChatResponse response = await client.GetResponseAsync(
            "A lamp, please.",
            new ChatOptions { Tools = [new PythonTool(_shop)] }
        );
        Assert.Equal("The second lamp is yours.", response.Text);
        Assert.Equal("reserved lamp-2\n", model.Results.Single());
        Assert.Equal(["search lamp 2", "reserve lamp-2 red"], _calls);
    }

    [Theory, InlineData(0), InlineData(1), InlineData(3)]
    public void A_tool_that_requires_approval_is_rejected(int wrappers)
    {
        AIFunction tool = new ApprovalRequiredAIFunction(_shop[1]);
        for (int count = 0; count < wrappers; count++)
            tool = new Wrapper(tool);

        ArgumentException ofTool = Assert.Throws<ArgumentException>(() => new PythonTool([_shop[0], tool]));
        ArgumentException ofHost = Assert.Throws<ArgumentException>(() => new HostFunctions().Add(tool));

        Assert.Contains("'reserve' requires approval", ofTool.Message);
        Assert.Contains("ChatOptions.Tools", ofHost.Message);
    }

    [Fact]
    public async Task A_script_that_requires_approval_as_a_whole_does_not_run_without_it()
    {
        IChatClient client = new ScriptedModel("reserve('a', [])", "Done.").AsBuilder().UseFunctionInvocation().Build();
        var tool = new ApprovalRequiredAIFunction(new PythonTool([new Wrapper(_shop[1])]));

        ChatResponse response = await client.GetResponseAsync("Reserve it.", new ChatOptions { Tools = [tool] });

        Assert.Single(response.Messages.SelectMany(message => message.Contents).OfType<ToolApprovalRequestContent>());
        Assert.Empty(_calls);
    }

    [Theory]
    [InlineData("reserve('a')", "reserve() missing 1 required positional argument: 'options'")]
    [InlineData("import requests\nprint(search_articles('x'))\nrequests.get('http://x')", "No module named 'requests'")]
    [InlineData("if x\n    pass", "expected ':'")]
    public async Task An_invalid_script_calls_nothing_and_reports_its_errors(string script, string error)
    {
        string told = await Run(script);
        Assert.Contains("The script was not run", told);
        Assert.Contains(error, told);
        Assert.Empty(_calls);
    }

    [Theory]
    [InlineData("print('a')\nreserve('lamp-3', [])", "HostFailure: ")]
    [InlineData("while True: pass", "exceeded the Fuel limit")]
    [InlineData("x = 5", "without output")]
    [InlineData("print('x' * 100000)", "characters left out")]
    public async Task Failures_are_reported_in_a_form_that_a_model_can_act_on(string script, string expected) =>
        Assert.Contains(expected, await Run(script));

    [Theory]
    [InlineData("print(sum(await asyncio.gather(meet(1), meet(2))))")]
    [InlineData("print(sum(await asyncio.gather(*(meet(n) for n in (1, 2)))))")]
    [InlineData("print(sum(await asyncio.gather(*[meet(number=n) for n in (1, 2)])))")]
    [InlineData("first = asyncio.create_task(meet(1)); print(await meet(2) + await first)")]
    public async Task Awaited_tools_run_concurrently(string statement)
    {
        var both = new TaskCompletionSource();
        int arrived = 0;
        AIFunction meet = AIFunctionFactory.Create(
            async (int number) =>
            {
                if (Interlocked.Increment(ref arrived) == 2)
                    both.SetResult();
                await both.Task;
                return number;
            },
            "meet"
        );

        object? told = await new PythonTool([meet]).InvokeAsync(
            new AIFunctionArguments
            {
                ["script"] = $"import asyncio\nasync def main():\n    {statement}\nasyncio.run(main())",
            }
        );

        Assert.Equal("3\n", $"{told}");
    }

    [Fact]
    public void The_description_lists_the_functions_as_Python_writes_them()
    {
        string description = new PythonTool(_shop).Description;
        Assert.Contains("def search_articles(words: str, most: int = ...) -> Any:", description);
        Assert.Contains("Finds articles.", description);
        Assert.Contains("def reserve(id: str, options: list[str]) -> Any", description);
    }

    private async Task<string> Run(string script) =>
        $"{await new PythonTool(_shop, new Limits { Fuel = 1_000_000 })
        .InvokeAsync(new AIFunctionArguments { ["script"] = script })}";

    /// <summary>Sends one script, and then its final message.</summary>
    private sealed class ScriptedModel(string script, string reply) : IChatClient
    {
        public List<string> Results { get; } = [];

        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            FunctionResultContent? result = messages
                .SelectMany(message => message.Contents)
                .OfType<FunctionResultContent>()
                .LastOrDefault();
            if (result is null)
            {
                var call = new FunctionCallContent(
                    "1",
                    "python",
                    new Dictionary<string, object?> { ["script"] = script }
                );
                return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [call])));
            }
            Results.Add($"{result.Result}");
            return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, reply)));
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }

    private sealed class Wrapper(AIFunction inner) : DelegatingAIFunction(inner);
}
