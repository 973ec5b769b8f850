import UPlot from 'uplot'
import type { Sample } from '../model/answers.ts'
import { count, duration } from './parts.ts'

interface Measure {
  readonly title: string
  readonly field: Exclude<keyof Sample, 'time'>
  readonly words: (value: number) => string
}

const MEASURES: readonly Measure[] = [
  { title: 'Grants per second', field: 'grantsPerSecond', words: count },
  { title: 'Mean wait for a grant', field: 'meanWaitMs', words: duration },
  { title: 'Calls that wait', field: 'waiting', words: count },
  { title: 'Longest wait', field: 'longestWaitMs', words: duration },
]

const HEIGHT = 76

/** The small charts. Each shows its last value as text, or the value under the pointer. */
export class Charts {
  readonly element: HTMLElement = document.createElement('div')
  readonly #plots = MEASURES.map((measure) => ({ measure, plot: addPlot(this.element, measure) }))

  constructor() {
    this.element.id = 'charts'
  }

  show(samples: readonly Sample[]): void {
    for (const { measure, plot } of this.#plots) {
      plot.setData([samples.map(({ time }) => time), samples.map((one) => one[measure.field])])
    }
  }
}

function addPlot(parent: HTMLElement, { title, words }: Measure): UPlot {
  const figure = parent.appendChild(document.createElement('figure'))
  const caption = figure.appendChild(document.createElement('figcaption'))
  const figureNow = document.createElement('b')
  caption.append(title, figureNow)
  const frame = figure.appendChild(document.createElement('div'))
  frame.ariaHidden = 'true'
  const tell = ({ data: [, values = []], cursor }: UPlot): void => {
    const value = values[cursor.idx ?? values.length - 1] ?? undefined
    figureNow.textContent = value === undefined ? '–' : words(value)
  }
  const plot = new UPlot(
    { ...optionsOf(words), hooks: { setCursor: [tell], draw: [tell] } },
    [[], []],
    frame,
  )
  new ResizeObserver(() => plot.setSize({ width: frame.clientWidth, height: HEIGHT })).observe(
    frame,
  )
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => plot.redraw(false))
  return plot
}

function optionsOf(words: Measure['words']): UPlot.Options {
  // A canvas takes no variables of a style sheet.
  const colour = (name: string) => (): string =>
    getComputedStyle(document.body).getPropertyValue(name)
  const axis = {
    stroke: colour('--dim'),
    font: '11px system-ui, sans-serif',
    ticks: { show: false },
  }
  const ago = ({ scales }: UPlot, times: number[]): string[] =>
    times
      .map((time) => Math.round((scales['x']?.max ?? time) - time))
      .map((s) => (s === 0 ? 'now' : `${s} s ago`))
  return {
    width: 200,
    height: HEIGHT,
    padding: [6, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    scales: {
      x: { time: false, range: (_, first, last) => [Math.min(first, last - 30), last] },
      y: { range: (_, __, most) => [0, Math.max(1, most)] },
    },
    axes: [
      {
        ...axis,
        size: 18,
        gap: 4,
        grid: { show: false },
        splits: (_, __, min, max) => [min, max],
        values: ago,
      },
      {
        ...axis,
        size: 52,
        grid: { stroke: colour('--line'), width: 1 },
        splits: (_, __, min, max) => [min, max],
        values: (_, values) => values.map((value) => (value === 0 ? '' : words(value))),
      },
    ],
    series: [
      {},
      { stroke: colour('--accent'), fill: colour('--tint'), width: 1.5, points: { show: false } },
    ],
  }
}
