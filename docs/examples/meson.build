# Builds the examples with meson: meson setup build && meson compile -C build
project('examples', 'c')

common = dependency('libcorosync_common')
glib = dependency('glib-2.0')

executable('cpg', 'cpg.c', dependencies: [dependency('libcpg'), common])
executable('quorum', 'quorum.c', dependencies: [dependency('libquorum'), common])
executable('cib-change', 'cib-change.c', dependencies: [dependency('pacemaker-cib'), glib, dependency('libxml-2.0')])
executable('cib-watch', 'cib-watch.c', dependencies: [dependency('pacemaker-cib'), glib, dependency('libxml-2.0')])
executable('cib-mirror', 'cib-mirror.c', dependencies: [dependency('pacemaker-cib'), glib, dependency('libxml-2.0')])
executable('run-agent', 'run-agent.c', dependencies: [dependency('pacemaker-lrmd'), glib])
executable('supervise', 'supervise.c', dependencies: [dependency('pacemaker-lrmd'), glib])
executable('fence', 'fence.c', dependencies: dependency('pacemaker-fencing'))
