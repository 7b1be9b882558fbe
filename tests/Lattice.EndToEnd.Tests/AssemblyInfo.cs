// Many of these tests measure response times, so they run one at a time. .ci/run overrides this for the promises, which measure none.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
