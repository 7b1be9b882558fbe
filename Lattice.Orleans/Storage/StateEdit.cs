using System.Text.Json;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using Lattice.Orleans.Json;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Storage;

/// <summary>Answers <c>lattice grains edit</c>. It writes as a grain does, so the same rules hold for classes and indexes.</summary>
internal abstract class StateEdit
{
    private const string Unchanged = "Nothing was changed.";

    public static StateEdit Of(Type state, LatticeGrainStorage storage, IServiceProvider services) =>
        (StateEdit)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(state), storage, services)!;

    public abstract Task<SiloAnswer> RunAsync(EditRequest request, CancellationToken cancellation);

    /// <summary>The class ignores a misspelled member, and gives a missing one its default value. Either loses a value.</summary>
    private static void RequireSameMembers(
        ReadOnlyMemory<byte> stored,
        ReadOnlyMemory<byte> given,
        ReadOnlyMemory<byte> written,
        StateObjects? kept
    )
    {
        (HashSet<string> ofStored, HashSet<string> ofGiven, HashSet<string> ofWritten) = (
            PathsIn(stored),
            PathsIn(given),
            PathsIn(written)
        );
        if (ofGiven.FirstOrDefault(path => !ofWritten.Contains(path) || (IsKept(path) && !ofStored.Contains(path))) is { } unknown)
        {
            throw new InvalidOperationException($"The class of the state does not store the member {unknown}. {Unchanged}");
        }

        if (ofWritten.Where(ofStored.Contains).FirstOrDefault(path => !ofGiven.Contains(path)) is { } missing)
        {
            throw new InvalidOperationException(
                $"The new state lacks the member {missing}. Give the whole state, as 'grains show' prints it. {Unchanged}"
            );
        }

        // A member that the class lacks is written all the same, for another version of the application.
        bool IsKept(string path) => kept?.Objects.Any(next => next.Kept?.Has(path[(path.LastIndexOf('/') + 1)..]) == true) == true;
    }

    /// <summary>The serializer guesses what a text such as <c>02.01.1990</c> means for a date.</summary>
    private static void RequireSameTexts(ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> given, ReadOnlyMemory<byte> written)
    {
        if (TextsIn(given).Except(TextsIn(stored)).Except(TextsIn(written)).Take(1).ToArray() is [var changed])
        {
            throw new InvalidOperationException(
                $"The member {changed.Path} would not be stored as '{changed.Text}'. Write it in the form that 'grains show' prints, "
                    + $"such as 1990-01-02T00:00:00 for a date. {Unchanged}"
            );
        }

        static IEnumerable<(string Path, string? Text)> TextsIn(ReadOnlyMemory<byte> state) =>
            from found in ValuesIn(state)
            where found.Value.ValueKind == JsonValueKind.String
            select (found.Path.ToLowerInvariant(), found.Value.GetString());
    }

    private static HashSet<string> PathsIn(ReadOnlyMemory<byte> state) =>
        new(ValuesIn(state).Select(found => found.Path).Where(path => path.Length > 0), StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<(string Path, JsonElement Value)> ValuesIn(ReadOnlyMemory<byte> state) =>
        PlainJson.Of(state).Json is { } json
            ? ValuesIn(JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = PlainJson.MaxDepth }), path: "")
            : [];

    /// <summary>The items of a list share their paths, because a set may change their order.</summary>
    private static IEnumerable<(string Path, JsonElement Value)> ValuesIn(JsonElement value, string path)
    {
        IEnumerable<(string, JsonElement)> inner = value.ValueKind switch
        {
            JsonValueKind.Array => value.EnumerateArray().SelectMany(item => ValuesIn(item, path)),
            JsonValueKind.Object => value
                .EnumerateObject()
                .Where(member => !Metadata.IsName(member.Name))
                .SelectMany(member => ValuesIn(member.Value, $"{path}/{member.Name}")),
            _ => [],
        };
        return inner.Prepend((path, value));
    }

    private sealed class Typed<T>(LatticeGrainStorage storage, IServiceProvider services) : StateEdit
    {
        public override async Task<SiloAnswer> RunAsync(EditRequest request, CancellationToken cancellation)
        {
            var id = new StateId(request.Name, GrainId.Create(request.Type, request.Key));
            ReadState stored = await storage.States.ReadAsync(id, cancellation).ConfigureAwait(false);
            if (stored.Bytes is not { } before || stored.Record!.Revision != request.Revision)
            {
                return new SiloAnswer(
                    Error: $"The state has changed since revision {request.Revision}. {Unchanged} Show it again, and repeat the edit."
                );
            }

            (T state, StateObjects? kept) = await ReadAsync(request.State, cancellation).ConfigureAwait(false);
            ReadOnlyMemory<byte> written = storage.States.Serializer.WriteChecked(state, id.Grain, kept).Bytes.ToMemory();
            RequireSameMembers(before, request.State, written, kept);
            RequireSameTexts(before, request.State, written);
            var holder = new GrainState<T>(state, KeptByETag.Attach(StateETag.Of(stored.Record), kept)!) { RecordExists = true };
            await storage.WriteStateAsync(id.Name, id.Grain, holder, cancellation).ConfigureAwait(false);
            return new SiloAnswer(
                Revision: StateETag.Parse(holder.ETag).Revision,
                Warning: await TryDeactivateAsync(id.Grain).ConfigureAwait(false)
            );
        }

        private async Task<(T State, StateObjects? Kept)> ReadAsync(byte[] given, CancellationToken cancellation)
        {
            try
            {
                (T state, StateObjects? kept) = await storage
                    .States.Serializer.LoadAsync<T>(new BinaryData(given), cancellation)
                    .ConfigureAwait(false);
                return (state ?? throw new InvalidDataException("It is empty."), kept);
            }
            catch (Exception e) when (e is not (Client.LatticeException or OperationCanceledException))
            {
                // The further sentences are advice for a deployment.
                string cause = e.Message.Split(". ")[0].TrimEnd('.');
                throw new InvalidOperationException(
                    $"The new state cannot be read as {typeof(T).Name}: {cause}. Check the names and values of its members. {Unchanged}",
                    e
                );
            }
        }

        /// <summary>Returns a warning if the grain may still have its former state.</summary>
        private async Task<string?> TryDeactivateAsync(GrainId id)
        {
            try
            {
                await new GrainRelease(services).DeactivateAsync(id).ConfigureAwait(false);
                return null;
            }
            catch (Exception e)
            {
                return $"{EditRequest.StillActive} {e.Message}";
            }
        }
    }
}
