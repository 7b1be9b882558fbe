using Lattice.Node.Archiving;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Status;
using Lattice.Node.Telemetry;
using Lattice.Node.Tokens;
using Lattice.Node.Usage;
using Lattice.Node.Verifiers;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Calls;

namespace Lattice.Node.Calls;

/// <summary>The handler of each of the <see cref="AdminCalls"/>.</summary>
internal sealed class CallHandlers(
    StatusCollector statuses,
    TraceCollector traces,
    IncidentCollector incidents,
    NodeRelay relay,
    IOperations operations,
    MajorityRecovery recovery,
    TokenService tokens,
    ClusterUsage usage,
    IEtcdCalls etcd,
    ForcedResumption resumption,
    ErasureWithdrawals erasures,
    AuditTrail audit,
    TimeProvider time
)
{
    public CallDispatcher CreateDispatcher()
    {
        var calls = new CallDispatcher();
        calls.Map(AdminCalls.Status, (a, _) => statuses.GetAsync(a.TimeoutMs));
        calls.Map(AdminCalls.Trace, (a, _) => traces.GetStoryAsync(a.Node, a.Group, a.Last, a.TimeoutMs));
        calls.Map(AdminCalls.Incidents, (_, _) => incidents.AskAsync());
        calls.Map(AdminCalls.StopNode, (a, _) => relay.StopAsync(a.Node));
        calls.Map(AdminCalls.Drill, (a, caller) => relay.DrillAsync(a.Node, a.Kind, a.Group, caller.Describe(a.Who)));
        calls.Map(AdminCalls.AcknowledgeRebuild, (a, caller) => relay.AcknowledgeRebuildAsync(a.Node, caller.Describe(a.Who)));
        calls.Map(AdminCalls.Resume, (a, caller) => resumption.RunAsync(caller.Describe(a.Who)));
        calls.Map(AdminCalls.Verify, (a, _) => relay.VerifyAsync(a.Node, a.Begin));
        calls.Map(AdminCalls.BackupOpen, (a, caller) => relay.OpenBackupAsync(a with { Who = caller.Describe(a.Who) }));
        calls.Map(AdminCalls.BackupRead, (a, _) => relay.ReadBackupAsync(a.Node, a.Id, a.Number));
        calls.Map(AdminCalls.BackupClose, (a, _) => relay.CloseBackupAsync(a.Node, a.Id, a.IsWhole));
        calls.Map(AdminCalls.PlanOperation, (a, caller) => PlanAsync(a with { Who = caller.Describe(a.Who) }));
        calls.Map(AdminCalls.StartOperation, (a, caller) => StartAsync(a with { Who = caller.Describe(a.Who) }));
        calls.Map(AdminCalls.FindOperation, (a, _) => operations.FindAsync(a.Id));
        calls.Map(AdminCalls.CancelOperation, (a, caller) => operations.CancelAsync(a.Id, caller.Describe(a.Who)));
        calls.Map(AdminCalls.Operations, (_, _) => operations.ListAsync());
        calls.Map(AdminCalls.Tokens, (_, _) => tokens.ListAsync());
        calls.Map(AdminCalls.CreateToken, (a, caller) => tokens.CreateAsync(a.Token, caller.Describe(a.Who)));
        calls.Map(AdminCalls.CreateExtendedToken, (a, caller) => tokens.CreateAsync(a.Token, caller.Describe(a.Who)));
        calls.Map(AdminCalls.UpdateToken, (a, caller) => tokens.UpdateAsync(a.Change, caller.Describe(a.Who)));
        calls.Map(AdminCalls.RotateToken, (a, caller) => tokens.RotateAsync(a.Rotation, caller.Describe(a.Who)));
        calls.Map(AdminCalls.Usage, (_, caller) => GetUsageAsync(caller));
        calls.Map(AdminCalls.RevokeToken, (a, caller) => tokens.RevokeAsync(a.Name, caller.Describe(a.Who)));
        calls.Map(AdminCalls.ReadEtcd, (a, _) => etcd.ReadAsync(a));
        calls.Map(AdminCalls.WriteEtcd, (a, caller) => etcd.WriteAsync(a, caller.Bearer));
        calls.Map(AdminCalls.CompactEtcd, (a, _) => etcd.CompactAsync(a.Revision));
        calls.Map(AdminCalls.ImportEtcd, ImportEtcdAsync);
        calls.Map(AdminCalls.Erase, (a, _) => erasures.AddAsync(a));
        calls.Map(AdminCalls.AllowErased, (a, caller) => AllowErasedAsync(caller.Describe(a.Who)));
        return calls;
    }

    private async Task<bool> AllowErasedAsync(string who)
    {
        bool hasWaited = await erasures.AllowErasedAsync();
        if (hasWaited)
        {
            _ = audit.NoteAsync(new AuditEvent(time.GetUtcNow(), who, "resume without the list of erasures", "done", "", Guid.Empty));
        }

        return hasWaited;
    }

    private async Task<EtcdResult> ImportEtcdAsync(EtcdImport import, Caller caller)
    {
        EtcdResult result = await etcd.ImportAsync(import);
        if (result.HasChanged && import.Who is { } who)
        {
            _ = audit.NoteAsync(new AuditEvent(time.GetUtcNow(), caller.Describe(who), "etcd import", "done", "", Guid.Empty));
        }

        return result;
    }

    private async Task<TokenUsageReport> GetUsageAsync(Caller caller)
    {
        TokenUsageReport all = await usage.GetAsync();
        return caller.HasOnlyGrants ? all with { Applications = [.. all.Applications.Where(own => own.Name == caller.Token)] } : all;
    }

    private async Task<OperationPlan> PlanAsync(OperationRequest request) =>
        await recovery.AddWarningsAsync(request, await recovery.PlanAsync(request) ?? await operations.PlanAsync(request));

    private async Task<OperationReport> StartAsync(OperationRequest request)
    {
        await recovery.PrepareAsync(request);
        return await operations.StartAsync(request);
    }
}
