/* crm_strdup_printf() in C, because Rust cannot define variadic functions. The exported symbol jumps here. */
#define _GNU_SOURCE
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

char *systole_strdup_printf(const char *format, ...)
{
    char *text = NULL;
    va_list arguments;

    va_start(arguments, format);
    if (vasprintf(&text, format, arguments) < 0) {
        /* Callers do not expect NULL. */
        abort();
    }
    va_end(arguments);
    return text;
}
