import type { Epoch, Incarnation } from '@holdfast/primitives'
import type { MemberFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { createExemptions, type IsExempt } from './exemptions.ts'

const NAME = 'no-act-after-eviction'

/**
 * An eviction is final. An admission is an incarnation together with the epoch that admitted it. Once a view
 * drops an admission, no later view has it. A failover of the store may undo a view, but then nobody ever
 * takes over in it.
 *
 * A process installs only views that list it under its first admission. So a process that was evicted and
 * readmitted without its knowledge does not continue with its old state.
 */
export function createNoActAfterEviction(isExempt: IsExempt = createExemptions()): Checker {
  const views = new Map<Epoch, readonly MemberFact[]>()
  const timelines = new Map<Epoch, string | undefined>()
  const active = new Set<Epoch>()
  const spans = new Map<string, { readonly who: string; first: Epoch; last: Epoch }>()
  const ownAdmission = new Map<Incarnation, Epoch>()

  const learn = (epoch: Epoch, members: readonly MemberFact[]): void => {
    views.set(epoch, members)
    for (const member of members) {
      const key = keyOf(member)
      const span = spans.get(key) ?? { who: describe(member), first: epoch, last: epoch }
      span.first = Math.min(span.first, epoch)
      span.last = Math.max(span.last, epoch)
      spans.set(key, span)
    }
  }
  const isLost = (epoch: Epoch, later: Epoch): boolean =>
    isExempt('view-lost-in-failover', {
      isOfOtherTimeline: timelines.get(epoch) !== timelines.get(later),
      wasActive: active.has(epoch),
    })
  const checkGaps = (): void => {
    for (const [epoch, members] of views) {
      const present = new Set(members.map(keyOf))
      for (const [key, { who, first, last }] of spans) {
        if (epoch <= first || epoch >= last || present.has(key)) continue
        if (isLost(epoch, last)) continue
        throw new Violation(NAME, `${who} is in epochs ${first} and ${last} but not in ${epoch}`)
      }
    }
  }
  return {
    name: NAME,
    onPower({ epoch, at, mayTakeOverUntil }) {
      if (mayTakeOverUntil <= at || active.has(epoch)) return
      active.add(epoch)
      checkGaps()
    },
    onInstalled({ process, epoch, members, timeline }) {
      if (!views.has(epoch)) {
        timelines.set(epoch, timeline)
        learn(epoch, members)
        checkGaps()
      }
      const own = members.find((member) => member.incarnation === process.incarnation)
      // A voter that is no member also installs the views. The checker `one-power` covers that it may not act.
      if (own === undefined) return
      const before = ownAdmission.get(process.incarnation) ?? own.joined
      if (before !== own.joined) {
        throw new Violation(
          NAME,
          `${process.node}, admitted in epoch ${before}, went on after it was admitted anew in epoch ${own.joined}`,
        )
      }
      ownAdmission.set(process.incarnation, own.joined)
    },
  }
}

function keyOf({ incarnation, joined }: MemberFact): string {
  return `${incarnation}@${joined}`
}

function describe({ node, incarnation, joined }: MemberFact): string {
  return `${node} (${incarnation}, admitted in epoch ${joined})`
}
