/** Draws the wait-for graph, laid out by dagre. */
import { Graph, layout } from '@dagrejs/dagre'
import { html, svg, type TemplateResult } from 'lit-html'
import { repeat } from 'lit-html/directives/repeat.js'
import type { Arrow, Box, Chain } from '../model/responses.ts'
import { type Content, duration, hrefOf, note } from './parts.ts'

interface Point {
  readonly x: number
  readonly y: number
}

/** The widths of a letter in a title and in the line below it, and the height of a line. */
const LETTER = { title: 7.4, detail: 6.2, line: 15 }
/** How many letters a line of a box has, and how many lines a name. */
const LINE_MAX = 26
const LINES_MAX = 3
/** A wider drawing scrolls on a phone, because its letters would get too small. */
const WIDE = 480
/** A wider drawing is tried from left to right, which stacks many holders. If it stays wider, it scrolls. */
const WIDTH_MAX = 800
const LABEL = { width: 66, height: 28, labelpos: 'c' } as const

export function drawChain({ name, boxes, arrows, hasMore }: Chain): Content {
  if (name === '') return note('No program waits. Choose a lock to see its holders.')
  if (arrows.length === 0) return note(`No program has or wants ${name}.`)
  const upright = layOut(boxes, arrows, 'TB')
  const graph =
    (upright.graph().width ?? 0) > WIDTH_MAX
      ? narrower(upright, layOut(boxes, arrows, 'LR'))
      : upright
  const { width = 0, height = 0 } = graph.graph()
  const inCircle = new Set(arrows.filter((one) => one.isInCircle).map(({ from }) => from))
  const titles = new Map(boxes.map(({ id, title }) => [id, title]))
  const sentenceOf = (arrow: Arrow): string =>
    `${titles.get(arrow.from)} → ${titles.get(arrow.to)}: ${labelOf(arrow)}${arrow.isInCircle ? ', in a cycle' : ''}`
  return html`<div class="drawing" tabindex="0">
      <svg viewBox="0 0 ${width} ${height}" width=${width} class="${width > WIDE ? 'wide' : ''} ${width > WIDTH_MAX ? 'widest' : ''}" role="group" aria-label="The waits around ${name}">
        ${['head', 'circle-head'].map(arrowHead)}
        ${arrows.map((arrow) => drawArrow(arrow, graph.edge(arrow.from, arrow.to)))}
        ${repeat(
          boxes,
          ({ id }) => id,
          (box) => drawBox(box, graph.node(box.id), inCircle.has(box.id)),
        )}
      </svg>
    </div>
    ${note(inCircle.size > 0 && 'The thick arrows are a deadlock. It lasts until one of its locks or calls ends.')}
    ${note(hasMore && 'More programs wait than are drawn.')}
    <details><summary>As text</summary><ul>${arrows.map((arrow) => html`<li>${sentenceOf(arrow)}</li>`)}</ul></details>`
}

function layOut(boxes: readonly Box[], arrows: readonly Arrow[], rankdir: 'TB' | 'LR'): Graph {
  const graph = new Graph()
  graph.setGraph({ rankdir, ranksep: 30, nodesep: 14, edgesep: 14, marginx: 4, marginy: 4 })
  for (const box of boxes) graph.setNode(box.id, sizeOf(box))
  for (const { from, to } of arrows) graph.setEdge(from, to, { ...LABEL })
  layout(graph)
  return graph
}

function narrower(a: Graph, b: Graph): Graph {
  return (a.graph().width ?? 0) <= (b.graph().width ?? 0) ? a : b
}

function labelOf({ words, forMs }: Arrow): string {
  return forMs === undefined ? words : `${words}, ${duration(forMs)}`
}

function arrowHead(id: string): TemplateResult {
  return svg`<marker id=${id} viewBox="0 0 8 8" refX="8" refY="4" orient="auto"
    markerUnits="userSpaceOnUse" markerWidth="9" markerHeight="9"><path d="M0 0L8 4L0 8z"/></marker>`
}

function drawArrow(
  arrow: Arrow,
  placed: Point & { readonly points: readonly Point[] },
): TemplateResult {
  const line = placed.points.map(({ x, y }) => `${x},${y}`).join(' ')
  const { x, y } = placed
  return svg`<g class="arrow ${arrow.isInCircle ? 'circle' : ''}" aria-hidden="true">
    <polyline points=${line} marker-end="url(#${arrow.isInCircle ? 'circle-head' : 'head'})"/>
    <rect x=${x - LABEL.width / 2} y=${y - LABEL.height / 2} width=${LABEL.width} height=${LABEL.height}/>
    <text x=${x} y=${y - 2}>${arrow.words}</text>
    <text x=${x} y=${y + 11}>${arrow.forMs === undefined ? '' : duration(arrow.forMs)}</text>
  </g>`
}

function drawBox(box: Box, { x, y }: Point, isInCircle: boolean): TemplateResult {
  const { title, detail, session, key, isRest } = box
  const { width, height } = sizeOf(box)
  const lines = linesOf(box)
  const kind = (key !== undefined && 'lock') || (isRest && 'rest') || ''
  const top = 4 - ((lines.length - 1) * LETTER.line) / 2
  const drawn = svg`<g class="box ${kind} ${isInCircle ? 'circle' : ''}" transform="translate(${x} ${y})">
    <title>${[title, detail, session && `session ${session}`].filter(Boolean).join(' · ')}</title>
    <rect x=${-width / 2} y=${-height / 2} width=${width} height=${height} rx=${kind === 'lock' ? 15 : 4}/>
    ${lines.map(({ text, kind }, at) => svg`<text class=${kind} y=${top + at * LETTER.line}>${text}</text>`)}
  </g>`
  return key === undefined ? drawn : svg`<a href=${hrefOf(key)} aria-label=${title}>${drawn}</a>`
}

function sizeOf(box: Box): { width: number; height: number } {
  const lines = linesOf(box)
  const widths = lines.map(({ text, kind }) => widthOf(text) * LETTER[kind])
  return { width: Math.max(72, ...widths) + 24, height: lines.length * LETTER.line + 15 }
}

/** East Asian characters are about twice as wide as others. */
function widthOf(text: string): number {
  return [...text].reduce((sum, letter) => sum + (letter >= '\u2e80' ? 2 : 1), 0)
}

function linesOf({
  title,
  detail,
  session,
}: Box): readonly { text: string; kind: 'title' | 'detail' }[] {
  return [
    ...wrapName(title).map((text) => ({ text, kind: 'title' as const })),
    ...[...wrapName(detail), ...(session ? [`session ${session}`] : [])].map((text) => ({
      text,
      kind: 'detail' as const,
    })),
  ]
}

/** Breaks a name after its slashes, dashes and spaces. A very long one loses its middle. */
function wrapName(text: string): readonly string[] {
  const lines: string[] = []
  for (const part of text.match(/[^/ -]{1,25}[/ -]?|[/ -]/gu) ?? []) {
    const longer = `${lines.at(-1)}${part}`
    if (lines.length > 0 && widthOf(longer) <= LINE_MAX) lines[lines.length - 1] = longer
    else lines.push(part)
  }
  return lines.length <= LINES_MAX ? lines : [lines[0] ?? '', `${lines[1]}…`, lines.at(-1) ?? '']
}
