// The value block.
#include "support.h"

static void write_value(struct probe *writer, char letter) {
  SAME(convert(writer, EX, 0), 0);
  memset(writer->value, letter, DLM_LVB_LEN);
  SAME(convert(writer, NL, LKF_VALBLK), 0);
}

static char read_value(struct probe *reader) {
  SAME(convert(reader, NL, LKF_VALBLK), 0);
  SAME(reader->value[0], reader->value[DLM_LVB_LEN - 1]);
  return reader->value[0];
}

CASE(values_move_as_in_the_table) {
  static const char *const rows[] = {"rrrrrr", "-rrrrr", "--rrrr", "---rrr", "wwwwwr", "wwwwww"};
  struct probe keeper = {.space = new_space()}, a = {.space = keeper.space};
  memset(keeper.value, 'x', DLM_LVB_LEN);
  SAME(lock(&keeper, "r", NL, LKF_VALBLK), 0);
  for (int at = 0; at < DLM_LVB_LEN; at++) SAME(keeper.value[at], 0);
  for (int at = 0; at < 36; at++) {
    int from = at / 6, to = at % 6;
    write_value(&keeper, 'k');
    SAME(lock(&a, "r", from, LKF_VALBLK), 0);
    SAME(a.value[0], 'k');
    memset(a.value, 'a', DLM_LVB_LEN);
    SAME(convert(&a, to, LKF_VALBLK), 0);
    SAME(a.block.sb_flags, 0);
    SAME(a.value[0], rows[from][to] == 'r' ? 'k' : 'a');
    SAME(unlock(&a, 0), EUNLOCK);
    SAME(read_value(&keeper), rows[from][to] == 'w' ? 'a' : 'k');
  }
  dlm_close_lockspace(a.space);
}

CASE(an_unlock_writes_or_spoils_the_value) {
  struct probe keeper = {.space = new_space()}, a = {.space = keeper.space};
  SAME(lock(&keeper, "r", NL, 0), 0);
  SAME(lock(&a, "r", PW, 0), 0);
  memset(a.value, 'a', DLM_LVB_LEN);
  SAME(unlock(&a, LKF_VALBLK), EUNLOCK);
  SAME(read_value(&keeper), 'a');
  SAME(lock(&a, "r", EX, 0), 0);
  SAME(unlock(&a, LKF_IVVALBLK), EUNLOCK);
  read_value(&keeper);
  SAME(keeper.block.sb_flags, DLM_SBF_VALNOTVALID);
  write_value(&keeper, 'k');
  SAME(lock(&a, "r", EX, LKF_VALBLK), 0);
  SAME(a.block.sb_flags, 0);
  SAME(convert(&a, NL, LKF_VALBLK | LKF_IVVALBLK), 0);
  read_value(&keeper);
  SAME(keeper.block.sb_flags, DLM_SBF_VALNOTVALID);
  dlm_close_lockspace(a.space);
}

CASE(an_unlock_just_before_the_close_still_writes) {
  struct probe keeper = {.space = new_space()}, a = {.space = new_space()};
  SAME(lock(&keeper, "r", NL, 0), 0);
  SAME(lock(&a, "r", EX, 0), 0);
  memset(a.value, 'a', DLM_LVB_LEN);
  SAME(begin_unlock(&a, LKF_VALBLK), 0);
  dlm_close_lockspace(a.space);
  SAME(convert(&keeper, PR, LKF_VALBLK), 0);
  SAME(keeper.value[0], 'a');
  SAME(keeper.block.sb_flags, 0);
  dlm_close_lockspace(keeper.space);
}

enum { TURNS = 100 };

struct player {
  struct probe probe;
  bool has_ball;
  atomic_int turns;
};

// Each completion starts the next conversion.
static void play(void *argument) {
  struct player *player = argument;
  struct probe *probe = &player->probe;
  SAME(probe->block.sb_status, 0);
  if (!player->has_ball && ++player->turns > TURNS) return;
  if (player->has_ball) ((unsigned char *)probe->value)[0]++;
  player->has_ball = !player->has_ball;
  SAME(dlm_ls_lock(probe->space, player->has_ball ? EX : NL, &probe->block,
                   LKF_CONVERT | LKF_VALBLK, NULL, 0, 0, play, player, NULL, NULL),
       0);
}

CASE(a_counter_travels_in_the_value) {
  struct player players[2] = {{.probe.space = new_space()}, {.probe.space = new_space()}};
  for (int at = 0; at < 2; at++) SAME(lock(&players[at].probe, "r", NL, LKF_VALBLK), 0);
  for (int at = 0; at < 2; at++) play(&players[at]);
  while (players[0].turns <= TURNS || players[1].turns <= TURNS)
    for (int at = 0; at < 2; at++) pump(players[at].probe.space);
  SAME(convert(&players[0].probe, PR, LKF_VALBLK), 0);
  SAME((unsigned char)players[0].probe.value[0], 2 * TURNS);
  for (int at = 0; at < 2; at++) dlm_close_lockspace(players[at].probe.space);
}
