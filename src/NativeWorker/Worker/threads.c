// .NET starts its finalizer thread before Main. The linker sends that call here, and the thread waits until Main has
// restricted the process. It then inherits the restrictions, and the process need not execute itself again.
// LinuxConfinement.Restrict counts the threads, so one that gets past this file costs time and not confinement.
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stddef.h>

int __real_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument);

static void *(*held_run)(void *);
static void *held_argument;
static bool is_holding = true;
static sem_t started;

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument)
{
    if (!is_holding)
        return __real_pthread_create(thread, attributes, run, argument);
    is_holding = false;
    held_run = run;
    held_argument = argument;
    return 0;
}

static void *run_held(void *argument)
{
    sem_post(&started);
    return held_run(argument);
}

// Returns an error number, or 0 once the thread runs. On a busy machine it could otherwise get its first turn under the
// seccomp filter, and glibc aborts the process if a new thread cannot register its restartable sequence (rseq).
int start_held_thread(void)
{
    pthread_t thread;
    is_holding = false;
    if (held_run == NULL)
        return 0;
    sem_init(&started, 0, 0);
    int error = __real_pthread_create(&thread, NULL, run_held, held_argument);
    while (error == 0 && sem_wait(&started) != 0)
        continue;
    return error;
}
