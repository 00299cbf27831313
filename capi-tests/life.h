/*
 * Uses a library in each phase of a process's life, and after the process has restricted itself. A program defines the three
 * functions below, and gets main(). Each scenario runs in its own process, whose end is printed.
 */
#ifndef SYSTOLE_CAPI_TESTS_LIFE_H
#define SYSTOLE_CAPI_TESTS_LIFE_H

#include "t.h"
#include <fcntl.h>
#include <grp.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>

/* Connects, makes a call that waits for the daemon's reply, and disconnects. Each returns 0 after a success. */
static int life_open(void);
static int life_use(void);
static int life_close(void);

/* The exit codes of a scenario. */
enum { WORKS, OPEN_FAILS, USE_FAILS, CLOSE_FAILS, SET_UP_FAILS, NOT_REACHED };

/* AddressSanitizer needs memory, files and stack of its own. */
extern void __asan_init(void) __attribute__((weak));

static void expect(int failed, int code)
{
	if (failed)
		_exit(code);
}

static void use_and_close(void)
{
	expect(life_use(), USE_FAILS);
	expect(life_close(), CLOSE_FAILS);
	_exit(WORKS);
}

static void *whole_life(void *unused)
{
	expect(life_open(), OPEN_FAILS);
	use_and_close();
	return NULL;
}

static void scenario(const char *words, void (*run)(void))
{
	static const char *const ends[] = { "works", "open fails", "use fails", "close fails", "set-up fails", "not reached" };
	int status = 0;
	pid_t pid;

	fflush(stdout);
	pid = fork();
	if (pid == 0) {
		alarm(20);
		run();
		_exit(NOT_REACHED);
	}
	waitpid(pid, &status, 0);
	if (WIFEXITED(status) && WEXITSTATUS(status) <= NOT_REACHED)
		printf("%s: %s\n", words, ends[WEXITSTATUS(status)]);
	else
		printf("%s: status %#x\n", words, status);
}

static void open_and_use(void)
{
	expect(life_open(), OPEN_FAILS);
	expect(life_use(), USE_FAILS);
}

/* Phases */

static void at_once(void)
{
	whole_life(NULL);
}

__attribute__((constructor)) static void before_main(void)
{
	scenario("in a constructor", at_once);
}

static void in_exit_handler(void)
{
	open_and_use();
	atexit(use_and_close);
	exit(NOT_REACHED);
}

static int has_destructor;

__attribute__((destructor)) static void after_main(void)
{
	if (has_destructor)
		at_once();
}

static void in_destructor(void)
{
	open_and_use();
	expect(life_close(), CLOSE_FAILS);
	has_destructor = 1;
	exit(NOT_REACHED);
}

static void on_thread_end(void *unused)
{
	use_and_close();
}

static void *with_thread_destructor(void *unused)
{
	pthread_key_t key;

	open_and_use();
	pthread_key_create(&key, on_thread_end);
	pthread_setspecific(key, "");
	return NULL;
}

static void run_thread(void *(*body)(void *), size_t stack)
{
	pthread_attr_t attributes;
	pthread_t thread;
	sigset_t children;

	/* Upstream's libcrmservice misses an agent's end if another thread takes the signal. */
	sigemptyset(&children);
	sigaddset(&children, SIGCHLD);
	pthread_sigmask(SIG_BLOCK, &children, NULL);

	pthread_attr_init(&attributes);
	/* This fails where the minimum is larger. */
	pthread_attr_setstacksize(&attributes, __asan_init ? 8 << 20 : stack);
	expect(pthread_create(&thread, &attributes, body, NULL), SET_UP_FAILS);
	pthread_join(thread, NULL);
}

static void in_thread_destructor(void)
{
	run_thread(with_thread_destructor, 8 << 20);
}

static void as_daemon(void)
{
	int status = 0;

	open_and_use();
	if (fork() == 0) {
		alarm(10);
		setsid();
		use_and_close();
	}
	wait(&status);
	_exit(WIFEXITED(status) ? WEXITSTATUS(status) : NOT_REACHED);
}

/* Signals. The daemon is stopped, so that they always interrupt a call that waits for its reply. */

#ifndef LIFE_WITHOUT_DAEMON
static pid_t daemon_pid;

/* Returns the socket that the library has opened last, and sets daemon_pid. */
static int daemon_socket(void)
{
	for (int fd = 100; fd > STDERR_FILENO; fd--) {
		struct { pid_t pid; uid_t uid; gid_t gid; } peer = { 0 };
		socklen_t size = sizeof peer;

		if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.pid > 0 && peer.pid != getpid()) {
			daemon_pid = peer.pid;
			return fd;
		}
	}
	_exit(SET_UP_FAILS);
}

static void stop_daemon(void)
{
	daemon_socket();
	kill(daemon_pid, SIGSTOP);
	t_sleep(50);
}

static void set_timer(void (*handler)(int), long nanoseconds, int repeats)
{
	struct sigaction action = { .sa_handler = handler };
	struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1 };
	struct itimerspec times = { { 0, repeats ? nanoseconds : 0 }, { 0, nanoseconds } };
	timer_t timer;

	sigaction(SIGUSR1, &action, NULL);
	expect(timer_create(CLOCK_MONOTONIC, &event, &timer) || timer_settime(timer, 0, &times, NULL), SET_UP_FAILS);
}

static void interrupt_call(void (*handler)(int))
{
	open_and_use();
	stop_daemon();
	set_timer(handler, 150 * 1000000L, 0);
	expect(life_use(), USE_FAILS);
}

static void exit_on_signal(int number)
{
	kill(daemon_pid, SIGCONT);
	exit(NOT_REACHED);
}

