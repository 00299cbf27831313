/*
 * A process that stands in for the daemons. It is a server of the library under test. The client tells it what to answer, and it
 * tells the client what it was asked, both through shared memory.
 */
#include <semaphore.h>

/* pcmk__ipc_header_t */
struct header {
	struct qb_ipc_response_header qb;
	uint32_t size, compressed_size, flags;
	uint8_t version;
};

static struct mock {
	sem_t start, ready, asked;
	/* For each request: the reply if the client waits for one, and then the events. These are constants of the program. */
	const char *reply, *events[16];
	/* Whether the reply waits until the client posts `start`. */
	bool is_late;
	char requests[8192];
} *mock;

static pid_t client_process, servers[4];
static size_t server_count;

static int compare_texts(gconstpointer one, gconstpointer other)
{
	return strcmp(*(char **) one, *(char **) other);
}

/* Describes an element with sorted attributes, and without those that no daemon acts on. */
static void describe(GString *text, xmlNode *node, bool is_root)
{
	GPtrArray *words = g_ptr_array_new_with_free_func(g_free);

	for (xmlAttr *attribute = node->properties; attribute; attribute = attribute->next) {
		const char *name = (char *) attribute->name, *value = attribute->children ? (char *) attribute->children->content : "";
		const char *ignored[] = { "origin", "src", "attrd_is_force_write",
#ifndef PACEMAKER_3
			"reap",
#endif
			NULL };

		if (!g_strv_contains(ignored, name))
			g_ptr_array_add(words, g_strdup_printf(" %s=%.70s", name, strcmp(name, "reference") ? value : "..."));
	}
	g_ptr_array_sort(words, compare_texts);
	g_string_append_printf(text, "<%s", is_root ? "" : (char *) node->name);
	for (guint i = 0; i < words->len; i++)
		g_string_append(text, words->pdata[i]);
	g_ptr_array_unref(words);
	for (xmlNode *child = node->children; child; child = child->next)
		describe(text, child, false);
	g_string_append(text, ">");
}

static void record(const struct header *header)
{
	GString *text = g_string_new(NULL);
	char *line;

	g_string_printf(text, "request, flags %x: ", header->flags);
	if (header->compressed_size == 0) {
		xmlDoc *request = xmlReadDoc((xmlChar *) (header + 1), NULL, NULL, 0);

		describe(text, xmlDocGetRootElement(request), true);
		xmlFreeDoc(request);
	}
	line = hide_process(g_string_free(g_string_append(text, "\n"), FALSE), client_process);
	line = replace(line, "PID_(?=.*rm_node_cache)", "");
	g_strlcat(mock->requests, line, sizeof(mock->requests));
	g_free(line);
}

static void answer(qb_ipcs_connection_t *client, int id, const char *text, uint32_t flags)
{
	size_t size = strlen(text) + 1;
	struct header header = { { .id = id, .size = sizeof(header) + size }, size, 0, flags, 1 };
	struct iovec parts[] = { { &header, sizeof(header) }, { (char *) text, size } };

	(flags ? qb_ipcs_event_sendv : qb_ipcs_response_sendv)(client, parts, 2);
}

static int32_t on_request(qb_ipcs_connection_t *client, void *data, size_t size)
{
	struct header header = *(struct header *) data;
	struct mock script = *mock;

	record(data);
	if (script.is_late)
		sem_wait(&mock->start);
	if ((header.flags & (crm_ipc_client_response | crm_ipc_proxied)) == crm_ipc_client_response)
		answer(client, header.qb.id, script.reply, 0);
	for (const char **event = script.events; *event; event++)
		answer(client, 0, *event, crm_ipc_server_event);
	sem_post(&mock->asked);
	return 0;
}

static bool is_stopping;

static void stop_serving(int signal)
{
	is_stopping = true;
}

static void serve(void)
{
	struct qb_ipcs_service_handlers handlers = { .msg_process = on_request };
	qb_ipcs_service_t *services[] = {
		mainloop_add_ipc_server("crmd", QB_IPC_NATIVE, &handlers),
		mainloop_add_ipc_server("mock", QB_IPC_SHM, &handlers),
		mainloop_add_ipc_server("datagrams", QB_IPC_SOCKET, &handlers),
		mainloop_add_ipc_server_with_prio("pacemakerd", QB_IPC_NATIVE, &handlers, QB_LOOP_HIGH),
		mainloop_add_ipc_server_with_prio("pengine", QB_IPC_NATIVE, &handlers, QB_LOOP_LOW),
		mainloop_add_ipc_server_with_prio("attrd", QB_IPC_NATIVE, &handlers, QB_LOOP_MED),
		NULL,
	};

	mainloop_add_signal(SIGTERM, stop_serving);
	sem_post(&mock->ready);
	RUN_UNTIL(is_stopping);
	for (size_t i = 0; i < COUNT(services); i++)
		mainloop_del_ipc_server(services[i]);
}

/* Forks the servers before the client has any source. Each one waits for SIGCONT. */
static void prepare_servers(void)
{
	mock = mmap(NULL, sizeof(*mock), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	sem_init(&mock->start, 1, 0);
	sem_init(&mock->ready, 1, 0);
	sem_init(&mock->asked, 1, 0);
	client_process = getpid();
	for (size_t i = 0; i < COUNT(servers); i++) {
		if ((servers[i] = fork()) == 0) {
			raise(SIGSTOP);
			serve();
			exit(0);
		}
		waitpid(servers[i], NULL, WUNTRACED);
	}
}

static void start_server(void)
{
	kill(servers[server_count], SIGCONT);
	sem_wait(&mock->ready);
}

static void stop_server(int signal)
{
	int status;

	kill(servers[server_count], signal);
	waitpid(servers[server_count++], &status, 0);
	printf("the server has ended with %d\n", status);
}

/* Sets the reply and the events for the next requests. */
#define SCRIPT(answer, more...) \
	do { \
		mock->reply = answer; \
		memcpy(mock->events, (const char *[COUNT(mock->events)]) { more }, sizeof(mock->events)); \
	} while (0)

/* Waits until the server has answered some requests, and prints them. */
static void show_requests(int count)
{
	while (count-- > 0)
		sem_wait(&mock->asked);
	printf("%s", mock->requests);
	mock->requests[0] = 0;
}
