using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Iridium.Node.Endpoints;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Iridium.Node.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Iridium.Node.Tests.Endpoints;

public sealed class RemoteShellTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly RemoteShellLimits _limits = new()
    {
        MaxConnections = 2,
        LineBytes = 100,
        FirstInputTimeout = Timeout,
    };
    private WebApplication _server = null!;
    private int _port;
    private IScreen? _last;

    public async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        Microsoft.AspNetCore.Server.Kestrel.Core.ListenOptions? endpoint = null;
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, 0, listen =>
                    (endpoint = listen).Run(new RemoteShell(_limits, Open).Serve)
                )
            );
        _server = builder.Build();
        await _server.StartAsync();
        _port = endpoint!.IPEndPoint!.Port;
    }

    public Task DisposeAsync() => _server.DisposeAsync().AsTask().WaitAsync(Timeout);

    /// <summary>A session that replies with <c>got …</c>, and says farewell. <c>follow</c> never ends.</summary>
    private Action<ScreenEvent> Open(IScreen screen)
    {
        _last = screen;
        screen.Write([ScreenLine.Of("Welcome")]);
        screen.Prompt(">>> ");
        return effect =>
        {
            switch (effect)
            {
                case ScreenEvent.LineTyped { Line: "follow" }:
                    screen.Write([ScreenLine.Of("following")]);
                    break;
                case ScreenEvent.LineTyped submit:
                    screen.Write([ScreenLine.Of("got " + submit.Line)]);
                    screen.Prompt(">>> ");
                    break;
                case ScreenEvent.Interrupted:
                    screen.Write([ScreenLine.Of("interrupted")]);
                    break;
                default:
                    screen.Write([ScreenLine.Of("Farewell")]);
                    screen.Close(0);
                    break;
            }
        };
    }

    private sealed record Connection(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Client : IDisposable
    {
        private readonly TcpClient _tcp = new();
        private readonly StringBuilder _received = new();
        private NetworkStream _stream = null!;

        public static async Task<Client> Connect(int port)
        {
            var client = new Client();
            await client._tcp.ConnectAsync(IPAddress.Loopback, port);
            client._stream = client._tcp.GetStream();
            return client;
        }

        public Task Send(string text) => Send(Encoding.UTF8.GetBytes(text));

        public async Task Send(byte[] bytes) => await _stream.WriteAsync(bytes);

        public void EndSending() => _tcp.Client.Shutdown(SocketShutdown.Send);

        /// <summary>Reads until the text has arrived, and returns everything up to it.</summary>
        public async Task<string> Until(string text)
        {
            byte[] buffer = new byte[1024];
            while (true)
            {
                int at = _received.ToString().IndexOf(text, StringComparison.Ordinal);
                if (at >= 0)
                {
                    string seen = _received.ToString(0, at + text.Length);
                    _received.Remove(0, at + text.Length);
                    return seen;
                }
                int count = await _stream.ReadAsync(buffer).AsTask().WaitAsync(Timeout);
                if (count == 0)
                    throw new EndOfStreamException($"closed after: {_received}");
                _received.Append(Encoding.UTF8.GetString(buffer, 0, count));
            }
        }

        public async Task<string> UntilClosed()
        {
            byte[] buffer = new byte[1024];
            try
            {
                while (await _stream.ReadAsync(buffer).AsTask().WaitAsync(Timeout) is > 0 and int count)
                    _received.Append(Encoding.UTF8.GetString(buffer, 0, count));
            }
            catch (IOException)
            {
                // Closing with unread bytes causes a reset.
            }
            return _received.ToString();
        }

        public void Dispose() => _tcp.Dispose();
    }

    [Fact]
    public async Task A_session_over_tcp_reads_lines_and_replies()
    {
        using Client client = await Client.Connect(_port);
        Assert.Equal("Welcome\r\n>>> ", await client.Until(">>> "));
        await client.Send("!ps\r\n");
        Assert.Equal("got !ps\r\n>>> ", await client.Until(">>> "));
    }

    [Fact]
    public async Task Lines_sent_at_once_are_executed_in_order_and_the_end_last()
    {
        using Client client = await Client.Connect(_port);
        await client.Send("a\nb\nc\n");
        client.EndSending();
        Assert.Equal(
            "Welcome\r\n>>> got a\r\n>>> got b\r\n>>> got c\r\n>>> \r\nFarewell\r\n>>> ",
            await client.UntilClosed()
        );
    }

    [Fact]
    public async Task An_interrupt_passes_the_lines_that_were_typed_during_a_command_and_discards_them()
    {
        using Client client = await Client.Connect(_port);
        await client.Send("follow\nahead\n\u0003");
        await client.Until("following\r\ninterrupted\r\n");
        _last!.Prompt(">>> ");
        await client.Send("next\n");
        Assert.Equal(">>> got next\r\n", await client.Until("\r\n"));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(500)]
    public async Task Lines_that_were_typed_during_a_command_all_run_after_it(int count)
    {
        int[] lines = [.. Enumerable.Range(0, count)];
        using Client client = await Client.Connect(_port);
        await client.Send($"follow\n{string.Join('\n', lines)}\n");
        await client.Until("following\r\n");
        _last!.Prompt(">>> ");
        foreach (int line in lines)
            Assert.Equal($">>> got {line}\r\n", await client.Until("\r\n"));
    }

    [Fact]
    public async Task A_client_that_leaves_a_line_behind_an_endless_command_is_idle()
    {
        var input = new Pipe();
        var output = new MemoryStream();
        await input.Writer.WriteAsync("follow\nahead\n"u8.ToArray());
        await input.Writer.CompleteAsync();
        var screen = new ConnectionScreen(
            new Connection(input.Reader, PipeWriter.Create(output)),
            _limits with
            {
                IdleTimeout = TimeSpan.FromMilliseconds(100),
            }
        );

        await screen.Run(Open(screen)).WaitAsync(Timeout);

        Assert.Contains("following\r\nThere was no input", Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public async Task An_event_takes_a_fresh_line_and_prompts_again()
    {
        using Client client = await Client.Connect(_port);
        await client.Until(">>> ");
        _last!.Write([ScreenLine.Of("node2 joined")]);
        Assert.Equal("\r\nnode2 joined\r\n>>> ", await client.Until(">>> "));
    }

    [Fact]
    public async Task Telnets_negotiation_and_interrupt_are_understood()
    {
        using Client client = await Client.Connect(_port);
        await client.Until(">>> ");
        await client.Send([
            255,
            251,
            31,
            255,
            250,
            31,
            0,
            80,
            0,
            24,
            255,
            240,
            (byte)'x',
            255,
            244,
            (byte)'y',
            (byte)'\n',
        ]);
        Assert.Contains("interrupted", await client.Until(">>> "));
        Assert.Equal("got xy\r\n>>> ", await client.Until(">>> "));
    }

    [Fact]
    public async Task A_line_too_long_costs_the_client_its_connection_and_nobody_elses()
    {
        using Client good = await Client.Connect(_port);
        using Client bad = await Client.Connect(_port);
        await bad.Send(new string('x', 1000));
        Assert.Contains("A line has at most 100 bytes. Farewell!", await bad.UntilClosed());
        await good.Until(">>> ");
        await good.Send("still here\n");
        Assert.Contains("got still here", await good.Until("here\r\n"));
    }

    [Fact]
    public async Task A_client_that_types_replaces_only_a_silent_connection()
    {
        using Client first = await Client.Connect(_port);
        await first.Send("a\n");
        await first.Until("got a");
        using Client silent = await Client.Connect(_port);
        await silent.Until(">>> ");

        using Client third = await Client.Connect(_port);
        await third.Until("Press Enter");
        await third.Send("b\n");
        await third.Until("got b");
        Assert.Contains("needed by another client", await silent.UntilClosed());

        using Client fourth = await Client.Connect(_port);
        await fourth.Send("c\n");
        Assert.EndsWith("This node already serves 2 remote shells. Try again later.\r\n", await fourth.UntilClosed());
    }

    [Fact]
    public async Task A_browsers_request_is_not_treated_as_shell_input()
    {
        using Client client = await Client.Connect(_port);
        await client.Until(">>> ");
        await client.Send("POST / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n!kill 1\r\n");
        string reply = await client.UntilClosed();
        Assert.Contains("This is not a web server.", reply);
        Assert.DoesNotContain("got", reply);
    }
}
