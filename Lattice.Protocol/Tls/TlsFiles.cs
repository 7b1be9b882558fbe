using System.Security.Cryptography;
using Lattice.Grains.Access;

namespace Lattice.Protocol.Tls;

/// <summary>
/// Loads the own certificate and the trusted authorities from PEM files. New connections use renewed files within seconds, unless the
/// peers would reject them.
/// </summary>
/// <param name="certificate">File with the certificate, followed by the intermediate certificates; empty: none.</param>
/// <param name="key">File with the private key.</param>
/// <param name="authority">File with the certificates of one or more authorities.</param>
/// <param name="notRenewed">Called if changed files are invalid; the previous ones stay in use.</param>
/// <param name="time">Clock for the interval between checks; null for the system clock.</param>
internal sealed class TlsFiles(string certificate, string key, string authority, Action<string> notRenewed, TimeProvider? time = null)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly WatchedFiles _files = new(
        time ?? TimeProvider.System,
        Interval,
        [.. new[] { certificate, key, authority }.Where(file => file.Length > 0)]
    );

    private TlsMaterial? _material;
    private string? _problem;
    private long _readAt;

    /// <summary>Whether the certificate has to be that of a node.</summary>
    public bool IsOfNode { get; init; }

    /// <summary>The current certificates.</summary>
    /// <exception cref="TlsFilesException">The files are invalid, and no earlier valid version was loaded.</exception>
    public TlsMaterial Current
    {
        get
        {
            lock (_gate)
            {
                return Refresh();
            }
        }
    }

    // A certificate that is not valid yet becomes valid without a change of its file.
    private bool IsRetryDue => _problem is not null && _time.GetElapsedTime(_readAt) >= Interval;

    /// <summary>Returns why the changed files are not used; null if they are.</summary>
    public string? CheckFiles()
    {
        lock (_gate)
        {
            Refresh();
            return _problem;
        }
    }

    /// <summary>Checks that other nodes accept the certificate.</summary>
    /// <exception cref="TlsFilesException">The other nodes would reject it, or the files are invalid.</exception>
    public void RequireAccepted()
    {
        if (Current.OwnProblem() is { } problem)
        {
            throw Rejected(problem);
        }
    }

    private TlsMaterial Refresh()
    {
        bool haveChanged = _files.HaveChanged();
        if (_material is null)
        {
            _material = Read();
        }
        else if (haveChanged || IsRetryDue)
        {
            Renew(_material);
        }

        return _material;
    }

    private void Renew(TlsMaterial former)
    {
        _readAt = _time.GetTimestamp();
        try
        {
            TlsMaterial renewed = Read();
            if (renewed.OwnProblem(IsOfNode) is { } problem && CanCheck(former))
            {
                throw Rejected(problem);
            }

            // After the former certificate has expired, nothing is lost by a change.
            if (IsOfNode && former.OwnProblem() is null && !renewed.SharesTrustWith(former))
            {
                throw new TlsFilesException(
                    $"{certificate} and {authority} are of another authority than the files in use, so nodes with those would reject this "
                        + "one. To change the authority, first add the new one to tls_ca on all nodes, or restart all nodes together."
                );
            }

            (_material, _problem) = (renewed, null);
        }
        catch (TlsFilesException e)
        {
            if (e.Message != _problem)
            {
                notRenewed(e.Message);
            }

            _problem = e.Message;
        }
    }

    /// <summary>A client need not have a certificate, nor trust the authority of its own one.</summary>
    private bool CanCheck(TlsMaterial former) => IsOfNode || former.OwnProblem(asNode: false) is null;

    private TlsFilesException Rejected(string problem) =>
        new(
            $"The other nodes would reject this one: {problem}. Replace {certificate} and {key}. "
                + "If the certificate is right, correct tls_ca or this machine's clock."
        );

    private TlsMaterial Read()
    {
        try
        {
            return TlsMaterial.Read(certificate, key, authority);
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new TlsFilesException(
                $"The TLS files {certificate}, {key} and {authority} cannot be used: {e.Message.TrimEnd('.')}. "
                    + "They must be PEM files that this user can read, and the key must belong to the certificate.",
                e
            );
        }
    }
}
