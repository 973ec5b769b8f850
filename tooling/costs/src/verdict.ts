/** Compares today's counts with the recorded ones. */

export type Counts = Readonly<Record<string, number>>

export interface Row {
  readonly name: string
  readonly today: number | undefined
  readonly recorded: number | undefined
  readonly fault: 'RISE' | 'NOTHING COUNTED' | 'NOT RECORDED' | undefined
}

export function compare(today: Counts, recorded: Counts): readonly Row[] {
  return Object.keys({ ...today, ...recorded }).map((name) => ({
    name,
    today: today[name],
    recorded: recorded[name],
    fault: faultOf(name, today[name], recorded[name]),
  }))
}

function faultOf(name: string, today?: number, recorded?: number): Row['fault'] {
  // A program can do without polls. Any other zero means that the tool has gone blind.
  const least = name.endsWith('polls') ? 0 : 1
  if (today === undefined || !(today >= least)) return 'NOTHING COUNTED'
  if (recorded === undefined) return 'NOT RECORDED'
  return today > recorded ? 'RISE' : undefined
}

export function tableOf(rows: readonly Row[], release: string): string {
  const line = (name: string, today: unknown, recorded: unknown, fault = ''): string =>
    `${name.padEnd(32)}${`${today}`.padStart(7)}${`${recorded}`.padStart(18)}  ${fault}`.trimEnd()
  return [
    line('', 'today', release),
    ...rows.map(({ name, today = '-', recorded = '-', fault }) =>
      line(name, today, recorded, fault),
    ),
  ].join('\n')
}
