using System.Text.Json;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Core.Commands;
using Lattice.Grains.Access;
using Lattice.Protocol.Calls;

namespace Lattice.Node.Admission;

/// <summary>Determines what a call or a request of the status page needs.</summary>
public static class CallDemands
{
    /// <param name="call">The call.</param>
    /// <param name="role">The role that permits it for all keys.</param>
    internal static Demand Of(CallRequest call, LatticeRole role)
    {
        try
        {
            if (call.Name == AdminCalls.ReadEtcd.Name && CallCodec.Decode<EtcdRead>(call.Arguments) is { Key: { } from, End: { } end })
            {
                // As in etcd: no end is one key, and a zero byte is no bound.
                return OfRange(
                    call.Name,
                    role,
                    from,
                    end switch
                    {
                        [] => [.. from, 0],
                        [0] => [],
                        _ => end,
                    }
                );
            }

            if (call.Name == AdminCalls.WriteEtcd.Name && CallCodec.Decode<EtcdWrite>(call.Arguments) is { Key: { } key } write)
            {
                return OfRange(call.Name, role, key, [.. key, 0]) with { Deletes = write.Value is null };
            }

            if (call.Name == AdminCalls.Erase.Name && CallCodec.Decode<EraseArguments>(call.Arguments) is { Service: { } service })
            {
                var all = KeyRange.Prefix(RecordKey.Prefix(service));
                return OfRange(call.Name, role, all.From.ToArray(), all.To.ToArray()) with { Deletes = true };
            }
        }
        catch (JsonException)
        {
            // With the role, the client learns what is wrong.
        }

        return new Demand(call.Name, role);
    }

    /// <summary>A call that reads or writes the keys from one to another, exclusive.</summary>
    public static Demand OfRange(string call, LatticeRole role, byte[] from, byte[] to) =>
        new(call, role, token => BatchPermissions.CheckRange(from, to, token, isWrite: role == LatticeRole.Write));
}
