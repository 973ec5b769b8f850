/** How a program closes its cluster: at once, or with a drain under its running jobs. */
import type { CloseOptions } from '@holdfast/client'
import { inTime, type JobContext } from './jobs.ts'

class Settings implements CloseOptions {
  readonly #drainMs: number

  constructor(drainMs: number) {
    this.#drainMs = drainMs
  }

  get drainMs(): number {
    return this.#drainMs
  }
}

/** The kinds of objects in which programs keep options. */
const SHAPES: readonly ((drainMs: number) => CloseOptions)[] = [
  (drainMs) => ({ drainMs }),
  (drainMs) => new Settings(drainMs),
  (drainMs) => Object.assign(Object.create(null), { drainMs }),
  (drainMs) => Object.create({ drainMs }),
]

/** `ProgramChecker` lets no lock in use end with the `close` before `drainsUntil`. */
export async function closeOrDrain(context: JobContext): Promise<void> {
  const { process, cluster, checker, random } = context
  if (random.chance(1, 2)) return await cluster.close()
  const drainMs = 1 + random.below(random.pick([300, 3_000, 20_000]))
  checker.note(process.program, 'drains', drainMs)
  process.drainsUntil = checker.now + drainMs
  await inTime(process, drainMs, cluster.close(random.pick(SHAPES)(drainMs)))
}
