/*
 * Times single calls for the programs calls_*.c, and prints lines NAME SIZE VALUE in microseconds. A value is the median of the
 * call's samples, so other load changes it little. With the variable CALLS, only calls whose name contains its text are timed.
 */
#ifndef SYSTOLE_CAPI_TESTS_BENCH_CALLS_H
#define SYSTOLE_CAPI_TESTS_BENCH_CALLS_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define SAMPLES_MIN 3
#define SAMPLES_MAX 100000

/* The time for the samples of one call, and the size of its input, which is 0 if there is none. */
static double seconds_per_call = 0.1;
static long input_size;

struct samples {
	double values[SAMPLES_MAX];
	int count;
};

static struct samples cpu_samples, elapsed_samples;

static double read_clock(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return now.tv_sec * 1e6 + now.tv_nsec / 1e3;
}

static int ascending(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

/* Returns the median, and forgets the samples. */
static double take_median(struct samples *samples)
{
	int count = samples->count;

	qsort(samples->values, count, sizeof(double), ascending);
	samples->count = 0;
	return samples->values[count / 2];
}

static bool is_selected(const char *name)
{
	return !getenv("CALLS") || strstr(name, getenv("CALLS"));
}

static bool needs_sample(double began)
{
	bool has_time = read_clock(CLOCK_MONOTONIC) - began < seconds_per_call * 1e6;

	return cpu_samples.count < SAMPLES_MIN || (has_time && cpu_samples.count < SAMPLES_MAX);
}

/* Times `call` again and again, but not the statements before and after it. */
#define SAMPLE(before, call, after)                                                                          \
	for (double began = read_clock(CLOCK_MONOTONIC), cpu, elapsed; needs_sample(began);) {               \
		before;                                                                                      \
		cpu = read_clock(CLOCK_PROCESS_CPUTIME_ID);                                                  \
		elapsed = read_clock(CLOCK_MONOTONIC);                                                       \
		call;                                                                                        \
		elapsed_samples.values[elapsed_samples.count++] = read_clock(CLOCK_MONOTONIC) - elapsed;     \
		cpu_samples.values[cpu_samples.count++] = read_clock(CLOCK_PROCESS_CPUTIME_ID) - cpu;        \
		after;                                                                                       \
	}

/* Prints a figure, with underscores for the spaces in its name. */
static void print_figure(const char *name, const char *unit, double value)
{
	for (; *name; name++)
		putchar(*name == ' ' ? '_' : *name);
	printf(",_%s %ld %.3f\n", unit, input_size, value);
	fflush(stdout);
}

/* Prints the CPU time, and the elapsed time of a call that waits. */
static void report(const char *name, bool waits)
{
	double cpu = take_median(&cpu_samples), elapsed = take_median(&elapsed_samples);

	/* Reading the CPU time is a system call, which a short sample would mostly consist of. */
	print_figure(name, "CPU_µs", !waits && elapsed < cpu ? elapsed : cpu);
	if (waits)
		print_figure(name, "µs", elapsed);
}

#define TIME(name, waits, before, call, after)       \
	do {                                         \
		if (!is_selected(name))              \
			break;                       \
		SAMPLE(before, call, after)          \
		report(name, waits);                 \
	} while (0)

/* Times a call that only computes. */
#define COMPUTES(name, before, call, after) TIME(name, false, before, call, after)

/* Times a call that waits for a daemon or a child. */
#define WAITS(name, before, call, after) TIME(name, true, before, call, after)

/* Ends the program if a condition is false, so that no failing call is timed. */
#define NEED(condition)                                                                \
	do {                                                                           \
		if ((condition))                                                       \
			break;                                                         \
		fprintf(stderr, "%s:%d: not true: %s\n", __FILE__, __LINE__, #condition); \
		exit(1);                                                               \
	} while (0)

#endif
