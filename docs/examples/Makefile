# Builds the examples with pkg-config: make

PROGRAMS = cpg quorum cib-watch run-agent fence
CFLAGS ?= -O2 -Wall

all: $(PROGRAMS)

cpg: MODULES = libcpg libcorosync_common
quorum: MODULES = libquorum libcorosync_common
cib-watch: MODULES = pacemaker-cib glib-2.0 libxml-2.0
run-agent: MODULES = pacemaker-lrmd glib-2.0
fence: MODULES = pacemaker-fencing

$(PROGRAMS): %: %.c
	$(CC) $(CPPFLAGS) $(CFLAGS) $(LDFLAGS) -o $@ $< $$(pkg-config --cflags --libs $(MODULES))

clean:
	rm -f $(PROGRAMS)

.PHONY: all clean
