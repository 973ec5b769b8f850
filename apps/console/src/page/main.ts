/** Browser entry point: polls the server every second and renders the responses. */
import { render } from 'lit-html'
import type { Chain, LockList, QueryResult, State } from '../model/responses.ts'
import { Charts } from './charts.ts'
import { type Actions, layout, type PageState } from './layout.ts'
import { chosenKey } from './parts.ts'

const EVERY_MS = 1_000
/** The server answers within two seconds, whatever the cluster does. */
const TIMEOUT_MS = 5_000
/** Debounce time for the search, because each search makes the nodes scan all names. */
const TYPING_MS = 200

const charts = new Charts()
const shown: PageState = {
  search: '',
  key: chosenKey(),
  isPaused: false,
  isDisconnected: false,
  silentMs: 0,
}
/** When the last state came, by the wall clock: the other one may stand still while a laptop sleeps. */
let heardAt = Date.now()
let typing: ReturnType<typeof setTimeout> | undefined
/** The link that has opened the chain. */
let opener: Element | null = null

const actions: Actions = {
  search(text) {
    clearTimeout(typing)
    typing = setTimeout(() => {
      shown.search = text
      shown.locks = undefined
      void refresh(readLocks)
    }, TYPING_MS)
  },
  togglePause() {
    shown.isPaused = !shown.isPaused
    show()
  },
}

function show(): void {
  shown.silentMs = Date.now() - heardAt
  const { sampleAgeMs = 0, use } = shown.state ?? {}
  charts.showAge(shown.silentMs + sampleAgeMs, shown.silentMs + (use?.ageMs ?? 0))
  // A row that moves in its table loses the focus.
  const focused = document.activeElement
  render(layout(shown, actions, charts.element), document.body)
  if (focused !== document.activeElement) focus(focused, { preventScroll: true })
}

function focus(element: Element | null, options?: FocusOptions): void {
  if (element instanceof HTMLElement || element instanceof SVGElement) element.focus(options)
}

async function fetchJson<Answer>(path: string, of = ''): Promise<Answer> {
  const response = await fetch(`${path}?${new URLSearchParams({ of })}`, {
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as Answer
}

async function readState(): Promise<void> {
  shown.state = await fetchJson<State>('state', String(charts.lastTime))
  heardAt = Date.now()
  charts.add(shown.state.history, shown.state.span)
}

async function readLocks(): Promise<void> {
  const { search } = shown
  const locks = await fetchJson<QueryResult<LockList>>('locks', search)
  if (search === shown.search) shown.locks = locks
}

async function readChain(): Promise<void> {
  const { key } = shown
  const chain = await fetchJson<QueryResult<Chain>>('chain', key)
  if (key === shown.key) shown.chain = chain
}

async function refresh(...reads: readonly (() => Promise<void>)[]): Promise<void> {
  try {
    for (const read of reads) await read().then(show)
    shown.isDisconnected = false
  } catch {
    shown.isDisconnected = true
  }
  show()
}

addEventListener('hashchange', () => {
  shown.key = chosenKey()
  shown.chain = undefined
  if (shown.key !== undefined && !document.activeElement?.closest('#chain'))
    opener = document.activeElement
  show()
  focus(shown.key === undefined ? opener : document.querySelector('#chain'))
  void refresh(readChain)
})

addEventListener('keydown', (event) => {
  if (event.target instanceof HTMLInputElement || event.ctrlKey || event.metaKey) return
  if (event.key === 'Escape' && shown.key !== undefined) location.hash = 'none'
  if (event.key !== '/') return
  event.preventDefault()
  focus(document.querySelector('input'))
})

show()
// The data ages whether or not an answer comes.
setInterval(() => document.hidden || show(), EVERY_MS)
for (;;) {
  const pause = new Promise((resolve) => setTimeout(resolve, EVERY_MS))
  // A hidden page need not poll: the server keeps the history.
  if (!shown.isPaused && !document.hidden) await refresh(readState, readChain, readLocks)
  await pause
}
