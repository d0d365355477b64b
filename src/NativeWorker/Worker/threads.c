// .NET starts its finalizer thread before Main. The linker sends that call here, and the thread waits until Main has
// restricted the process. It then inherits the restrictions, and the process need not execute itself again.
// LinuxConfinement.Restrict counts the threads, so one that gets past this file costs time and not confinement.
#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>

int __real_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument);

static void *(*held_run)(void *);
static void *held_argument;
static bool is_holding = true;

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument)
{
    if (!is_holding)
        return __real_pthread_create(thread, attributes, run, argument);
    is_holding = false;
    held_run = run;
    held_argument = argument;
    return 0;
}

// Returns an error number, or 0.
int start_held_thread(void)
{
    pthread_t thread;
    is_holding = false;
    return held_run == NULL ? 0 : __real_pthread_create(&thread, NULL, held_run, held_argument);
}
