/** Draws who waits for whom. dagre places the boxes and the arrows. */
import { Graph, layout } from '@dagrejs/dagre'
import { html, nothing, svg, type TemplateResult } from 'lit-html'
import { repeat } from 'lit-html/directives/repeat.js'
import type { Arrow, Box, Chain } from '../model/answers.ts'
import { type Content, duration, hrefOf, note } from './parts.ts'

interface Point {
  readonly x: number
  readonly y: number
}

const BOX = { width: 204, height: 40 }
const LABEL = { width: 124, height: 14, labelpos: 'r', labeloffset: 6 } as const

export function drawChain({ name, boxes, arrows, hasMore }: Chain): Content {
  if (arrows.length === 0) return note(`No program has or wants ${name}.`)
  const graph = new Graph()
  graph.setGraph({ ranksep: 30, nodesep: 16, marginx: 4, marginy: 4 })
  for (const { id } of boxes) graph.setNode(id, { ...BOX })
  for (const { from, to } of arrows) graph.setEdge(from, to, { ...LABEL })
  layout(graph)
  const { width = 0, height = 0 } = graph.graph()
  const inCircle = new Set(arrows.filter((one) => one.isInCircle).map(({ from }) => from))
  const titles = new Map(boxes.map(({ id, title }) => [id, title]))
  const sentenceOf = (arrow: Arrow): string =>
    `${titles.get(arrow.from)} → ${titles.get(arrow.to)}: ${wordsOf(arrow)}${arrow.isInCircle ? ', in a circle' : ''}`
  return html`<div class="drawing" tabindex="0">
      <svg viewBox="0 0 ${width} ${height}" width=${width} role="group" aria-label="The waits around ${name}">
        ${['head', 'circle-head'].map(arrowHead)}
        ${arrows.map((arrow) => drawArrow(arrow, graph.edge(arrow.from, arrow.to)))}
        ${repeat(
          boxes,
          ({ id }) => id,
          (box) => drawBox(box, graph.node(box.id), inCircle.has(box.id)),
        )}
      </svg>
    </div>
    ${note(inCircle.size > 0 && 'The thick arrows are a circle. It lasts until one of its programs gives way.')}
    ${note(hasMore && 'More programs hold or wait than are drawn.')}
    <details><summary>As text</summary><ul>${arrows.map((arrow) => html`<li>${sentenceOf(arrow)}</li>`)}</ul></details>`
}

function wordsOf({ words, forMs }: Arrow): string {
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
  return svg`<g class="arrow ${arrow.isInCircle ? 'circle' : ''}" aria-hidden="true">
    <polyline points=${line} marker-end="url(#${arrow.isInCircle ? 'circle-head' : 'head'})"/>
    <text x=${placed.x - LABEL.width / 2} y=${placed.y + 4}>${wordsOf(arrow)}</text>
  </g>`
}

function drawBox(
  { title, detail, key }: Box,
  { x, y }: Point,
  isInCircle: boolean,
): TemplateResult {
  const isLock = key !== undefined
  const box = svg`<g class="box ${isLock ? 'lock' : ''} ${isInCircle ? 'circle' : ''}" transform="translate(${x} ${y})">
    <title>${title} ${detail}</title>
    <rect x=${-BOX.width / 2} y=${-BOX.height / 2} width=${BOX.width} height=${BOX.height} rx=${isLock ? 20 : 4}/>
    <text y=${isLock ? 4 : -3}>${shortened(title, 25)}</text>
    ${isLock ? nothing : svg`<text class="detail" y="12">${shortened(detail, 32)}</text>`}
  </g>`
  return isLock ? svg`<a href=${hrefOf(key)} aria-label=${title}>${box}</a>` : box
}

function shortened(text: string, most: number): string {
  const letters = [...text]
  if (letters.length <= most) return text
  return [...letters.slice(0, most - 9), '…', ...letters.slice(-8)].join('')
}
