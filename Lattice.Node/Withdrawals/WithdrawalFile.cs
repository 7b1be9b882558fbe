using System.Text;
using Lattice.Core.Disk;

namespace Lattice.Node.Withdrawals;

/// <summary>The file <c>withdrawals</c> in a data directory: a line of JSON, and a line with its checksum.</summary>
internal static class WithdrawalFile
{
    public const string Name = "withdrawals";

    /// <summary>Returns null if the file is missing or damaged.</summary>
    public static WithdrawalList? Read(IDisk disk, string directory) =>
        disk.ReadCheckedLine(Path.Combine(directory, Name), 2 * WithdrawalList.MaxBytes) is { } json
            ? WithdrawalList.Decode(Encoding.UTF8.GetBytes(json))
            : null;

    public static void Write(IDisk disk, string directory, WithdrawalList list) =>
        disk.ReplaceCheckedLine(Path.Combine(directory, Name), Encoding.UTF8.GetString(list.Encode()));
}
