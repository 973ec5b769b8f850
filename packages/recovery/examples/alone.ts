// examples/alone.ts
import { createRecovery } from '@holdfast/recovery'

export const steps: string[] = []
const recovery = createRecovery({
  install: (view) => void steps.push(`install view ${view.epoch}`),
  transfers: () => ({ transfers: [{ to: 1, record: 'order/42' }], isOver: true }),
  accept: (from, record) => void steps.push(`node ${from} holds ${record}`),
  resume: () => void steps.push('repeat pending calls'),
  activate: () => void steps.push('free the locks of lost nodes'),
  open: () => void steps.push('grant again'),
})

// Node 1 is the only survivor. With others, deliver the `send` outputs of `drain()`.
const members = [{ id: 1, joined: 1, eligible: true, weight: 1 }]
const view = { epoch: 2, lastActive: 1, self: 1, members, notes: [] }
recovery.handle({ kind: 'view-installed', view }, 0)
recovery.handle({ kind: 'view-activated', epoch: 2 }, 0)
