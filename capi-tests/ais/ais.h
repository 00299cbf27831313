/* Helpers for the programs that use the AIS libraries. Unlike the others in capi-tests, these assert their results. */
#ifndef SYSTOLE_CAPI_TESTS_AIS_H
#define SYSTOLE_CAPI_TESTS_AIS_H

#include "../t.h"

#include <pthread.h>
#include <saAis.h>
#include <signal.h>

/* A timeout that a busy machine does not reach, and one that is meant to pass. */
#define LONG ((SaTimeT)SA_TIME_ONE_MINUTE)
#define SHORT ((SaTimeT)(20 * SA_TIME_ONE_MILLISECOND))

/* Each of these ends the program unless the result is the expected one. */
#define EQUAL(expr, wanted) expect((long long)(expr), (long long)(wanted), #expr, __FILE__, __LINE__)
#define CHECK(condition) EQUAL(!!(condition), 1)
#define OK(call) EQUAL(call, SA_AIS_OK)
#define FAILS(error, call) EQUAL(call, SA_AIS_ERR_##error)

/* Waits until a condition holds. */
#define UNTIL(condition) for (long long end = t_now() + 60000; !(condition); t_sleep(2)) CHECK(t_now() < end)

/* A pointer to the name with a literal's text. */
#define NAME(text) (&(SaNameT){ sizeof text - 1, text })

T_UNUSED static void expect(long long found, long long wanted, const char *text, const char *file, int line)
{
	if (found == wanted)
		return;
	fprintf(stderr, "%s:%d: %s is %lld, not %lld\n", file, line, text, found, wanted);
	exit(1);
}

T_UNUSED static int is_text(const void *bytes, size_t length, const char *text)
{
	return length == strlen(text) && memcmp(bytes, text, length) == 0;
}

T_UNUSED static int is_name(const SaNameT *name, const char *text)
{
	return is_text(name->value, name->length, text);
}

T_UNUSED static SaTimeT time_of_day(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec * SA_TIME_ONE_SECOND + now.tv_nsec;
}

/* Returns whether a time is within minutes of now. */
T_UNUSED static int is_recent(SaTimeT time)
{
	return llabs(time_of_day() - time) < 5 * LONG;
}

/* The arguments of the latest callback with the result of a call. */
static struct {
	SaInvocationT invocation;
	SaUint64T handle;
	SaAisErrorT error;
} result;

T_UNUSED static void on_result(SaInvocationT invocation, SaAisErrorT error)
{
	result.invocation = invocation;
	result.error = error;
}

T_UNUSED static void on_open(SaInvocationT invocation, SaUint64T handle, SaAisErrorT error)
{
	result.handle = handle;
	on_result(invocation, error);
}

/* Dispatches one callback, which must bring this result. */
#define COMPLETES(dispatch, handle, number, code) \
	(OK(dispatch(handle, SA_DISPATCH_ONE)), EQUAL(result.invocation, number), EQUAL(result.error, code))

T_UNUSED static pthread_t start_thread(void *(*body)(void *))
{
	pthread_t thread;

	EQUAL(pthread_create(&thread, NULL, body, NULL), 0);
	return thread;
}

/* Runs a function in a child, which then keeps its handles until kill_child(). */
T_UNUSED static pid_t start_child(void (*body)(void))
{
	pid_t child = fork();
	int status;

	CHECK(child >= 0);
	if (child == 0) {
		body();
		raise(SIGSTOP);
		_exit(1);
	}
	CHECK(waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status));
	return child;
}

T_UNUSED static void kill_child(pid_t child)
{
	EQUAL(kill(child, SIGKILL), 0);
	EQUAL(waitpid(child, NULL, 0), child);
}

#endif
