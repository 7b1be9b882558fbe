namespace Lattice.Node.Withdrawals;

/// <summary>The withdrawals of a layer with users of its own, such as etcd's. A login is a user's hash, with its rights.</summary>
public interface ILoginWithdrawals
{
    /// <summary>The same object until it changes.</summary>
    WithdrawalList Known { get; }

    /// <summary>Withdraws logins for good, on all nodes that answer.</summary>
    Task WithdrawAsync(IEnumerable<string> logins);
}

internal sealed class LoginWithdrawals(NodeWithdrawals own, WithdrawalExchange exchange, TimeProvider time) : ILoginWithdrawals
{
    public WithdrawalList Known => own.Current;

    public async Task WithdrawAsync(IEnumerable<string> logins)
    {
        WithdrawalList ended = WithdrawalList.None.With(logins.Select(login => new Withdrawal(Withdrawal.Login, login, time.GetUtcNow())));
        if (own.IsUsed && ended.Count > 0)
        {
            own.Learn(ended);
            await exchange.SaveEverywhereAsync();
        }
    }
}
