/* A user of Debian's libo2dlm, which loads libdlm by itself. The program joins the domain in its
 * argument, and answers each order with a line: `ex`, `pr`, `try-ex`, `try-pr`, `unlock` or `read`
 * with a name, or `write` with a name and a word. */
#include <o2dlm/o2dlm.h>
#include <stdio.h>
#include <string.h>

static errcode_t obey(struct o2dlm_ctxt *domain, const char *order, char *name, char *word) {
  if (strcmp(order, "unlock") == 0) return o2dlm_unlock(domain, name);
  if (strcmp(order, "read") == 0) return o2dlm_read_lvb(domain, name, word, 32, NULL);
  if (strcmp(order, "write") == 0) return o2dlm_write_lvb(domain, name, word, 32, NULL);
  int flags = strstr(order, "try-") ? O2DLM_TRYLOCK : 0;
  return o2dlm_lock(domain, name, flags,
                    strstr(order, "ex") ? O2DLM_LEVEL_EXMODE : O2DLM_LEVEL_PRMODE);
}

static int answer(errcode_t error, const char *word) {
  puts(error ? error_message(error) : word);
  fflush(stdout);
  return error != 0;
}

int main(int count, char **arguments) {
  if (count != 2) return 2;
  initialize_o2dl_error_table();
  struct o2dlm_ctxt *domain = NULL;
  /* Without a path, libo2dlm uses libdlm instead of its own file system. */
  if (answer(o2dlm_initialize(NULL, arguments[1], &domain), "joined")) return 1;

  char line[128];
  while (fgets(line, sizeof line, stdin)) {
    char order[16] = "", name[32] = "", word[33] = "";
    sscanf(line, "%15s %31s %32s", order, name, word);
    errcode_t error = obey(domain, order, name, word);
    answer(error, strcmp(order, "read") == 0 ? word : "ok");
  }
  return answer(o2dlm_destroy(domain), "left");
}
