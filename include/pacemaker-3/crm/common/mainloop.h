/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Sources for GLib's default main context: triggers, signals, timers, descriptors, IPC connections and child processes.
 *
 * The program runs the main loop. The library starts no thread. A callback may remove its own source.
 */
#ifndef PACEMAKER_CRM_COMMON_MAINLOOP_H_DEFINED
#define PACEMAKER_CRM_COMMON_MAINLOOP_H_DEFINED

#include <signal.h>
#include <stdbool.h>
#include <sys/types.h>

#include <glib.h>
#include <qb/qbipcs.h>

#include <crm/common/ipc.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A priority between G_PRIORITY_HIGH and G_PRIORITY_DEFAULT. */
#define G_PRIORITY_MEDIUM (G_PRIORITY_HIGH / 2)

typedef struct trigger_s crm_trigger_t;
typedef struct mainloop_timer_s mainloop_timer_t;
typedef struct mainloop_io_s mainloop_io_t;
typedef struct mainloop_child_s mainloop_child_t;

/*
 * Creates a trigger. After it was set, once or often, the main loop calls `dispatch` once. If that returns 0, the trigger never
 * runs again. If it returns less, the trigger waits for mainloop_trigger_complete().
 */
crm_trigger_t *mainloop_add_trigger(int priority, int (*dispatch)(gpointer user_data), gpointer userdata);

/* Sets a trigger. A signal handler may call this. */
void mainloop_set_trigger(crm_trigger_t *source);

/* Lets a trigger run again. */
void mainloop_trigger_complete(crm_trigger_t *trig);

/* Frees a trigger. Returns TRUE. */
gboolean mainloop_destroy_trigger(crm_trigger_t *source);

#ifndef HAVE_SIGHANDLER_T
typedef void (*sighandler_t)(int);
#endif

/* Installs an ordinary signal handler, with SA_RESTART. Returns the previous one, or SIG_ERR. */
sighandler_t crm_signal_handler(int sig, sighandler_t dispatch);

/* Lets the main loop call `dispatch` after a signal. Fails if it calls another function for that signal. */
gboolean mainloop_add_signal(int sig, void (*dispatch)(int sig));

/* Restores a signal's default action. */
gboolean mainloop_destroy_signal(int sig);

/* Frees the sources of all signals. These signals then have no effect. */
void mainloop_cleanup(void);

/* Creates a timer that does not run yet. With `repeat`, it expires again and again until `cb` returns FALSE. */
mainloop_timer_t *mainloop_timer_add(const char *name, guint period_ms, bool repeat, GSourceFunc cb, void *userdata);

/* Starts a timer's period anew, unless that is 0. */
void mainloop_timer_start(mainloop_timer_t *t);

/* Stops a timer. */
void mainloop_timer_stop(mainloop_timer_t *t);

/* Returns whether a timer waits for the end of its period. */
bool mainloop_timer_running(mainloop_timer_t *t);

/* Sets the period, and returns the previous one. If it changes, a running timer starts anew. */
guint mainloop_timer_set_period(mainloop_timer_t *t, guint period_ms);

/* Stops and frees a timer. */
void mainloop_timer_del(mainloop_timer_t *t);

struct mainloop_fd_callbacks {
	/* Called when the descriptor is readable. A negative result removes the source. */
	int (*dispatch)(gpointer userdata);
	/* Called when the source is removed for any reason, such as a hang-up. The source is invalid afterwards. */
	void (*destroy)(gpointer userdata);
};

/* Watches a descriptor, which stays the caller's. Returns NULL and sets errno if it is negative. */
mainloop_io_t *mainloop_add_fd(const char *name, int priority, int fd, void *userdata, struct mainloop_fd_callbacks *callbacks);

/* Removes such a source. */
void mainloop_del_fd(mainloop_io_t *client);

struct ipc_client_callbacks {
	/* Called with each event. Its length includes the NUL. A negative result ends the connection. */
	int (*dispatch)(const char *buffer, ssize_t length, gpointer userdata);
	/* Called when the connection has ended for any reason. The source is invalid afterwards. */
	void (*destroy)(gpointer userdata);
};

/* Connects to a daemon, and waits for its events. Returns NULL and sets errno on failure. See crm_ipc_new() for `max_size`. */
mainloop_io_t *mainloop_add_ipc_client(
	const char *name,
	int priority,
	size_t max_size,
	void *userdata,
	struct ipc_client_callbacks *callbacks);

/* Returns the connection of such a source. It stays the source's. */
crm_ipc_t *mainloop_get_ipc_client(mainloop_io_t *client);

/* Ends the connection, and removes its source. */
void mainloop_del_ipc_client(mainloop_io_t *client);

/*
 * Start a server of libqb, by default with QB_LOOP_MED. Return NULL on failure.
 * PCMK_ipc_type overrides `type`. From 3.0.4 on, both are ignored, and the server uses shared memory.
 */
