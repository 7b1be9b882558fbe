namespace Lattice.Node.Withdrawals;

/// <summary>The withdrawals of a layer with users of its own, such as etcd's. A login is a user's hash, with its rights.</summary>
public interface ILoginWithdrawals
{
    /// <summary>The same object until it changes.</summary>
    WithdrawalList Known { get; }

    /// <summary>Withdraws logins for good. The node's file and its peers get them within a second.</summary>
    void Withdraw(IEnumerable<string> logins);

    /// <summary>Like <see cref="Withdraw"/>, and waits until all nodes that answer have saved them.</summary>
    Task WithdrawEverywhereAsync(IReadOnlyCollection<string> logins);
}

internal sealed class LoginWithdrawals(NodeWithdrawals own, WithdrawalExchange exchange, TimeProvider time) : ILoginWithdrawals
{
    public WithdrawalList Known => own.Current;

    public void Withdraw(IEnumerable<string> logins)
    {
        if (own.HasTokens)
        {
            own.Learn(WithdrawalList.None.With(logins.Select(login => new Withdrawal(Withdrawal.Login, login, time.GetUtcNow()))));
        }
    }

    public async Task WithdrawEverywhereAsync(IReadOnlyCollection<string> logins)
    {
        if (own.HasTokens && logins.Count > 0)
        {
            Withdraw(logins);
            await exchange.SaveEverywhereAsync();
        }
    }
}
