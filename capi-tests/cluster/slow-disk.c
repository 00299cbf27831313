/* A library to preload: while /run/slow-disk exists, each sync takes 3 s, as on a busy disk. */
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int fd)
{
	if (access("/run/slow-disk", F_OK) == 0)
		sleep(3);
	return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	return fsync(fd);
}
