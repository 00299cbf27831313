/*
 * Connects to the reference's pacemaker-remoted, which this program starts in place of the host's executor. The argument says how
 * both ends prove who they are: `key` or `certificates`. T_FRESH
 */
#include "lrmd/common.h"

#include <errno.h>
#include <signal.h>

static const char CERTIFICATES[] =
	"cd /run; request='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';"
	"$request -subj /CN=ca -keyout ca.key -out ca.pem 2>/dev/null &&"
	"$request -subj /CN=n2 -CA ca.pem -CAkey ca.key -keyout own.key -out own.pem 2>/dev/null";

static const char START[] =
	"kill $(pidof pacemaker-execd); while pidof pacemaker-execd >/dev/null; do sleep 0.1; done;"
	"PCMK_logfile=none PCMK_logfacility=none PCMK_remote_address=127.0.0.1 /usr/sbin/pacemaker-remoted >/dev/null 2>&1 &"
	"until ss -ltn | grep -q :3121; do sleep 0.1; done";

static lrmd_t *client(int port)
{
	lrmd_t *lrmd = lrmd_remote_api_new("n2", "127.0.0.1", port);

	lrmd->cmds->set_callback(lrmd, on_event);
	pending_events = 0;
	return lrmd;
}

/* The reference reports a refused handshake as EPROTO if the refusal arrives during its first step, and else as EKEYREJECTED. */
static void on_refusal(lrmd_event_data_t *event)
{
	if (event->connection_rc == -EPROTO)
		event->connection_rc = -EKEYREJECTED;
	on_event(event);
}

/* Tries both ways to connect, which must fail. */
static void refused(const char *why, int port)
{
	lrmd_t *lrmd = client(port);

	puts(why);
	NUM(lrmd->cmds->connect(lrmd, "program", NULL));
	lrmd_api_delete(lrmd);
	lrmd = client(port);
	lrmd->cmds->set_callback(lrmd, on_refusal);
	if (NUM(lrmd->cmds->connect_async(lrmd, "program", 5000)) == 0)
		await(2);
	NUM(lrmd->cmds->is_connected(lrmd));
	lrmd_api_delete(lrmd);
}

static void session(bool is_async)
{
	lrmd_t *lrmd = client(0);

	if (is_async) {
		NUM(lrmd->cmds->connect_async(lrmd, "program", 20000));
		await(1);
	} else {
		NUM(lrmd->cmds->connect(lrmd, "program", NULL));
	}
	NUM(lrmd->cmds->is_connected(lrmd));
	registered(lrmd, "r");
	IS(lrmd->cmds->exec(lrmd, "r", "code3", "data", 0, 15000, 0, 0, with("name", "value")) > 0);
	await(1);
	NUM(lrmd->cmds->poke_connection(lrmd));
	await(1);
	unregistered(lrmd, "r");
	NUM(lrmd->cmds->disconnect(lrmd));
	lrmd_api_delete(lrmd);
}

int main(int argc, char **argv)
{
	bool has_key = strcmp(argv[1], "key") == 0;

	signal(SIGPIPE, SIG_IGN);
	unsetenv("LD_LIBRARY_PATH");
	setenv("PCMK_authkey_location", "/run/authkey", 1);
	if (has_key) {
		NUM(system("echo secret >/run/authkey"));
	} else {
		NUM(system(CERTIFICATES));
		setenv("PCMK_ca_file", "/run/ca.pem", 1);
		setenv("PCMK_cert_file", "/run/own.pem", 1);
		setenv("PCMK_key_file", "/run/own.key", 1);
	}
	NUM(system(START));
	refused("closed port", 3122);
	if (has_key) {
		/* corosync's key does not count, and a key that was read is kept for a minute */
		NUM(system("mv /run/authkey /etc/corosync/authkey"));
		refused("no key", 0);
		NUM(system("mv /etc/corosync/authkey /run/authkey"));
	}
	session(false);
	session(true);
	if (!has_key) {
		unsetenv("PCMK_ca_file");
		NUM(system("echo secret >/run/authkey"));
		refused("a key in place of a certificate", 0);
	}
	return T_END();
}
