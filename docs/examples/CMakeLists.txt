# Builds the examples with CMake: cmake -B build && cmake --build build
cmake_minimum_required(VERSION 3.13)
project(examples C)
find_package(PkgConfig REQUIRED)

# The arguments after the name are pkg-config modules.
function(example name)
  pkg_check_modules(${name} REQUIRED IMPORTED_TARGET ${ARGN})
  add_executable(${name} ${name}.c)
  target_link_libraries(${name} PkgConfig::${name})
endfunction()

example(cpg libcpg libcorosync_common)
example(quorum libquorum libcorosync_common)
example(cib-change pacemaker-cib glib-2.0 libxml-2.0)
example(cib-watch pacemaker-cib glib-2.0 libxml-2.0)
example(cib-mirror pacemaker-cib glib-2.0 libxml-2.0)
example(run-agent pacemaker-lrmd glib-2.0)
example(supervise pacemaker-lrmd glib-2.0)
example(fence pacemaker-fencing)
