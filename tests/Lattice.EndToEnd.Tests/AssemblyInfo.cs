// Some of these tests measure times, so one process runs one at a time. .ci/run runs several parts at once, without those tests.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
