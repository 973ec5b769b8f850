import type { Bug } from './plant.ts'

const restart = 'apps/node/src/machine/restart'
const register = 'packages/membership/src/register'

/** Bugs that cost a ticket, a marker or an orphan, or bring one back. */
const bugs: readonly Bug[] = [
  {
    name: 'start-erases-saved-state',
    file: `${restart}/saved-record.ts`,
    find: '{ ...this.#saved, ...this.carried.toWrite() }',
    replace: '{ ...this.#saved }',
    note: 'the first write of a start drops the saved orphans',
    schedule: 'early-ends-alone',
  },
  {
    name: 'slow-start-drops-orphans',
    file: `${restart}/restoring.ts`,
    find: 'isAlone(record.view, this.#self)',
    replace: 'this.#node.isAlone()',
    note: 'a start that outlasts its wait for sessions restores nothing',
    schedule: 'early-ends-alone',
  },
  {
    name: 'neighbour-on-port-erases',
    file: `${restart}/restoring.ts`,
    find: 'this.#load(own ?? {},',
    replace: 'this.#load(saved,',
    note: 'the restart file of another cluster on the port makes a node drop its saved state',
    schedule: 'early-ends-alone',
  },
  {
    name: 'saved-orphans-stay',
    file: `${restart}/carried-state.ts`,
    find: 'this.programs.delete(session)',
    replace: 'false',
    note: 'a crash after a restart brings an unlocked orphan back',
    schedule: 'tickets-killed-alone',
  },
  {
    name: 'answer-before-removal',
    file: `${restart}/write-ahead.ts`,
    find: "output.kind === 'session' && held",
    replace: 'false',
    note: 'an unlock returns while the disk still has its orphan',
    schedule: 'killed-in-removal-alone',
  },
  {
    name: 'end-waits-for-removal',
    file: `${restart}/write-ahead.ts`,
    find: "output.kind === 'session' && endsUnasked(output)",
    replace: 'false',
    note: 'a node has lost its lease, and its sessions hear of it only when the disk has answered',
    schedule: 'stalled-in-removal-alone',
  },
  {
    name: 'clusters-share-the-last-seen',
    file: `${register}/io.ts`,
    find: 'return mark === undefined ?',
    replace: "return mark === undefined || stem === 'sighting.1' ?",
    note: 'the newer record of another cluster passes for a lost write',
    schedule: 'two-clusters',
  },
  {
    name: 'clusters-share-pid-files',
    file: `${register}/pid-files.ts`,
    find: 'mark === this.#host.mark?.()',
    replace: 'true',
    note: 'a cluster takes its era from the PID files of another, and removes them',
    schedule: 'two-clusters',
  },
  {
    name: 'clusters-share-sockets',
    file: `${register}/pod-sockets.ts`,
    find: 'this.#isMarked(name) && pod.remove(name)',
    replace: 'pod.remove(name)',
    note: 'a cluster removes the proofs of death of another',
    schedule: 'two-clusters',
  },
  {
    name: 'purge-takes-markers',
    file: 'packages/lock-engine/src/model/reservation.ts',
    find: 'nameOf(key).name.endsWith(markerSuffix)',
    replace: 'false',
    note: 'a purge lets the next machine repeat a job',
    schedule: 'tickets-in-upgrades',
  },
  {
    name: 'job-ignores-marker',
    file: 'packages/client/src/recipes/run-claim.ts',
    find: 'this.#terms.atLeastMs !== 0',
    replace: 'false',
    note: 'a job whose program has let go of its lock runs again',
    schedule: 'tickets-in-upgrades',
  },
  {
    name: 'busy-lock-counts-as-run',
    file: 'packages/client/src/recipes/run-claim.ts',
    find: '(await this.#needsNoTurn())',
    replace: 'true',
    note: 'a run that nobody does counts as done',
    schedule: 'tickets-in-upgrades',
  },
  {
    name: 'compaction-forgets-periods',
    file: 'packages/client/src/recipes/run-marker.ts',
    find: 'await this.#commit({ ...claim, label: labelOf(kind, at, id) }, id, limits)',
    replace: '',
    note: 'a machine whose clock is some periods late repeats a job',
    schedule: 'tickets-in-upgrades',
  },
  {
    name: 'early-timer-names-last-period',
    file: 'packages/client/src/recipes/run-plan.ts',
    find: 'EARLY_MS_MAX = 500',
    replace: 'EARLY_MS_MAX = 0',
    note: 'two timers around the start of a period both run the job',
    schedule: 'tickets-in-upgrades',
  },
]

export const savedStatePlants: readonly Bug[] = bugs.map((bug) => ({ ...bug, programs: true }))
