using Lattice.Client;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;

namespace Lattice.Orleans.Connections;

/// <summary>Tells the failures that a retry can overcome from those that need a change of the code, the records or the token.</summary>
internal static class Failures
{
    public static bool IsPermanent(Exception failure) =>
        failure switch
        {
            LatticeAccessException => true,
            LatticeQuotaException quota => quota.Quota == AccessRefusal.BytesQuota,
            LatticeRequestException request => !IsPassing(request.Reason),
            LatticeException or TimeoutException or OperationCanceledException => false,

            // The serializer has failed, or a record is missing.
            _ => true,
        };

    private static bool IsPassing(RefusalReason reason) =>
        reason
            is RefusalReason.Forgotten
                or RefusalReason.TooManyOutstanding
                or RefusalReason.SessionForgotten
                or RefusalReason.WrongGroup
                or RefusalReason.Busy;
}
