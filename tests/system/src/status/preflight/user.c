/* A user's program that imports SYMBOL. It waits if it has an argument, and otherwise shows that somebody has run it. */
#include <stdio.h>
#include <unistd.h>

#ifdef VARIABLE
extern char SYMBOL;
#define USE SYMBOL
#else
int SYMBOL(void);
#define USE SYMBOL()
#endif

int main(int count, char **arguments)
{
    (void) arguments;
    if (count == 1) {
        return fopen("/run/was-run", "w") == NULL;
    }
    pause();
    return USE;
}
