import { html, nothing, type TemplateResult } from 'lit-html'
import type { Chain, LockList, Reading, State, Use } from '../model/answers.ts'
import { drawChain } from './drawing.ts'
import { type Content, count, FRESH_MS, lockLink, note, reading } from './parts.ts'
import { locksTable, membersTable, sessionsTable, waitsTable } from './tables.ts'

export interface Shown {
  state?: State
  search: string
  locks?: Reading<LockList> | undefined
  /** The lock whose chain is shown. */
  key: string | undefined
  chain?: Reading<Chain> | undefined
  isPaused: boolean
  /** True when the server of the page does not answer. */
  isCutOff: boolean
}

export interface Actions {
  search(text: string): void
  togglePause(): void
}

export function layout(shown: Shown, actions: Actions, charts: Element): TemplateResult {
  const { state, locks, key, chain, isPaused } = shown
  const outage = outageOf(shown)
  const [level, verdict] = outage === undefined ? verdictOf(state) : ['bad', outage]
  const onInput = ({ target }: Event): void => actions.search((target as HTMLInputElement).value)
  const search = html`<input type="search" aria-label="Search locks" maxlength="255"
    placeholder="Part of a name (press /)" spellcheck="false" @input=${onInput}>`
  const close = key === undefined ? nothing : html`<a href="#none">Close</a>`
  return html`
    <header>
      <h1>Holdfast</h1>
      <div role="status" class="verdict state ${level}"><span>${verdict}</span></div>
      <button @click=${actions.togglePause}>${isPaused ? 'Resume' : 'Pause'}</button>
    </header>
    <main class=${outage === undefined && !isPaused ? nothing : 'stale'}>
      ${charts}
      <div class="column">
        ${panel('waits', 'Longest waits', reading(state?.use, waitsTable))}
        ${panel('members', 'Members', reading(state?.health, membersTable))}
      </div>
      ${panel('chain', 'Who waits for whom', key === undefined ? note('Choose a lock in a table.') : reading(chain, drawChain), close)}
      ${panel('locks', titleOfLocks(state?.use.value), reading(locks, locksTable), search)}
      ${panel('sessions', 'Sessions', reading(state?.use, sessionsTable))}
    </main>`
}

function panel(id: string, title: string, content: Content, tool: Content = nothing): Content {
  return html`<section id=${id} tabindex="-1" aria-labelledby="${id}-title">
    <div class="top"><h2 id="${id}-title">${title}</h2>${tool}</div>${content}
  </section>`
}

function titleOfLocks(use: Use | undefined): string {
  return use === undefined ? 'Locks' : `Locks: ${count(use.held)} held`
}

/** Why the page cannot tell what is true now. */
function outageOf({ state, isCutOff }: Shown): string | undefined {
  if (isCutOff) return 'The console does not answer. Start it again, and open its new address.'
  const { value, fault, pendingMs = 0 } = state?.health ?? {}
  if (fault !== undefined) return `No node answers: ${fault}`
  if (pendingMs > FRESH_MS) return `${value?.node ?? 'The node'} does not answer.`
  return value?.trouble && `Nothing is granted here: ${value.trouble}`
}

function verdictOf(state: State | undefined): readonly [level: string, Content] {
  const [health, use] = [state?.health.value, state?.use.value]
  if (health === undefined) return ['', 'Reading…']
  const warnings = health.warnings.join(' ')
  if (use !== undefined && use.circles.count > 0)
    return ['bad', html`${circleWords(use)} ${warnings}`]
  if (warnings !== '') return ['warn', warnings]
  return ['good', use?.waits.count === 0 ? 'All is well.' : 'The nodes are well.']
}

function circleWords({ circles: { rows, count: all } }: Use): Content {
  const sentences = rows.map(({ lock, programs }) => {
    const who = programs.length === 2 ? programs.join(' and ') : `${programs.length} programs`
    return html`${who} wait for each other, in a circle through ${lockLink(lock)}. `
  })
  return html`${sentences}${all > rows.length ? `There are ${count(all)} circles.` : nothing}`
}
