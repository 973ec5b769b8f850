/* Prints the PID of a process with three threads. Each ends when its descriptor (3, 4 or 5) does. Nobody reaps it. */
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static void *await_end(void *descriptor) {
  char byte;
  while (read((int)(long)descriptor, &byte, 1) > 0) {}
  pthread_exit(NULL);
}

int main(void) {
  if (fork() != 0) await_end((void *)0);
  pthread_t thread;
  pthread_create(&thread, NULL, await_end, (void *)4);
  pthread_create(&thread, NULL, await_end, (void *)5);
  dprintf(1, "%d\n", getpid());
  await_end((void *)3);
}
