/* "user UID GID" prints the result of an initialization with these ids. */
#include "../ais.h"

#include <saClm.h>

int main(int argc, char **argv)
{
	SaClmHandleT service;

	CHECK(argc == 3 && setgid(atoi(argv[2])) == 0 && setuid(atoi(argv[1])) == 0);
	printf("%d", saClmInitialize(&service, NULL, &(SaVersionT){ 'B', 1, 1 }));
	return 0;
}
