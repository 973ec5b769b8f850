// Adds 1 to the number in a file, five times. This program knows only the Linux DLM.
// It needs no check of its lock: the library ends a process that loses one.
#include <err.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>
#include <unistd.h>

#include <libdlm.h>

int main(int argc, char **argv) {
  if (argc != 2) errx(64, "usage: count FILE");
  for (int turn = 0; turn < 5; turn++) {
    int lock = 0, number;
    if (lock_resource("counter", LKM_EXMODE, 0, &lock) != 0) err(1, "lock");
    FILE *file = fopen(argv[1], "r+");
    if (!file || fscanf(file, "%d", &number) != 1) err(1, "%s", argv[1]);
    usleep(100 * 1000);
    rewind(file);
    fprintf(file, "%d", number + 1);
    if (fclose(file) != 0) err(1, "%s", argv[1]);
    printf("%d\n", number + 1);
    fflush(stdout);
    if (unlock_resource(lock) != 0) err(1, "unlock");
  }
}
