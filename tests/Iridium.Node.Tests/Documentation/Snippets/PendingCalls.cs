using Iridium.Actors;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>Snippets about approvals and callbacks. The compiler checks them.</summary>
internal static class PendingCalls
{
    public interface IBank
    {
        Task RefundAsync(string payment);

        Task PayAsync(string account, long cents, IdempotencyKey key);
    }

    public interface ISignatures
    {
        Task RequestAsync(string document, string reference, IdempotencyKey key);
    }

    public interface IChat
    {
        Task PostAsync(string text, CancellationToken cancellationToken);
    }

    public static void RequireApproval(HostFunctions host, IBank bank)
    {
        // begin-snippet: approval-always
        host.Add("refund", bank.RefundAsync, new HostFunctionOptions { RequiresApproval = true, IsAtMostOnce = true });
        // end-snippet

        // begin-snippet: approval-sometimes
        host.Add("pay", async (string account, long cents, HostCallContext call) =>
        {
            if (cents > 100_000)
                await call.RequireApprovalAsync(
                    new() { Description = $"Pay {cents / 100m} to {account}", Timeout = TimeSpan.FromDays(30) }
                );
            await bank.PayAsync(account, cents, call.IdempotencyKey);
        });
        // end-snippet
    }

    public static async Task DecideAsync(IIridiumAdmin iridium, string user)
    {
        // begin-snippet: approval-decide
        await foreach (PendingCall call in iridium.PendingCalls.ListAsync(new() { Program = "order/7" }))
            await iridium.PendingCalls.CompleteAsync(call.Id, decidedBy: user); // or FailAsync(call.Id, "too much", user)
        // end-snippet
    }

    public static void Defer(HostFunctions host, ISignatures signatures)
    {
        // begin-snippet: callback-defer
        host.Add("signatures.request_signature", async (string document, HostCallContext call) =>
        {
            Deferred<string> signer = await call.DeferAsync<string>(new() { Timeout = TimeSpan.FromDays(60) });
            await signatures.RequestAsync(document, reference: signer.Id, call.IdempotencyKey);
            return signer;
        });
        // end-snippet
    }

    public static async Task CallBackAsync(IIridiumAdmin iridium, string reference, string signer)
    {
        // begin-snippet: callback-complete
        try
        {
            await iridium.PendingCalls.CompleteAsync(reference, signer, decidedBy: "signature service");
        }
        catch (PendingCallClosedException)
        {
            // The service has sent its webhook twice, or too late.
        }
        // end-snippet
    }

    public static void Subscribe(IServiceCollection services) =>
        services.AddSingleton<IPendingCallSubscriber, ApprovalNotifier>();

    // begin-snippet: approval-subscriber
    // services.AddSingleton<IPendingCallSubscriber, ApprovalNotifier>();
    internal sealed class ApprovalNotifier(IChat chat) : IPendingCallSubscriber
    {
        public Task OnPendingAsync(PendingCall call, CancellationToken cancellationToken) =>
            call.Kind == PendingCallKind.Approval
                ? chat.PostAsync($"{call.Tenant}: {call.Description} waits as {call.Id}", cancellationToken)
                : Task.CompletedTask;
    }
    // end-snippet
}