/* Upstream's result depends on which reply it gets. */
static void close_somehow(void)
{
	life_close();
	_exit(WORKS);
}

static void use_at_exit(void)
{
	expect(life_use(), USE_FAILS);
	close_somehow();
}

static void close_in_call(void)
{
	atexit(close_somehow);
	interrupt_call(exit_on_signal);
}

static void use_in_call(void)
{
	atexit(use_at_exit);
	interrupt_call(exit_on_signal);
}

T_UNUSED static void use_on_signal(int number)
{
	kill(daemon_pid, SIGCONT);
	expect(life_use(), USE_FAILS);
}

T_UNUSED static void return_to_call(void)
{
	interrupt_call(use_on_signal);
	use_and_close();
}

static void ignore(int number)
{
}

static void many_signals(void)
{
	expect(life_open(), OPEN_FAILS);
	set_timer(ignore, 500 * 1000L, 1);
	for (int i = 0; i < 100; i++)
		expect(life_use(), USE_FAILS);
	use_and_close();
}

static void *use_in_thread(void *unused)
{
	life_use();
	return NULL;
}

static void fork_in_call(void)
{
	pthread_t thread;
	int status = 0;
	pid_t child;

	open_and_use();
	stop_daemon();
	pthread_create(&thread, NULL, use_in_thread, NULL);
	t_sleep(150);
	child = fork();
	if (child == 0) {
		alarm(10);
		/* The parent's thread must get its reply first. */
		t_sleep(500);
		close_somehow();
	}
	kill(daemon_pid, SIGCONT);
	waitpid(child, &status, 0);
	_exit(WIFEXITED(status) ? WEXITSTATUS(status) : NOT_REACHED);
}

/* Calls may fail here, but the process must go on. */
static void survive(void)
{
	life_use();
	life_use();
	close_somehow();
}

static void broken_pipe(void)
{
	open_and_use();
	signal(SIGPIPE, SIG_DFL);
	shutdown(daemon_socket(), SHUT_WR);
	survive();
}

static void closed_descriptors(void)
{
	open_and_use();
	for (int fd = 0; fd < 100; fd++)
		close(fd);
	survive();
}

/* Restrictions. They come before the first call, so that nothing is in a cache yet. */

static void in_empty_root(void)
{
	char root[] = "/run/root-XXXXXX";

	expect(life_open(), OPEN_FAILS);
	expect(!mkdtemp(root) || chroot(root) || chdir("/"), SET_UP_FAILS);
	expect(setgroups(0, NULL) || setgid(65534) || setuid(65534), SET_UP_FAILS);
	use_and_close();
}

static void set_limit(int resource, rlim_t value)
{
	struct rlimit limit = { value, value };

	expect(setrlimit(resource, &limit), SET_UP_FAILS);
}

static void with_limits(void)
{
	expect(life_open(), OPEN_FAILS);
	set_limit(RLIMIT_NOFILE, 3);
	set_limit(RLIMIT_NPROC, 0);
	set_limit(RLIMIT_FSIZE, 0);
	use_and_close();
}

#define FORBID(name) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##name, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS)

static void with_seccomp(void)
{
	struct sock_filter rules[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		FORBID(openat), FORBID(statx), FORBID(socket), FORBID(clone), FORBID(clone3), FORBID(execve),
		FORBID(sched_getaffinity), FORBID(getrandom),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog filter = { sizeof rules / sizeof *rules, rules };

	expect(life_open(), OPEN_FAILS);
	if (!__asan_init)
		expect(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), SET_UP_FAILS);
	use_and_close();
}

T_UNUSED static void without_memory(void)
{
	static void *volatile kept;

	expect(life_open(), OPEN_FAILS);
	if (!__asan_init) {
		set_limit(RLIMIT_DATA, 1);
		for (size_t size = 4096; size > 0; size -= 8)
			while ((kept = malloc(size)) != NULL)
				;
	}
#ifdef LIFE_USE_ALLOCATES
	survive();
#endif
	use_and_close();
}
#endif

static void without_streams(void)
{
	expect(life_open(), OPEN_FAILS);
	close(STDIN_FILENO);
	close(STDOUT_FILENO);
	close(STDERR_FILENO);
	use_and_close();
}

static void without_environment(void)
{
	expect(life_open(), OPEN_FAILS);
	clearenv();
	use_and_close();
}

static void on_small_stack(void)
{
	run_thread(whole_life, 64 << 10);
}

int main(void)
{
	scenario("in an exit handler", in_exit_handler);
	scenario("in a destructor", in_destructor);
	scenario("in a thread's destructor", in_thread_destructor);
	scenario("in a child", as_daemon);
	scenario("without standard streams", without_streams);
	scenario("without an environment", without_environment);
	scenario("on a small stack", on_small_stack);
#ifndef LIFE_WITHOUT_DAEMON
	scenario("close when a signal ends the process in a call", close_in_call);
	scenario("use when a signal ends the process in a call", use_in_call);
	scenario("interrupted by many signals", many_signals);
	scenario("forked while another thread is in a call", fork_in_call);
	scenario("with a broken pipe", broken_pipe);
	scenario("with closed descriptors", closed_descriptors);
	scenario("as nobody in an empty root", in_empty_root);
	scenario("with limits", with_limits);
	scenario("with seccomp", with_seccomp);
#endif
#ifdef LIFE_OF_COROSYNC
	/* Here upstream's libraries of Pacemaker lose the interrupted call's reply, and abort. */
	scenario("use in a signal handler that returns to a call", return_to_call);
	scenario("without memory", without_memory);
#endif
	return T_END();
}

#endif