qb_ipcs_service_t *mainloop_add_ipc_server(const char *name, enum qb_ipc_type type, struct qb_ipcs_service_handlers *callbacks);
qb_ipcs_service_t *mainloop_add_ipc_server_with_prio(
	const char *name,
	enum qb_ipc_type type,
	struct qb_ipcs_service_handlers *callbacks,
	enum qb_loop_priority prio);

/* Stops and frees such a server. */
void mainloop_del_ipc_server(qb_ipcs_service_t *server);

enum mainloop_child_flags {
	/* Kill only the child, and not the process group that it leads. */
	mainloop_leave_pid_group = 0x01,
	/* Only for the macros below. */
	systole_child_has_pid = 0x4000,
	systole_child_lacks_pid = 0x8000,
};

/* The callback for the end of a child, before 3.0.2 and from then on. `core` is always 0 before 3.0.4. */
typedef void (*systole_child_pid_fn_t)(mainloop_child_t *p, pid_t pid, int core, int signo, int exitcode);
typedef void (*pcmk__mainloop_child_exit_fn_t)(mainloop_child_t *p, int core, int signo, int exitcode);

#if SYSTOLE_PACEMAKER_API >= 30002
typedef pcmk__mainloop_child_exit_fn_t systole_child_fn_t;
#else
typedef systole_child_pid_fn_t systole_child_fn_t;
#endif

/*
 * Wait for a child process, and call `callback` when it has ended. The child is killed after `timeout` milliseconds, unless that
 * is 0. These functions take over SIGCHLD.
 *
 * The library expects the callback of the host's release. Calls go through the macros below, which accept either type and name it in
 * a flag. Upstream's library ignores that flag.
 */
void mainloop_child_add(pid_t pid, int timeout, const char *desc, void *userdata, systole_child_fn_t callback);
void mainloop_child_add_with_flags(
	pid_t pid,
	int timeout,
	const char *desc,
	void *userdata,
	enum mainloop_child_flags,
	systole_child_fn_t callback);

static inline void systole_child_add_with_pid(
	pid_t pid, int timeout, const char *desc, void *userdata, int flags, systole_child_pid_fn_t callback)
{
	mainloop_child_add_with_flags(pid, timeout, desc, userdata, (enum mainloop_child_flags) (flags | systole_child_has_pid),
		(systole_child_fn_t) (void (*)(void)) callback);
}

static inline void systole_child_add_without_pid(
	pid_t pid, int timeout, const char *desc, void *userdata, int flags, pcmk__mainloop_child_exit_fn_t callback)
{
	mainloop_child_add_with_flags(pid, timeout, desc, userdata, (enum mainloop_child_flags) (flags | systole_child_lacks_pid),
		(systole_child_fn_t) (void (*)(void)) callback);
}

#ifdef __cplusplus
extern "C++" {
inline void systole_child_add(pid_t pid, int timeout, const char *desc, void *userdata, int flags, systole_child_pid_fn_t callback)
{
	systole_child_add_with_pid(pid, timeout, desc, userdata, flags, callback);
}

/* A template, so that a null callback selects the function above. */
template <typename Unused = void>
void systole_child_add(pid_t pid, int timeout, const char *desc, void *userdata, int flags, pcmk__mainloop_child_exit_fn_t callback)
{
	systole_child_add_without_pid(pid, timeout, desc, userdata, flags, callback);
}
}
#define SYSTOLE_CHILD_ADD(...) systole_child_add
#else
#define SYSTOLE_CHILD_ADD(callback) \
	(__extension__ _Generic((callback), \
		pcmk__mainloop_child_exit_fn_t: systole_child_add_without_pid, \
		default: systole_child_add_with_pid))
#endif

#define mainloop_child_add_with_flags(pid, timeout, desc, userdata, flags, ...) \
	SYSTOLE_CHILD_ADD(__VA_ARGS__)(pid, timeout, desc, userdata, flags, __VA_ARGS__)
#define mainloop_child_add(pid, timeout, desc, userdata, ...) \
	mainloop_child_add_with_flags(pid, timeout, desc, userdata, 0, __VA_ARGS__)

/* Kills such a child, waits for it, and calls its callback. Returns FALSE if the child is unknown or cannot be killed. */
gboolean mainloop_child_kill(pid_t pid);

/* Return what a child was added with. */
pid_t mainloop_child_pid(mainloop_child_t *child);
const char *mainloop_child_name(mainloop_child_t *child);
void *mainloop_child_userdata(mainloop_child_t *child);

/* Sets a child's `userdata` to NULL. */
void mainloop_clear_child_userdata(mainloop_child_t *child);

/* Returns whether a child was killed because its time was up. */
int mainloop_child_timeout(mainloop_child_t *child);

/* Dispatches ready sources at most `n` times, and then ends a running main loop. */
void pcmk_quit_main_loop(GMainLoop *mloop, unsigned int n);

/* Dispatches sources for at most `timer_ms`, as long as `check` returns true. That gets the remaining time. */
void pcmk_drain_main_loop(GMainLoop *mloop, guint timer_ms, bool (*check)(guint));

#ifdef __cplusplus
}
#endif

#endif
