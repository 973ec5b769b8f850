/** Values that the kit's tests share. */
import { randomBytes } from 'node:crypto'
import type { StoredRecord } from '../store.ts'

export const RIVALS = 6
export const fresh = (): string => randomBytes(16).toString('hex')
export const recordOf = (text = '{}'): StoredRecord => ({ stamp: fresh(), text })
export const longTimeout = (): AbortSignal => AbortSignal.timeout(60_000)
