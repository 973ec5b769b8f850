/**
 * The data that a member publishes about itself. It is part of the view, so all members agree on it.
 *
 * A member puts its data into each heartbeat until its view has that data, and the leader copies it into the next view.
 * A heartbeat counts only in its own epoch, so a delayed one never brings back data that a view has replaced.
 */
import { isData } from '../model/check-view.ts'
import { memberOf, type View, type ViewMember } from '../model/view.ts'
import { isSelfMember, type State } from './state.ts'

type WithData = { readonly data?: string }

export function onPublish(state: State, data: string): void {
  if (!isData(data)) {
    state.out.observe({ kind: 'rejected', from: state.self.node, reason: 'too much data' })
    return
  }
  if (data !== state.life.data && isSelfMember(state)) state.timers.set('heartbeat', state.now)
  state.life.data = data
}

/** No field without data, so that the messages and records of other clusters do not grow. */
export function dataOf({ data }: { readonly data?: string | undefined } = {}): WithData {
  return data === undefined ? {} : { data }
}

export function unpublishedData(state: State, view: View): WithData {
  const { data } = state.life
  return data === undefined || memberOf(view, state.self.node)?.data === data ? {} : { data }
}

/** The member as the next view lists it. */
export function withNewData(state: State, member: ViewMember, reasons: string[]): ViewMember {
  const data = state.evidence.reports.get(member.node)?.data
  if (data === undefined || data === member.data) return member
  reasons.push(`${member.node} changed its data`)
  return { ...member, data }
}
