import { html, nothing } from 'lit-html'
import type {
  Health,
  LockList,
  LockRow,
  MemberRow,
  SessionRow,
  Use,
  WaitRow,
} from '../model/answers.ts'
import { type Column, type Content, count, duration, lockLink, note, table } from './parts.ts'

const PARTIAL = 'Some locks may be missing: the cluster has just changed, or too many calls wait.'

const byId = ({ id }: { readonly id: string }): string => id

function lockCell(row: LockRow): Content {
  return html`${lockLink(row)}${row.label === '' ? nothing : html`<small>${row.label}</small>`}`
}

const WAITS: readonly Column<WaitRow>[] = [
  ['Lock', lockCell],
  ['For', ({ forMs }) => duration(forMs), 'number'],
  ['Mode', ({ mode }) => mode, 'short'],
  ['Program', ({ program }) => program],
  [
    'Waits for',
    ({ blocker, isInCircle }) =>
      html`${blocker} ${isInCircle ? html`<b class="tag">circle</b>` : nothing}`,
  ],
]

export function waitsTable({ waits: { rows, count: all }, isPartial }: Use): Content {
  return html`${table(WAITS, rows, byId)}
    ${note(all === 0 && 'No program waits for a lock.')}
    ${note(all > rows.length && `The longest ${rows.length} of ${count(all)}.`)}
    ${note(isPartial && PARTIAL)}`
}

const LOCKS: readonly Column<LockRow>[] = [
  ['Lock', lockCell],
  ['Queue', ({ queue }) => queue, 'short'],
  ['Mode', ({ mode }) => mode, 'short'],
  ['Since', ({ forMs }) => duration(forMs), 'number'],
  ['Program', ({ program }) => program],
]

export function locksTable({ rows, hasMore, isPartial }: LockList): Content {
  return html`${table(LOCKS, rows, byId)}
    ${note(rows.length === 0 && 'No locks were found.')}
    ${note(hasMore && `The first ${rows.length}. Search to see others.`)}
    ${note(isPartial && PARTIAL)}`
}

const SESSIONS: readonly Column<SessionRow>[] = [
  ['Session', ({ name, node }) => html`${name}<small>at ${node}</small>`, 'short'],
  ['Program', ({ program, user }) => html`${program}${user && html`<small>user ${user}</small>`}`],
  ['Open', ({ forMs }) => duration(forMs), 'number'],
  ['Silent', ({ silentMs }) => duration(silentMs), 'number'],
  ['Holds', ({ held }) => count(held), 'number'],
  ['Waits', ({ waiting }) => count(waiting), 'number'],
]

export function sessionsTable({ sessions: { rows, count: all } }: Use): Content {
  return html`${table(SESSIONS, rows, byId)}
    ${note(all > rows.length && `The busiest ${rows.length} of ${count(all)}.`)}`
}

const MEMBERS: readonly Column<MemberRow>[] = [
  ['Node', ({ node }) => node],
  [
    'State',
    ({ state, isWell }) => html`<span class="state ${isWell ? 'good' : 'warn'}">${state}</span>`,
    'short',
  ],
  ['Votes', ({ votes }) => count(votes), 'number'],
  ['Address', ({ address }) => address],
]

export function membersTable({ members, summary }: Health): Content {
  return html`${table(MEMBERS, members, ({ node }) => node)}${note(summary)}`
}
