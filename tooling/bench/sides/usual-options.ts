import type { AcquireOptions } from '@holdfast/client'

/** The options that the manual teaches. */
export const USUAL: Readonly<Record<string, AcquireOptions>> = {
  timeoutMs: { timeoutMs: 60_000 },
  label: { label: 'monthly invoice' },
  signal: { signal: new AbortController().signal },
  PR: { mode: 'PR' },
}
