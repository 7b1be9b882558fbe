using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Disk;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Node.Settings;
using Lattice.Protocol.Requests;

namespace Lattice.Embedded.Security;

/// <summary>
/// A node's list of accepted tokens, as hashes. It contains the first token of a cluster, or all tokens if operators distribute
/// the list themselves. Every change replaces the file atomically, so nodes never read a partial file.
/// </summary>
public sealed class TokenFile(string path)
{
    // The first format has no grants or quotas. It is only read.
    private const int FirstFormat = 1;
    private const int ExtendedFormat = 2;
    private const int MaxTokens = 10_000;
    private const int MaxBytes = MaxTokens << 10;

    // The file contains only hashes. The user that runs the node must be able to read a file that root has created.
    private const UnixFileMode ReadableByAll =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    private sealed record Content(int Version, IReadOnlyList<TokenRecord> Tokens);

    /// <summary>Path of the file.</summary>
    public string Path { get; } = path;

    /// <summary>Reads all tokens, in order of their creation. Returns none if the file does not exist.</summary>
    /// <exception cref="TokenFileException">The file is unreadable or invalid.</exception>
    public IReadOnlyList<TokenRecord> Read()
    {
        try
        {
            Content? content = JsonSerializer.Deserialize<Content>(BoundedInput.ReadText(Path, MaxBytes), Options);
            return
                content is { Version: FirstFormat or ExtendedFormat, Tokens: { } tokens }
                && tokens.All(t => t is { Name.Length: > 0, Hash.Length: > 0 } && Enum.IsDefined(t.Role))
                ? Checked(tokens)
                : throw new TokenFileException(
                    $"The tokens file {Path} has a format that this version of Lattice does not support. Restore a backup of "
                        + "the file, or delete it and create new tokens with 'lattice token create'."
                );
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
        catch (InputFileException e)
        {
            throw new TokenFileException($"The tokens file {Path} cannot be used: {e.Message}", e);
        }
        catch (JsonException e)
        {
            throw new TokenFileException(
                $"The tokens file {Path} is damaged ({e.Message}). Restore a backup of the file, or delete it and create new "
                    + "tokens with 'lattice token create'.",
                e
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new TokenFileException(
                $"The tokens file {Path} cannot be read by this user. Give read access to the user that runs the node.",
                e
            );
        }
    }

    /// <summary>Creates a token and adds its hash to the file.</summary>
    /// <returns>The token, which is not stored.</returns>
    /// <exception cref="TokenFileException">A valid token has the same name, or the file cannot be changed.</exception>
    public string Create(string name, LatticeRole role, DateTimeOffset? expires, DateTimeOffset now)
    {
        string token = AccessToken.Create();
        Add(new TokenRecord(name, role, AccessToken.HashOf(token), now, expires, RevokedAt: null), now);
        return token;
    }

    /// <summary>Adds a token.</summary>
    /// <exception cref="TokenFileException">A valid token has the same name, or the file cannot be changed.</exception>
    public void Add(TokenRecord token, DateTimeOffset now)
    {
        string name = token.Name;
        Change(tokens =>
        {
            if (TokenRules.Check(token, tokens, now) is { } problem)
            {
                throw new TokenFileException(problem);
            }

            if (tokens.Count >= MaxTokens)
            {
                throw new TokenFileException(
                    $"The tokens file {Path} contains {MaxTokens} tokens, which is the maximum. Remove revoked tokens from it. "
                        + "Nothing was changed."
                );
            }

            // Revoked tokens stay in the file: until the cluster has the revocation, copies of the file on other hosts may list
            // them as valid.
            return [.. tokens.Where(t => t.Name != name || t.RevokedAt is not null), token];
        });
    }

    /// <summary>Revokes all tokens with the name.</summary>
    /// <returns>False: they were already revoked.</returns>
    /// <exception cref="TokenFileException">No token has the name, or the file cannot be changed.</exception>
    public bool Revoke(string name, DateTimeOffset now)
    {
        bool was = false;
        Change(tokens =>
        {
            if (tokens.All(t => t.Name != name))
            {
                throw new TokenFileException(
                    $"The tokens file {Path} has no token '{name}'; 'lattice token list' lists the existing ones. Nothing was changed."
                );
            }

            // A file that was merged from several hosts may contain several tokens with the same name.
            was = tokens.Any(t => t.Name == name && t.RevokedAt is null);
            return [.. tokens.Select(t => t.Name == name ? t with { RevokedAt = t.RevokedAt ?? now } : t)];
        });
        return was;
    }

    /// <summary>Changes the valid token of a name.</summary>
    /// <exception cref="TokenFileException">There is none, the change is invalid, or the file cannot be changed.</exception>
    public void Update(TokenChange change, DateTimeOffset now) =>
        Change(tokens =>
        {
            TokenRecord token = tokens.LastOrDefault(t => t.Name == change.Name && t.RefusalAt(now) is null)
                ?? throw new TokenFileException(
                    $"The tokens file {Path} has no valid token '{change.Name}'; 'lattice token list' lists the existing ones. "
                        + "Nothing was changed."
                );
            (_, string? rejection) = TokenRules.Apply(change, token, tokens, now);
            return rejection is null
                ? [.. tokens.Select(t => t.Name == token.Name && t.RevokedAt is null ? change.ApplyTo(t) : t)]
                : throw new TokenFileException(rejection);
        });

    /// <summary>Gives the token of a name a new secret.</summary>
    /// <returns>The new entry, then those of the former secrets.</returns>
    /// <exception cref="TokenFileException">There is no such token, or the file cannot be changed.</exception>
    public IReadOnlyList<TokenRecord> Rotate(TokenRotation rotation, DateTimeOffset now)
    {
        TokenRecord[] entries = [];
        Change(tokens =>
        {
            TokenRecord former = rotation.FindFormer(tokens)
                ?? throw new TokenFileException(
                    $"The tokens file {Path} has no token '{rotation.Name}' that is not revoked; 'lattice token list' lists the existing "
                        + "ones. Nothing was changed."
                );
            TokenRecord successor = rotation.CreateSuccessor(former, now);
            if (TokenRules.CheckSuccessor(successor, tokens, now) is { } problem)
            {
                throw new TokenFileException(problem);
            }

            TokenRecord[] retired = [.. rotation.Retire(tokens, now)];
            entries = [successor, .. retired];
            return [.. tokens.Where(t => t.Name != rotation.Name || t.RevokedAt is not null), .. retired, successor];
        });
        return entries;
    }

    /// <summary>Adds entries. One whose secret the file has already restricts that entry.</summary>
    /// <exception cref="TokenFileException">The file cannot be changed.</exception>
    public void Merge(IEnumerable<TokenRecord> entries) =>
        Change(tokens =>
            [.. tokens.Concat(entries).GroupBy(token => token.Hash).Select(same => same.Aggregate((one, other) => one.RestrictedBy(other)))]
        );

    private IReadOnlyList<TokenRecord> Checked(IReadOnlyList<TokenRecord> tokens) =>
        tokens.FirstOrDefault(t => t.FindProblem() is not null) is { } invalid
            ? throw new TokenFileException($"The token '{invalid.Name}' in the file {Path} is not valid: {invalid.FindProblem()}.")
            : tokens;

    private void Change(Func<IReadOnlyList<TokenRecord>, IReadOnlyList<TokenRecord>> change)
    {
        // A symbolic link is kept, and its target replaced.
        string target = (File.Exists(Path) ? File.ResolveLinkTarget(Path, returnFinalTarget: true)?.FullName : null) ?? Path;
        string next = target + ".new";
        string folder = System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(target))!;
        try
        {
            DiskSync.CreateDirectory(folder);

            // The exclusive lock also prevents concurrent changes by two commands. Windows renames an open file only with Delete.
            FileShare exclusive = OperatingSystem.IsWindows() ? FileShare.Delete : FileShare.None;
            using (var stream = new FileStream(next, FileMode.OpenOrCreate, FileAccess.Write, exclusive))
            {
                stream.SetLength(0);
                IReadOnlyList<TokenRecord> tokens = change(Read());
                JsonSerializer.Serialize(stream, new Content(ExtendedFormat, tokens), Options);
                if (stream.Length > MaxBytes)
                {
                    throw new TokenFileException($"The tokens file {Path} would exceed {MaxBytes >> 20} MiB. Nothing was changed.");
                }

                if (!OperatingSystem.IsWindows())
                {
                    File.SetUnixFileMode(next, ReadableByAll);
                }

                DiskSync.SyncFile(stream);
                File.Move(next, target, overwrite: true);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new TokenFileException(
                $"The tokens file {Path} cannot be changed: {e.Message.TrimEnd('.')}. The command needs free space and "
                    + "the permission to write there, and no other one may run at the same time. Nothing was changed.",
                e
            );
        }
        catch
        {
            File.Delete(next);
            throw;
        }

        SyncRename(folder);
    }

    /// <summary>Without this, a power failure could bring a revoked token back.</summary>
    private void SyncRename(string folder)
    {
        try
        {
            DiskSync.SyncDirectory(folder);
        }
        catch (IOException e)
        {
            throw new TokenFileException(
                $"The tokens file {Path} was changed, but a power failure may undo that. {e.Message} "
                    + "If a token was to get a secret, 'lattice token rotate' creates another one.",
                e
            );
        }
    }
}
