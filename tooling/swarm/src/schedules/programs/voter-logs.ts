/** All voters crash, and only a quorum comes back. Its disks must have every ticket and marker, and none that was used. */
import type { Schedule, StagedNode } from '../script/schedule.ts'
import { staged, voters } from '../script/schedule.ts'
import { inRounds, primaryOf, type Stage } from '../script/stage.ts'

const CLUSTERS: readonly (readonly StagedNode[])[] = [
  voters(1),
  voters(3),
  voters(3),
  [...voters(2), { name: 'n3', votes: 1, witness: true }],
  [...voters(3), { name: 'n4', votes: 0 }],
]

function cutPower(stage: Stage): void {
  for (const node of stage.others()) node.crash()
}

/** Before the cut, one node is down, or some get no log, or the disks are slow. */
const inPowerCuts = inRounds({
  name: 'tickets-in-power-cuts',
  prepare: (options) => ({
    ...staged(options, CLUSTERS[options.seed % CLUSTERS.length] ?? []),
    inMemory: [],
    reservations: 'kept',
  }),
  lengthInLeases: 14,
  round(stage, leader) {
    const { world, random, promiseMs } = stage
    if (stage.others().length === 1) return stage.after(5 * promiseMs, () => cutPower(stage))
    const fresh = random.pick([primaryOf(stage, leader), random.pick(stage.others())])
    const stale = random.pick(stage.others(fresh))
    const latency = { kind: 'constant', ms: promiseMs / 3 } as const
    const fault = random.pick([
      () => [stage.abandon(stale), stale.crash()],
      () =>
        stage
          .others(fresh)
          .map((to) => stage.lose(['log-append'], { to, until: () => fresh.state === 'down' })),
      () => stage.others().map(({ disk }) => disk.setBehaviour({ latency, failurePerMille: 0 })),
    ])
    stage.after(2 * promiseMs, fault)
    stage.after((5 + random.below(100) / 100) * promiseMs, () => {
      stage.abandon(fresh)
      cutPower(stage)
      world.abandoned.delete(stale.name)
      for (const { disk } of stage.others()) disk.setBehaviour(world.options.disk)
      stale.start()
    })
  },
})

/** Two nodes get votes, and all crash before the log reaches them. They are a quorum, and must wait for the first (X4). */
const withFormerVoters = inRounds({
  name: 'tickets-with-former-voters',
  prepare: (options) => ({
    ...staged(
      options,
      voters(3).map((node, at) => ({ ...node, late: at > 0 })),
    ),
    inMemory: [],
    reservations: 'kept',
  }),
  lengthInLeases: 30,
  round(stage, first) {
    if (stage.world.counts.rounds > 1) return
    const later = ['n2', 'n3'].map((name) => stage.node(name))
    stage.lose(['log-append'], { from: first, until: () => first.state === 'down' })
    stage.after(2 * stage.promiseMs, () => later.map((node) => node.start()))
    stage.when(
      () => later.every(({ machine }) => machine?.view?.voters.length === 3),
      () => {
        stage.abandon(first)
        cutPower(stage)
      },
    )
  },
})

export const withVoterLogs: readonly Schedule[] = [inPowerCuts, withFormerVoters]
