/* An AMF component that accepts each callback and prints it. */
#include "../ais.h"

#include <saAmf.h>

static SaAmfHandleT amf;

static void on_set(SaInvocationT invocation, const SaNameT *name, SaAmfHAStateT state, SaAmfCSIDescriptorT *csi)
{
	puts(state == SA_AMF_HA_ACTIVE ? "active" : state == SA_AMF_HA_STANDBY ? "standby" : "quiesced");
	OK(saAmfResponse(amf, invocation, SA_AIS_OK));
}

static void on_remove(SaInvocationT invocation, const SaNameT *name, const SaNameT *csi, SaAmfCSIFlagsT flags)
{
	puts("removed");
	OK(saAmfResponse(amf, invocation, SA_AIS_OK));
}

static void on_terminate(SaInvocationT invocation, const SaNameT *name)
{
	puts("terminated");
	OK(saAmfResponse(amf, invocation, SA_AIS_OK));
	exit(0);
}

int main(void)
{
	SaNameT name;

	setlinebuf(stdout);
	OK(saAmfInitialize(&amf, &(SaAmfCallbacksT){ NULL, on_terminate, on_set, on_remove }, &(SaVersionT){ 'B', 1, 1 }));
	OK(saAmfComponentNameGet(amf, &name));
	OK(saAmfComponentRegister(amf, &name, NULL));
	OK(saAmfDispatch(amf, SA_DISPATCH_BLOCKING));
	return 0;
}
