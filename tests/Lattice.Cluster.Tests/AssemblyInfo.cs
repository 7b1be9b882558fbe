// The tests of clusters mostly wait for timeouts and disks, so more of them run at once than there are cores.
[assembly: CollectionBehavior(MaxParallelThreads = 6)]
