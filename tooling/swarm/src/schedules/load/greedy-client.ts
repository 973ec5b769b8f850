import type { World } from '../../world/world.ts'
import { type Schedule, staged, voters } from '../script/schedule.ts'

/** How long a node works on one input, ms. So a burst of calls takes longer than a lease. */
const INPUT_MS = 2
const POLL_MS = 20

/** Nothing fails, but one client sends bursts of calls to a slow node. No other client may lose its locks. */
export const greedyClient: Schedule = {
  name: 'greedy-client',
  prepare(options) {
    const clients = options.clients.slice(0, 4).map((client, place) => {
      return { ...client, kind: place === 0 ? 'greedy' : 'worker', place } as const
    })
    return {
      ...staged(options, voters(3)),
      clients,
      calm: true,
      inputMs: INPUT_MS,
      workload: { ...options.workload, closeShare: 0, thinkMs: 150, locksMax: 2 },
    }
  },
  run(world) {
    world.counts.rounds += 1
    let isOver = false
    const modest = world.workingClients
      .slice(1)
      .map(({ client }) => ({ client, wasTrusted: false }))
    const poll = (): void => {
      if (isOver) return
      for (const one of modest) {
        if (one.wasTrusted && !one.client.trusted) reportLoss(one.client.name, world)
        one.wasTrusted = one.client.trusted
      }
      world.simulation.after(POLL_MS, poll)
    }
    poll()
    return () => {
      isOver = true
    }
  },
}

function reportLoss(client: string, { options, report }: World): void {
  const sentence = `${client} lost its locks, because ${options.clients[0]?.name} sent so many calls`
  report({ kind: 'lost-lock', checker: 'fair-turns', sentence })
}
