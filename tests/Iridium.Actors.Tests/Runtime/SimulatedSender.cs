using Iridium.Actors.Protocol;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>
/// A client's or an activation's outbox in the <see cref="CrashingWorld"/>. It checks that a call never has two
/// results.
/// </summary>
/// <param name="completed">Null for a client, which reads the result of a sent call from the store.</param>
internal sealed class SimulatedSender(CrashingWorld world, long id, Action<long, IResponse>? completed = null)
{
    private readonly List<Exchange> _exchanges = [];
    private readonly List<Exchange> _byCorrelation = [];

    /// <summary>One request, until its final response.</summary>
    public sealed class Exchange(string program, long number, IRequest body)
    {
        public string Program => program;

        public long Number => number;

        public IRequest Body { get; set; } = body;

        public long? Acknowledged { get; init; }

        public long Correlation { get; set; }

        public int Attempt { get; set; }

        public bool IsAccepted { get; set; }

        public IResponse? Response { get; set; }

        /// <summary>The first result that any transmission had.</summary>
        public string? Result { get; set; }

        public bool IsInChannel => Response is null && Body is Invoke or WriteLine;

        public override string ToString() =>
            Response is null ? $"{Body} to {program} has no response" : TextOf(Response);
    }

    public IEnumerable<Exchange> Pending => _exchanges.Where(exchange => exchange.Response is null);

    public static Invoke Invocation(string function, params object?[] arguments) =>
        new(function, ProgramCalls.Arguments(ValueReader.For(Naming.Default), arguments), CallMode.Call);

    public Exchange Call(string program, string function, params object?[] arguments) =>
        Submit(program, Invocation(function, arguments));

    public Exchange Submit(string program, IRequest body) => Submit(new Exchange(program, _exchanges.Count + 1, body));

    public Exchange Submit(Exchange exchange)
    {
        _exchanges.Add(exchange);
        Restart(exchange, exchange.Body);
        return exchange;
    }

    public void Retransmit()
    {
        foreach (Exchange exchange in Pending)
            Transmit(exchange);
    }

    public void TimeOutAnyCall()
    {
        if (Pending.ToArray() is { Length: > 0 } waiting)
            Detach(waiting[world.Random.Next(waiting.Length)].Number);
    }

    /// <summary>Stops waiting for a call, whose result is then retained.</summary>
    public void Detach(long number)
    {
        if (
            Pending.FirstOrDefault(one => one.Number == number) is
            { Body: Invoke { Mode: CallMode.Call, IdempotencyKey: null } call } exchange
        )
            Restart(
                exchange,
                call with
                {
                    Mode = CallMode.Send,
                    Arguments = exchange.IsAccepted ? [] : call.Arguments,
                }
            );
    }

    /// <summary>Drops everything, because the activation that sent it is gone.</summary>
    public void Discard() => _exchanges.ForEach(exchange => exchange.Response ??= new Done());

    public void Receive(Request request, IResponse response)
    {
        Exchange exchange = _byCorrelation[(int)request.Correlation];
        if (response is Returned or Failed { Kind: FailureKind.Raised or FailureKind.Limit or FailureKind.Faulted })
            Assert.Equal(exchange.Result ??= TextOf(response), TextOf(response));
        if (exchange.Response is not null || exchange.Correlation != request.Correlation || response is Busy or Resend)
            return;
        if (response is Accepted && exchange.Body is Invoke { Mode: CallMode.Call } or GetResult)
        {
            world.HasChanged |= !exchange.IsAccepted;
            exchange.IsAccepted = true;
            return;
        }
        world.HasChanged = true;
        if (response is Accepted && completed is null && exchange.Body is Invoke { Mode: CallMode.Send })
        {
            Restart(exchange, FetchOf(exchange));
            return;
        }
        exchange.Response = response;
        completed?.Invoke(exchange.Number, response);
    }

    private static string TextOf(IResponse response) =>
        response switch
        {
            Returned { Value: [] } => "",
            Returned returned =>
                $"{new ValueWriter(Naming.Default).Write<object?>(DataReader.ToValue(Meter.Unlimited(), returned.Value)) ?? "None"}",
            Failed failed => $"{failed.Kind} {failed.Type}".TrimEnd(),
            _ => response.GetType().Name,
        };

    private GetResult FetchOf(Exchange exchange) =>
        new(CallKey.Of(id, exchange.Number, ((Invoke)exchange.Body).IdempotencyKey).ToString(), Waits: true);

    private void Restart(Exchange exchange, IRequest body)
    {
        (exchange.Body, exchange.Correlation) = (body, _byCorrelation.Count);
        _byCorrelation.Add(exchange);
        Transmit(exchange);
    }

    private void Transmit(Exchange exchange)
    {
        Exchange[] channel = exchange.IsInChannel
            ? [.. _exchanges.Where(one => one.IsInChannel && one.Program == exchange.Program)]
            : [];
        IRequest body = exchange is { IsAccepted: true, Body: Invoke { Mode: CallMode.Call } }
            ? FetchOf(exchange)
            : exchange.Body;
        world.Send(
            new Request(new ProgramId(ProgramId.DefaultTenant, exchange.Program), body)
            {
                Correlation = exchange.Correlation,
                Attempt = ++exchange.Attempt,
                Sender = id,
                Creation = body is Invoke ? Creation.FromDeployment : null,
                Number = exchange.Number,
                Previous = exchange.IsAccepted
                    ? 0
                    : channel.LastOrDefault(one => one.Number < exchange.Number && !one.IsAccepted)?.Number ?? 0,
                Acknowledged = exchange.Acknowledged ?? channel.FirstOrDefault()?.Number ?? 0,
            },
            this
        );
    }
}
