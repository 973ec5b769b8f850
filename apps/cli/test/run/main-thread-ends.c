/* Ends its main thread. Another thread then prints the PID, and stays. */
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static void *stay(void *main_thread) {
  pthread_join((pthread_t)main_thread, NULL);
  dprintf(1, "%d\n", getpid());
  sleep(600);
  return NULL;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, stay, (void *)pthread_self());
  pthread_exit(NULL);
}
