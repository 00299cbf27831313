/* Runs triggers, signals, timers, descriptors and children in the main loop. With an argument, does what the reference cannot. */
/* T_STORED */
#include "runtime.h"

#include <pthread.h>

static int result, calls;

static int on_trigger(gpointer name)
{
	printf("trigger %s\n", (char *) name);
	return result;
}

static int destroy_trigger(gpointer place)
{
	SHOW(mainloop_destroy_trigger(*(crm_trigger_t **) place));
	return 1;
}

static void triggers(void)
{
	crm_trigger_t *low = mainloop_add_trigger(G_PRIORITY_LOW, on_trigger, "low");
	crm_trigger_t *high = mainloop_add_trigger(G_PRIORITY_MEDIUM, on_trigger, "high");
	crm_trigger_t *empty = mainloop_add_trigger(0, NULL, NULL), *once = mainloop_add_trigger(0, destroy_trigger, &once);
	crm_trigger_t *all[] = { low, low, high, empty, once, NULL };

	result = 1;
	settle();
	for (size_t i = 0; i < COUNT(all); i++)
		mainloop_set_trigger(all[i]);
	settle();
	result = -1;
	mainloop_set_trigger(high);
	settle();
	mainloop_set_trigger(high);
	g_main_context_iteration(NULL, FALSE);
	puts("its work is complete");
	mainloop_trigger_complete(high);
	result = 0;
	settle();
	puts("it has ended");
	mainloop_set_trigger(high);
	settle();
	SHOW(mainloop_destroy_trigger(high) + mainloop_destroy_trigger(low) + mainloop_destroy_trigger(empty));
	SHOW(mainloop_destroy_trigger(NULL));
}

static void on_signal(int signal)
{
	printf("signal %d\n", signal);
}

static void other_handler(int signal)
{
	printf("other handler, signal %d\n", signal);
	mainloop_destroy_signal(signal);
}

static void signals(void)
{
	const int numbers[] = { -1, 0, SIGHUP, SIGKILL, SIGTERM, 40, 65 };
	struct sigaction action;

	for (size_t i = 0; i < COUNT(numbers); i++)
		printf("add %d: %d\n", numbers[i], mainloop_add_signal(numbers[i], on_signal));
	SHOW(mainloop_add_signal(SIGHUP, on_signal));
	SHOW(mainloop_add_signal(SIGHUP, other_handler));
	SHOW(mainloop_add_signal(SIGUSR1, other_handler));
	SHOW(mainloop_add_signal(SIGUSR2, NULL));
	sigaction(SIGHUP, NULL, &action);
	SHOW((action.sa_flags & SA_RESTART) != 0);
	raise(SIGHUP), raise(SIGHUP), raise(40), raise(SIGUSR1), raise(SIGUSR2), raise(SIGTERM);
	puts("raised");
	settle();
	for (size_t i = 0; i < COUNT(numbers); i++)
		/* unlike the kernel, valgrind lets a program restore the default action of SIGKILL */
		if (numbers[i] != SIGKILL)
			printf("destroy %d: %d\n", numbers[i], mainloop_destroy_signal(numbers[i]));
	SHOW(crm_signal_handler(SIGHUP, on_signal) == SIG_DFL);
	raise(SIGHUP);
	SHOW(crm_signal_handler(SIGHUP, SIG_IGN) == on_signal);
	SHOW(crm_signal_handler(SIGKILL, on_signal) == SIG_ERR);
#ifndef PACEMAKER_3
	SHOW(crm_signal(SIGHUP, on_signal));
	SHOW(crm_signal(SIGSTOP, on_signal));
#endif
}

static mainloop_timer_t *timer;

/* Returns FALSE at the third call. */
static gboolean on_timer(gpointer name)
{
	printf("timer %s, running %d\n", (char *) name, mainloop_timer_running(timer));
	return ++calls < 3;
}

static gboolean restart_timer(gpointer data)
{
	if (++calls < 3)
		mainloop_timer_start(timer);
	return FALSE;
}

static gboolean delete_timer(gpointer again)
{
	mainloop_timer_del(timer);
	timer = NULL;
	return again != NULL;
}

