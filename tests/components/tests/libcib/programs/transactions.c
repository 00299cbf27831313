/*
 * The methods that came after pacemaker 2.1.5: transactions, users, ids and schemas. The argument is the variant.
 *
 * With the header of 2.1.5, the program declares them as 2.1.8 does.
 */
#include "cib/loop.h"

#ifdef PACEMAKER_3
#define NEWER(cib) ((cib)->cmds)
#define FIELDS(cib) (cib)
#else
#define cib_transaction (1 << 10)

struct newer_operations {
	cib_api_operations_t older;
	int (*client_id)(const cib_t *cib, const char **async_id, const char **sync_id);
	int (*init_transaction)(cib_t *cib);
	int (*end_transaction)(cib_t *cib, bool commit, int call_options);
	void (*set_user)(cib_t *cib, const char *user);
	int (*fetch_schemas)(cib_t *cib, xmlNode **output_data, const char *after_ver, int call_options);
};

struct newer_cib {
	cib_t older;
	xmlNode *transaction;
	char *user;
};

#define NEWER(cib) ((struct newer_operations *) (cib)->cmds)
#define FIELDS(cib) ((struct newer_cib *) (cib))
#endif

#define NODE(id) "<node id='" id "' uname='n" id "'/>"

static int apply(cib_t *cib, change_fn change, const char *section, const char *text, int options)
{
	xmlNode *data = string2xml(text);
	int rc = change(cib, section, data, options);

	free_xml(data);
	return rc;
}

static int add_node(cib_t *cib, const char *text)
{
	return apply(cib, cib->cmds->create, "nodes", text, cib_transaction);
}

static void show_state(cib_t *cib)
{
	xmlNode *open = FIELDS(cib)->transaction;

	printf("requests: %ld\n", open ? (long) xmlChildElementCount(open) : -1L);
	show_part(cib, "nodes", 0);
	show_version(cib);
}

static void without_transaction(cib_t *cib)
{
	NUM(NEWER(cib)->init_transaction(NULL));
	NUM(NEWER(cib)->end_transaction(NULL, true, SYNC));
	NUM(NEWER(cib)->end_transaction(cib, true, SYNC));
	NUM(NEWER(cib)->end_transaction(cib, false, SYNC));
	NUM(add_node(cib, NODE("3")));
}

static void committed(cib_t *cib)
{
	int before = cib->call_id;

	NUM(NEWER(cib)->init_transaction(cib));
	NUM(NEWER(cib)->init_transaction(cib));
	NUM(add_node(cib, NODE("3")));
	NUM(apply(cib, cib->cmds->modify, "nodes", "<node id='3' type='member'/>", cib_transaction | SYNC));
	NUM(apply(cib, cib->cmds->remove, "nodes", NODE("2"), cib_transaction));
	NUM(cib->cmds->query(cib, NULL, NULL, cib_transaction));
	NUM(cib->cmds->noop(cib, cib_transaction));
	NUM(cib->cmds->sync_from(cib, "n1", NULL, cib_transaction));
	NUM(cib->call_id - before);
	show_state(cib);
	NUM(NEWER(cib)->end_transaction(cib, true, SYNC));
	show_state(cib);
}

static void not_committed(cib_t *cib)
{
	static const struct {
		const char *second;
		bool commit;
		int options;
	} cases[] = {
		{ NODE("5"), false, 0 },
		{ NODE("5"), true, cib_dryrun },
		{ NODE("1"), true, 0 },
		{ "<node id='5' no-such='attribute'/>", true, 0 },
	};

	/* the manager of 3.0.0 ends if the result of a transaction is invalid */
	for (size_t i = 0; i < G_N_ELEMENTS(cases) - (cib->variant != cib_file); i++) {
		NUM(NEWER(cib)->init_transaction(cib));
		NUM(add_node(cib, NODE("4")));
		NUM(add_node(cib, cases[i].second));
		NUM(NEWER(cib)->end_transaction(cib, cases[i].commit, SYNC | cases[i].options));
		show_state(cib);
	}
	NUM(NEWER(cib)->init_transaction(cib));
	NUM(NEWER(cib)->end_transaction(cib, true, SYNC));
	show_state(cib);
}

/* The user `nobody` may only read the nodes. */
static void as_user(cib_t *cib)
{
	NUM(apply(cib, cib->cmds->modify, "configuration",
		  "<configuration><crm_config><cluster_property_set id='o'><nvpair id='o-a' name='enable-acl' value='true'/>"
		  "</cluster_property_set></crm_config><acls><acl_target id='nobody'><role id='reader'/></acl_target>"
		  "<acl_role id='reader'><acl_permission id='p' kind='read' xpath='//nodes'/></acl_role></acls></configuration>",
		  SYNC));
	NEWER(cib)->set_user(cib, "nobody");
	NEWER(cib)->set_user(cib, FIELDS(cib)->user);
	puts(FIELDS(cib)->user);
	show_part(cib, "nodes", 0);
	show_part(cib, "resources", 0);
	NUM(apply(cib, cib->cmds->create, "nodes", NODE("6"), SYNC));
	NUM(NEWER(cib)->init_transaction(cib));
	NUM(add_node(cib, NODE("6")));
	NUM(NEWER(cib)->end_transaction(cib, true, SYNC));
	NEWER(cib)->set_user(cib, NULL);
	IS(FIELDS(cib)->user == NULL);
	NUM(apply(cib, cib->cmds->create, "nodes", NODE("6"), SYNC));
	NEWER(cib)->set_user(cib, "root");
}

static void show_ids(cib_t *cib)
{
	const char *for_async = "unset", *for_sync = "unset";

	NUM(NEWER(cib)->client_id(cib, NULL, NULL));
	NUM(NEWER(cib)->client_id(cib, &for_async, &for_sync));
	printf("ids: %zu, same %d\n", for_async ? strlen(for_async) : 0, g_strcmp0(for_async, for_sync) == 0);
}

static void schemas(cib_t *cib)
{
	static const char *const versions[] = { "pacemaker-3.9", "pacemaker-4.0" };

	for (size_t i = 0; i < G_N_ELEMENTS(versions); i++) {
		xmlNode *found = NULL;

		NUM(NEWER(cib)->fetch_schemas(cib, &found, versions[i], SYNC));
		for (xmlNode *each = xmlFirstElementChild(found); each; each = xmlNextElementSibling(each))
			printf("%s %s\n", (const char *) each->name, crm_element_value(each, "version"));
		free_xml(found);
	}
}

int main(int argc, char **argv)
{
	cib_t *cib = opened(argc, argv);

	show_ids(cib);
	NUM(NEWER(cib)->init_transaction(cib));
	NUM(add_node(cib, NODE("3")));
	NUM(NEWER(cib)->end_transaction(cib, true, SYNC));
	NUM(cib->cmds->signon(cib, NULL, cib_command));
	show_ids(cib);
	/* the reference's manager loses a remote request that it reads together with the registration */
	t_sleep(cib->variant == cib_remote ? 2000 : 0);
	filled(cib);
	without_transaction(cib);
	committed(cib);
	not_committed(cib);
	schemas(cib);
	as_user(cib);
	NUM(NEWER(cib)->init_transaction(cib));
	NUM(cib->cmds->signoff(cib));
	IS(FIELDS(cib)->transaction == NULL);
	cib_delete(cib);
	return T_END();
}
