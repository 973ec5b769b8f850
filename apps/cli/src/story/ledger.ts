import type { Line } from './line.ts'

/** The writes that workers have acknowledged. The demo checks the shared file against them. */
export interface Ledger {
  readonly confirmed: readonly Line[]
  readonly reads: number
  /** Descriptions of safety violations. */
  readonly faults: readonly string[]
  wrote(line: Line, at: number): void
  read(): void
  fault(sentence: string): void
  /** Resolves with the next confirmed line of any worker but `except`. */
  nextLine(except?: string): Promise<{ readonly line: Line; readonly at: number }>
}

interface Waiter {
  readonly except: string | undefined
  readonly resolve: (found: { readonly line: Line; readonly at: number }) => void
}

export function createLedger(): Ledger {
  const confirmed: Line[] = []
  const faults: string[] = []
  let waiters: Waiter[] = []
  let reads = 0
  return {
    confirmed,
    faults,
    get reads(): number {
      return reads
    },
    wrote(line, at) {
      confirmed.push(line)
      const served = waiters.filter(({ except }) => except !== line.worker)
      waiters = waiters.filter(({ except }) => except === line.worker)
      for (const { resolve } of served) resolve({ line, at })
    },
    read() {
      reads += 1
    },
    fault: (sentence) => void faults.push(sentence),
    nextLine: (except) => new Promise((resolve) => waiters.push({ except, resolve })),
  }
}
