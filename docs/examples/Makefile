# Builds the examples with pkg-config: make

PROGRAMS = cpg quorum cib-change cib-watch cib-mirror run-agent supervise fence
CFLAGS ?= -O2 -Wall

all: $(PROGRAMS)

cpg: MODULES = libcpg libcorosync_common
quorum: MODULES = libquorum libcorosync_common
cib-change cib-watch cib-mirror: MODULES = pacemaker-cib glib-2.0 libxml-2.0
run-agent supervise: MODULES = pacemaker-lrmd glib-2.0
fence: MODULES = pacemaker-fencing

$(PROGRAMS): %: %.c
	$(CC) $(CPPFLAGS) $(CFLAGS) $(LDFLAGS) -o $@ $< $$(pkg-config --cflags --libs $(MODULES))

clean:
	rm -f $(PROGRAMS)

.PHONY: all clean
