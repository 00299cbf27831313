# Compiles pacemaker's unit tests in the sources $1 into the new folder "programs", if they are about a function in the headers $2.
# Tests that read private structures are left out. So are those that call internal functions: they do not link with the libraries in $3.
set -e
mkdir programs
# what configure would write, and the set-up of the reference's own build for tests
printf '#define %s 1\n' _GNU_SOURCE HAVE_STRNDUP HAVE_STRNLEN HAVE_STRCHRNUL HAVE_SETENV HAVE_STRERROR HAVE_ALPHASORT > config.h
echo '#include <crm_config.h>' >> config.h
printf 'int pcmk__xml_test_%s_group(void **state) { return 0; }\n' setup teardown > set_up.c
flags=$(pkg-config --cflags --libs glib-2.0 libxml-2.0 libqb cmocka)
for test in "$1"/lib/*/tests/*/*_test.c; do
  name=$(basename "$test" _test.c)
  if grep -rqE "[ *]$name ?\(" "$2" && ! grep -q _private.h "$test"; then
    # shellcheck disable=SC2086 # several words
    cc -w -o "programs/$name" "$test" set_up.c -I. -I"$1/include" -I"$1/lib/common" -I"$2" -Wl,--allow-shlib-undefined \
      "$3"/* $flags -lm 2> /dev/null || echo "left out: $name"
  fi
done
