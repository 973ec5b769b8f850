import UPlot from 'uplot'
import type { Sample } from '../model/responses.ts'
import { count, duration, FRESH_MS } from './parts.ts'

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

/** How old the last value of a chart is; 0 while it is fresh. */
interface Age {
  readonly ms: number
}

const HEIGHT = 84
/** Candidate tick intervals of the time axis, in seconds. */
const STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300]

/** The small charts. Each shows its last value as text, or the value under the pointer. */
export class Charts {
  readonly element: HTMLElement = document.createElement('div')
  readonly #plots = MEASURES.map((measure) => {
    const age = { ms: 0 }
    return { measure, age, plot: addPlot(this.element, measure, age) }
  })

  #samples: readonly Sample[] = []

  constructor() {
    this.element.id = 'charts'
  }

  get lastTime(): number {
    return this.#samples.at(-1)?.time ?? 0
  }

  /** Marks the charts whose last value is old. Those of the waits repeat the last answer until the next one. */
  showAge(sampleMs: number, waitsMs: number): void {
    for (const { measure, age, plot } of this.#plots) {
      const isOfWaits = measure.field === 'waiting' || measure.field === 'longestWaitMs'
      const ms = Math.max(sampleMs, isOfWaits ? waitsMs : 0)
      const before = age.ms
      age.ms = ms > FRESH_MS ? ms : 0
      if (age.ms !== before) plot.redraw(false, true)
    }
  }

  /** Adds samples, and forgets those that are more than `span` seconds older. */
  add(added: readonly Sample[], span: number): void {
    const [first, last] = [added[0], added.at(-1)]
    if (first === undefined || last === undefined) return
    const stays = ({ time }: Sample): boolean => time < first.time && time > last.time - span
    const samples = [...this.#samples.filter(stays), ...added]
    this.#samples = samples
    for (const { measure, plot } of this.#plots) {
      plot.setData([samples.map(({ time }) => time), samples.map((one) => one[measure.field])])
    }
  }
}

function addPlot(parent: HTMLElement, { title, words }: Measure, age: Age): UPlot {
  const figure = parent.appendChild(document.createElement('figure'))
  const caption = figure.appendChild(document.createElement('figcaption'))
  const figureNow = document.createElement('b')
  const name = document.createElement('span')
  caption.append(name, figureNow)
  const frame = figure.appendChild(document.createElement('div'))
  frame.ariaHidden = 'true'
  const updateCaption = ({ data: [times, values = []], cursor }: UPlot): void => {
    const time = times[cursor.idx ?? -1]
    name.textContent =
      time === undefined ? title : `At ${new Date(1_000 * time).toLocaleTimeString('en-GB')}`
    const value = values[cursor.idx ?? values.length - 1] ?? undefined
    figureNow.textContent = value === undefined ? '–' : words(value)
    figure.classList.toggle('stale', age.ms > 0)
    figure.title = age.ms > 0 ? `As of ${duration(age.ms)} ago` : ''
    if (age.ms > 0 && time === undefined) figureNow.textContent = `${duration(age.ms)} old`
  }
  const plot = new UPlot(
    { ...optionsOf(words, age), hooks: { setCursor: [updateCaption], draw: [updateCaption] } },
    [[], []],
    frame,
  )
  new ResizeObserver(() => plot.setSize({ width: frame.clientWidth, height: HEIGHT })).observe(
    frame,
  )
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => plot.redraw(false))
  return plot
}

function optionsOf(words: Measure['words'], age: Age): UPlot.Options {
  // A canvas cannot use CSS variables.
  const colour = (name: string) => (): string =>
    getComputedStyle(document.body).getPropertyValue(name)
  const axis = {
    stroke: colour('--dim'),
    font: '11px system-ui, sans-serif',
    ticks: { show: false },
  }
  const grid = { stroke: colour('--line'), width: 1 }
  return {
    width: 200,
    height: HEIGHT,
    padding: [8, 12, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: 'charts' } },
    scales: {
      x: { time: false, range: ({ data: [times] }) => spanOf(times) },
      y: { range: (_, __, most) => [0, roundUp(most)] },
    },
    axes: [
      {
        ...axis,
        size: 18,
        gap: 4,
        grid,
        splits: (plot, _, min, max) => ticksOf(min, max, plot.width),
        values: (_, times) =>
          times.map((time) => formatAgo((times.at(-1) ?? time) - time + age.ms / 1_000)),
      },
      {
        ...axis,
        size: 46,
        gap: 4,
        grid,
        splits: (_, __, min, max) => [min, max / 2, max],
        values: (_, [, , max = 0]) => ['0', '', words(max).replace('.0 ', ' ')],
      },
    ],
    series: [
      {},
      { stroke: colour('--accent'), fill: colour('--tint'), width: 1.5, points: { show: false } },
    ],
  }
}

/** For a single sample uPlot would invent a span of a hundred years, whose ticks would hang the page. */
function spanOf(times: ArrayLike<number>): UPlot.Range.MinMax {
  const last = times[times.length - 1] ?? 0
  return [Math.min(times[0] ?? 0, last - 2), last]
}

/** The next of 1, 2, 4, 6, 10, 20 and so on. */
function roundUp(most: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, most)))
  return power * ([1, 2, 4, 6].find((factor) => factor * power >= most) ?? 10)
}

/** Ticks at round intervals before the last sample, as many as fit the width. */
function ticksOf(first: number, last: number, width: number): number[] {
  const maxTicks = Math.max(1, Math.floor((width - 60) / 60))
  const step = STEPS.find((one) => (last - first) / one < maxTicks + 1) ?? 600
  const count = Math.floor((last - first) / step)
  return Array.from({ length: count + 1 }, (_, at) => last - (count - at) * step)
}

function formatAgo(seconds: number): string {
  const whole = Math.round(seconds)
  if (whole === 0) return 'now'
  return whole % 60 === 0 ? `−${whole / 60} min` : `−${whole} s`
}
