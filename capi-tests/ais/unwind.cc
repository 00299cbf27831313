/* Callbacks that do not return. All AIS libraries share the code that calls them. */
#include "../unwind.hh"
#include "ais.h"

#include <initializer_list>
#include <saClm.h>

static SaClmHandleT handle;
static int calls, returns;

static void on_node(SaInvocationT, const SaClmClusterNodeT *, SaAisErrorT)
{
	calls++;
	leave();
}

static int dispatch(void)
{
	saClmDispatch(handle, SA_DISPATCH_BLOCKING);
	return ++returns;
}

int main()
{
	SaClmCallbacksT callbacks = { on_node, NULL };
	SaVersionT version = { 'B', 1, 1 };

	OK(saClmInitialize(&handle, &callbacks, &version));
	for (const char *way : { "cancel", "exit", "throw", "jump" }) {
		method = way;
		calls = 0;
		OK(saClmClusterNodeGetAsync(handle, 1, 1));
		OK(saClmClusterNodeGetAsync(handle, 2, 1));
		test_exit("saClmDispatch", dispatch);
		EQUAL(calls, 1);
		OK(saClmDispatch(handle, SA_DISPATCH_ONE));
		EQUAL(calls, 2);
	}
	cancelled(dispatch);
	EQUAL(returns, 0);
	OK(saClmFinalize(handle));
	return T_END();
}
