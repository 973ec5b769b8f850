import { runWithoutFaults, type Schedule, staged, voters } from '../script/schedule.ts'

/**
 * Nothing fails. Many names are used so rarely that their resources are deleted in between. The network is
 * slow, so some requests arrive while a resource is being deleted.
 */
export const namesComeAndGo: Schedule = {
  name: 'names-come-and-go',
  prepare(options) {
    const { heartbeatMs } = options.timing
    return {
      ...staged(options, voters(3)),
      path: {
        latency: { kind: 'uniform', minMs: heartbeatMs / 10, maxMs: heartbeatMs / 2 },
        lossPerMille: 0,
        repeatPerMille: 0,
        ordered: false,
      },
      clients: options.clients.filter(({ kind }) => kind === 'worker'),
      workload: {
        ...options.workload,
        spaces: ['a'],
        coldNames: 2 * options.clients.length,
        hotShare: 0,
        thinkMs: 3_000,
        holdMs: 100,
        locksMax: 2,
        modes: ['CW', 'PW', 'EX'],
        // With the value block, few of these are compact locks. So their
        // masters announce the deletion of a name and wait for the response.
        useValueShare: 80,
        ownerShare: 0,
        aloneShare: 0,
        rangeShare: 0,
      },
      faultMs: 30_000,
    }
  },
  run: runWithoutFaults,
}
