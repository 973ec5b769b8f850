/** Small parts of the page. lit-html puts each value in as text, never as markup. */
import { html, nothing, type TemplateResult } from 'lit-html'
import { repeat } from 'lit-html/directives/repeat.js'
import type { LockLink, QueryResult } from '../model/responses.ts'

export type Content = TemplateResult | string | typeof nothing

/** A result older than this is shown with its age. */
export const FRESH_MS = 4_000

export function hrefOf(key: string): string {
  return `#${new URLSearchParams({ lock: key })}`
}

export function chosenKey(): string | undefined {
  return new URLSearchParams(location.hash.slice(1)).get('lock') ?? undefined
}

export function lockLink({ key, name }: LockLink): TemplateResult {
  return html`<a class="name" href=${hrefOf(key)} title=${name}>${name}</a>`
}

export function duration(ms: number): string {
  if (ms < 1_000) return `${Number(ms.toFixed(ms < 10 ? 1 : 0))} ms`
  if (ms < 60_000) return `${(ms / 1_000).toFixed(1)} s`
  return ms < 3_600_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`
}

export function count(number: number): string {
  return Math.round(number).toLocaleString('en')
}

export function note(text: string | false): Content {
  return text === false ? nothing : html`<p class="note">${text}</p>`
}

/** Renders a query's value, or why there is none. */
export function reading<Value>(
  read: QueryResult<Value> | undefined,
  content: (value: Value) => Content,
  silentMs: number,
): Content {
  if (read?.value === undefined) return note(read?.fault ?? 'Reading…')
  const [value, ageMs] = [read.value, read.ageMs + silentMs]
  return html`${content(value)}${note(ageMs > FRESH_MS && `As of ${duration(ageMs)} ago.`)}`
}

/** A heading, the content of a cell, and the class of the column. On a phone, a `whole` cell has a line of its own. */
export type Column<Row> = readonly [string, (row: Row) => Content, ('number' | 'short' | 'whole')?]

export function table<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  idOf: (row: Row) => string,
): Content {
  if (rows.length === 0) return nothing
  const cells = (row: Row): unknown =>
    columns.map(
      ([heading, cell, kind]) =>
        html`<td class=${kind ?? nothing} data-heading=${heading}>${cell(row)}</td>`,
    )
  return html`<div class="rows" tabindex="0"><table>
    <thead><tr>
      ${columns.map(([heading, , kind]) => html`<th scope="col" class=${kind ?? nothing}>${heading}</th>`)}
    </tr></thead>
    <tbody>${repeat(rows, idOf, (row) => html`<tr>${cells(row)}</tr>`)}</tbody>
  </table></div>`
}

/** A name, and below it the facts that belong to it. */
export function named(name: Content, ...facts: readonly string[]): Content {
  const known = facts.filter((fact) => fact !== '')
  return html`${name}${known.length === 0 ? nothing : html`<small>${known.join(' · ')}</small>`}`
}
