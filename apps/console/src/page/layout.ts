/** The web console's top-level page template, including the cluster health banner. */
import { html, nothing, type TemplateResult } from 'lit-html'
import type { Chain, LockList, QueryResult, State, Usage } from '../model/responses.ts'
import { drawChain } from './drawing.ts'
import { type Content, count, duration, FRESH_MS, lockLink, reading } from './parts.ts'
import { locksTable, membersTable, sessionsTable, waitsTable } from './tables.ts'

/** The banner names the programs of a wait cycle if they fit in this many characters. */
const NAMES_MAX = 48

export interface PageState {
  state?: State
  search: string
  locks?: QueryResult<LockList> | undefined
  /** The lock whose chain is shown. Without one, the page shows the worst chain. */
  key: string | undefined
  chain?: QueryResult<Chain> | undefined
  isPaused: boolean
  /** True when the server of the page does not answer. */
  isDisconnected: boolean
  /** The time since `state` came. */
  silentMs: number
}

export interface Actions {
  search(text: string): void
  togglePause(): void
}

export function layout(shown: PageState, actions: Actions, charts: Element): TemplateResult {
  const { state, locks, key, chain, isPaused, silentMs } = shown
  const outage = outageOf(shown)
  const [level, verdict] = outage === undefined ? verdictOf(state, silentMs) : ['bad', outage]
  const onInput = ({ target }: Event): void => actions.search((target as HTMLInputElement).value)
  const search = html`<input type="search" aria-label="Search locks" maxlength="255"
    placeholder="Part of a name (press /)" spellcheck="false" @input=${onInput}>`
  const which =
    key === undefined
      ? html`<span class="hint">${chain?.value?.name ? 'The worst chain' : ''}</span>`
      : html`<a href="#none">Show the worst</a>`
  return html`
    <header>
      <h1>Holdfast</h1>
      <span class="hint">${sourceOf(shown)}</span>
      <button @click=${actions.togglePause}>${isPaused ? 'Resume' : 'Pause'}</button>
    </header>
    <div role="status" class="verdict state ${level}"><span>${verdict}</span></div>
    <main class=${outage === undefined && !isPaused ? nothing : 'stale'}>
      ${charts}
      ${panel('waits', 'Locks with waits', reading(state?.use, waitsTable, silentMs))}
      ${panel('chain', 'Who waits for whom', reading(chain, drawChain, silentMs), which)}
      ${panel('members', 'Members', reading(state?.health, membersTable, silentMs))}
      ${panel('locks', titleOfLocks(state?.use.value), reading(locks, locksTable, silentMs), search)}
      ${panel('sessions', 'Sessions', reading(state?.use, sessionsTable, silentMs))}
    </main>`
}

function panel(id: string, title: string, content: Content, tool: Content = nothing): Content {
  return html`<section id=${id} tabindex="-1" aria-labelledby="${id}-title">
    <div class="top"><h2 id="${id}-title">${title}</h2>${tool}</div>${content}
  </section>`
}

function titleOfLocks(use: Usage | undefined): string {
  return use === undefined || use.isPartial ? 'Locks' : `Locks: ${count(use.held)} held`
}

/** Says "Live" only of an answer that is. */
function sourceOf({ state, isPaused, isDisconnected, silentMs }: PageState): string {
  const { value, ageMs = 0 } = state?.health ?? {}
  if (value === undefined) return ''
  const isOld = isDisconnected || ageMs + silentMs > FRESH_MS
  const age = isOld ? `${duration(ageMs + silentMs)} old` : 'Live'
  return `${isPaused ? 'Paused' : age}, through ${value.node}`
}

/** Why the page cannot show the current state. */
function outageOf({ state, isDisconnected }: PageState): string | undefined {
  if (isDisconnected)
    return 'The console does not answer, so this data is old. If it has ended, start it again, and open its new address.'
  const { value, fault, pendingMs = 0 } = state?.health ?? {}
  if (fault !== undefined) return `No node answers: ${fault}`
  if (pendingMs > FRESH_MS)
    return `${value?.node ?? 'The node'} does not answer, so this data is old.`
  return value?.trouble && `Nothing is granted here: ${value.trouble}`
}

function verdictOf(state: State | undefined, silentMs: number): readonly [level: string, Content] {
  const [health, use] = [state?.health.value, state?.use.value]
  if (state === undefined || health === undefined) return ['', 'Reading…']
  const warnings = health.warnings.join(' ')
  if (use !== undefined && use.circles.count > 0)
    return ['bad', html`${warnings} ${describeCycle(use)}`]
  if (warnings !== '') return ['warn', warnings]
  const [worst] = use?.waits.rows ?? []
  if (worst?.isSlow === true)
    return [
      'warn',
      html`The nodes are healthy, but a program has waited for long. ${lockLink(worst)}`,
    ]
  return allClear(state, silentMs)
}

/** Good news counts only while it is fresh. */
function allClear({ health, use }: State, silentMs: number): readonly [level: string, Content] {
  if (health.ageMs + silentMs > FRESH_MS) return ['warn', 'This data is old.']
  const isKnown = use.value?.isPartial === false && use.ageMs + silentMs <= FRESH_MS
  return ['good', isKnown ? 'All is well.' : 'The nodes are well.']
}

/** Describes only the worst wait cycle, to keep the banner short. The table has the others. */
function describeCycle({
  circles: {
    rows: [worst],
    count: all,
  },
}: Usage): Content {
  if (worst === undefined) return nothing
  const { lock, programs } = worst
  const both = programs.join(' and ')
  const isShort = programs.length <= 2 && both.length <= NAMES_MAX
  const [one, several] = isShort ? [both, both] : ['A program', `${programs.length} programs`]
  const who = programs.length === 1 ? `${one} waits for itself` : `${several} wait for each other`
  const more = all > 1 ? ` There are ${count(all)} wait cycles.` : ''
  return html`Deadlock: ${who}, in a cycle.${more} ${lockLink(lock)}`
}
