/*
 * Preloaded into a process: while the file FULL_WHILE exists, calls below the folder FULL_FOLDER fail with the error FULL_ERROR.
 * FULL_AT names these calls: Write, FileSync or FolderSync. Each failure appends a byte to FULL_WHILE.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_full(int fd, const char *call)
{
    const char *folder = getenv("FULL_FOLDER");
    char link[32], path[4096];
    if (strcmp(getenv("FULL_AT"), call) != 0 || access(getenv("FULL_WHILE"), F_OK) != 0)
        return 0;
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path);
    return length > 0 && strncmp(path, folder, strlen(folder)) == 0;
}

static int fail(void)
{
    int mark = open(getenv("FULL_WHILE"), O_WRONLY | O_APPEND | O_CLOEXEC);
    if (mark >= 0) {
        syscall(SYS_write, mark, "x", 1);
        close(mark);
    }
    errno = atoi(getenv("FULL_ERROR"));
    return -1;
}

/* Like NFS, the volume accepts the writes of a new file, drops them, and reports that only at the sync. */
static int sync_or_fail(long call, int fd)
{
    struct stat status;
    int is_folder = fstat(fd, &status) == 0 && S_ISDIR(status.st_mode);
    if (!is_full(fd, is_folder ? "FolderSync" : "FileSync"))
        return syscall(call, fd);
    if (!is_folder)
        syscall(SYS_ftruncate, fd, 0L);
    return fail();
}

int fsync(int fd) { return sync_or_fail(SYS_fsync, fd); }
int fdatasync(int fd) { return sync_or_fail(SYS_fdatasync, fd); }

#define FAILS_WHEN_FULL(name, parameters, arguments)                \
    ssize_t name parameters                                         \
    {                                                               \
        static ssize_t(*next) parameters;                           \
        if (next == NULL)                                           \
            next = (ssize_t(*) parameters)dlsym(RTLD_NEXT, #name);  \
        return is_full(fd, "Write") ? fail() : next arguments;      \
    }

FAILS_WHEN_FULL(write, (int fd, const void *data, size_t count), (fd, data, count))
FAILS_WHEN_FULL(pwrite, (int fd, const void *data, size_t count, off_t at), (fd, data, count, at))
FAILS_WHEN_FULL(pwrite64, (int fd, const void *data, size_t count, off64_t at), (fd, data, count, at))
