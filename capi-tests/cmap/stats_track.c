#include "common.h"

/*
 * prints events of statistics: those of a client's keys, or of one key's value. Omits numbers and ids, which differ between runs
 */
static void print_kind(cmap_handle_t handle, cmap_track_handle_t tracker, int32_t event, const char *key,
	struct cmap_notify_value new_value, struct cmap_notify_value old_value, void *data)
{
	(void)handle;
	(void)tracker;
	printf("%s: event %d, %s, new type %d, old type %d, values %s\n", (const char *)data, (int)event, strrchr(key, '.') + 1,
		(int)new_value.type, (int)old_value.type,
		new_value.len == old_value.len && !memcmp(new_value.data, old_value.data, new_value.len) ? "equal" : "differ");
}

int main(void)
{
	cmap_handle_t stats = 0, other, third;
	cmap_track_handle_t tracker;
	int fd = -1;

	T(cmap_initialize_map(&stats, CMAP_MAP_STATS));
	T(cmap_track_add(stats, "stats.ipcs.", CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_PREFIX, print_kind, "clients",
		&tracker));
	other = open_map();
	t_sleep(300);
	T(cmap_dispatch(stats, CS_DISPATCH_ALL));
	T(cmap_finalize(other));
	t_sleep(300);
	T(cmap_dispatch(stats, CS_DISPATCH_ALL));
	T(cmap_track_delete(stats, tracker));

	/* the daemon checks this value every 1.5 seconds */
	T(cmap_track_add(stats, "stats.ipcs.global.active", CMAP_TRACK_MODIFY, print_kind, "value", &tracker));
	T(cmap_fd_get(stats, &fd));
	other = open_map();
	t_readable(fd, 10000);
	T(cmap_dispatch(stats, CS_DISPATCH_ALL));

	/* it has just done so, and thus does not report the next change at once */
	third = open_map();
	T(cmap_dispatch(stats, CS_DISPATCH_ALL));
	t_readable(fd, 10000);
	T(cmap_dispatch(stats, CS_DISPATCH_ALL));
	T(cmap_finalize(third));
	T(cmap_finalize(other));
	T(cmap_finalize(stats));
	return T_END();
}
