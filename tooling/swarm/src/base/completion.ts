import type { SessionEvent } from '@holdfast/session'

/** The event that ends a call. */
export type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>
