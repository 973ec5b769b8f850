import type { Client } from '../contract.ts'

/** The clients that take part in a world's wait cycles. */
export interface WaitCycles {
  readonly clients: Client[]
}