static void run_timer(bool repeats, GSourceFunc callback, void *data)
{
	calls = 0;
	timer = mainloop_timer_add(data, 1, repeats, callback, data);
	mainloop_timer_start(timer);
	mainloop_timer_start(timer);
	RUN_UNTIL(!mainloop_timer_running(timer));
	printf("%d calls\n", calls);
	mainloop_timer_del(timer);
}

static void timers(void)
{
	run_timer(false, on_timer, "once");
	run_timer(true, on_timer, "repeated");
	run_timer(true, NULL, NULL);
	run_timer(true, restart_timer, NULL);
	run_timer(true, delete_timer, NULL);
	timer = mainloop_timer_add("timer", 0, false, on_timer, "changed");
	mainloop_timer_start(timer);
	SHOW(mainloop_timer_running(timer));
	SHOW(mainloop_timer_set_period(timer, 3600000));
	SHOW(mainloop_timer_running(timer));
	mainloop_timer_start(timer);
	mainloop_timer_stop(timer);
	SHOW(mainloop_timer_running(timer));
	mainloop_timer_start(timer);
	SHOW(mainloop_timer_set_period(timer, 1));
	RUN_UNTIL(!mainloop_timer_running(timer));
	mainloop_timer_start(timer);
	mainloop_timer_del(timer);
	mainloop_timer_start(NULL);
	mainloop_timer_stop(NULL);
	SHOW(mainloop_timer_set_period(NULL, 1));
}

static int ends[2];
static mainloop_io_t *source;

static int on_input(gpointer name)
{
	char byte = 0;

	SHOW(read(ends[0], &byte, 1));
	printf("input %c for %s\n", byte, (char *) name);
	if (byte == 'd') {
		mainloop_del_fd(source);
		puts("deleted");
	}
	return byte == 'n' ? -1 : 0;
}

static void on_end(gpointer name)
{
	printf("end of %s\n", (char *) name);
	source = NULL;
}

static void descriptors(void)
{
	struct mainloop_fd_callbacks callbacks = { on_input, on_end };
	/* '-' closes the pipe. */
	char *inputs[] = { "", "ab", "anb", "adb", "-", "ab-" };

	for (size_t i = 0; i < COUNT(inputs) && pipe(ends) == 0; i++) {
		source = mainloop_add_fd("pipe", G_PRIORITY_DEFAULT, ends[0], inputs[i], &callbacks);
		SHOW(mainloop_get_ipc_client(source) == NULL);
		SHOW(write(ends[1], inputs[i], strcspn(inputs[i], "-")));
		if (strchr(inputs[i], '-'))
			close(ends[1]);
		settle();
		SHOW(source != NULL);
		mainloop_del_fd(source);
		SHOW(close(ends[0]));
		close(ends[1]);
	}
	mainloop_del_fd(mainloop_add_fd("without callbacks", 0, STDOUT_FILENO, NULL, NULL));
	SHOW(mainloop_add_fd("none", 0, -1, NULL, &callbacks) == NULL && errno == EINVAL);
}

/* Starts a child that exits with a code, or that waits if that is negative. */
static pid_t start_child(int code, bool has_group)
{
	pid_t process = fork();

	if (process == 0) {
		while (code < 0)
			pause();
		_exit(code);
	}
	if (has_group)
		setpgid(process, process);
	return process;
}

static void on_child(mainloop_child_t *child, pid_t process, int core, int signal, int code)
{
	printf("child %s with %s: same %d, core %d, signal %d, code %d, timeout %d\n", or_null(mainloop_child_name(child)),
	       or_null(mainloop_child_userdata(child)), mainloop_child_pid(child) == process, core, signal, code,
	       mainloop_child_timeout(child));
	mainloop_clear_child_userdata(child);
	SHOW_TEXT(mainloop_child_userdata(child));
	calls++;
}

/* Returns a child that has ended, and that nobody has waited for. */
static pid_t ended_child(int code)
{
	pid_t process = start_child(code, true);
	siginfo_t details;

	waitid(P_PID, process, &details, WEXITED | WNOWAIT);
	return process;
}

static void children(void)
{
	pid_t stranger = ended_child(9), process;

	/* A shell's background job ignores this signal, and so would the children. */
	signal(SIGINT, SIG_DFL);

	calls = 0;
	mainloop_child_add(ended_child(3), 0, "early", "data", on_child);
	puts("added");
	RUN_UNTIL(calls == 1);
	mainloop_child_add(start_child(-1, true), 10, NULL, NULL, on_child);
	RUN_UNTIL(calls == 2);
	mainloop_child_add_with_flags(start_child(-1, false), 10, "without a group", NULL, mainloop_leave_pid_group, on_child);
	RUN_UNTIL(calls == 3);
	mainloop_child_add(process = start_child(-1, true), 3600000, "terminated", NULL, on_child);
	kill(process, SIGTERM);
	RUN_UNTIL(calls == 4);
	mainloop_child_add(process = start_child(-1, true), 0, "killed", NULL, on_child);
	SHOW(mainloop_child_kill(process));
	SHOW(mainloop_child_kill(process));
	mainloop_child_add(process = start_child(-1, false), 0, "outside its group", NULL, on_child);
	SHOW(mainloop_child_kill(process));
	kill(process, SIGINT);
	RUN_UNTIL(calls == 6);
	waitpid(process = start_child(0, false), NULL, 0);
	mainloop_child_add(process, 0, "gone", NULL, on_child);
	RUN_UNTIL(calls == 7);
	SHOW(waitpid(stranger, NULL, 0) == stranger);
}

static GMainLoop *loop;

static gboolean quit(gpointer trigger)
{
	mainloop_set_trigger(trigger);
	pcmk_quit_main_loop(loop, 5);
	SHOW(g_main_loop_is_running(loop));
	return FALSE;
}

static bool wants_calls(guint left)
{
	return calls < 3 && left <= 3600000;
}

static bool wants_more(guint left)
{
	return true;
}

static void ending(void)
{
	crm_trigger_t *trigger = mainloop_add_trigger(0, on_trigger, "last");

	loop = g_main_loop_new(NULL, FALSE);
	pcmk_quit_main_loop(NULL, 1);
	pcmk_quit_main_loop(loop, 1);
	g_idle_add(quit, trigger);
	g_main_loop_run(loop);
	mainloop_destroy_trigger(trigger);
	calls = 0;
	timer = mainloop_timer_add("timer", 1, true, on_timer, "while draining");
	mainloop_timer_start(timer);
	pcmk_drain_main_loop(loop, 3600000, wants_calls);
	pcmk_drain_main_loop(loop, 5, wants_more);
	mainloop_timer_del(timer);
	g_main_loop_unref(loop);
	mainloop_add_signal(SIGHUP, on_signal);
	mainloop_cleanup();
	raise(SIGHUP);
	settle();
	puts("the end");
}

static gboolean exit_thread(gpointer data)
{
	pthread_exit("the thread's result");
}

static void *run_thread(void *data)
{
	mainloop_timer_start(timer);
	g_main_context_iteration(NULL, TRUE);
	return "wrong";
}

/* With the reference, these spin, use freed memory, or wait forever. */
static void repairs(void)
{
	crm_trigger_t *busy = mainloop_add_trigger(0, on_trigger, "busy");
	pthread_t thread;
	void *ended;

	result = -1;
	mainloop_set_trigger(busy);
	settle();
	mainloop_set_trigger(busy);
	SHOW(g_main_context_pending(NULL));
	mainloop_destroy_trigger(busy);
	run_timer(true, delete_timer, "again");
	for (int i = 1; i <= 2; i++) {
		pid_t process = ended_child(i);

		settle();
		mainloop_child_add(process, 0, "early", NULL, on_child);
		RUN_UNTIL(calls == i);
	}
	timer = mainloop_timer_add("timer", 1, false, exit_thread, NULL);
	pthread_create(&thread, NULL, run_thread, NULL);
	pthread_join(thread, &ended);
	puts(ended);
}

int main(int argc, char **argv)
{
	setvbuf(stdout, NULL, _IONBF, 0);
	if (argc > 1) {
		repairs();
		return 0;
	}
	triggers();
	signals();
	timers();
	descriptors();
	children();
	ending();
	return 0;
}
