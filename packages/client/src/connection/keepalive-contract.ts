/** The keepalive thread, as a session sees it. */
import type { RoutedOptions, SessionPort, SharedMemory } from '@holdfast/session/internal'

/** What the sessions of one program share. */
export interface Keepalive {
  /** Call this when the event loop has called the client. */
  onTurn(): void
  /** `undefined` where no thread can start. */
  watch(
    options: RoutedOptions,
    route: number,
    portOf: (connection: number) => SessionPort | undefined,
  ): KeepaliveLink | undefined
}

export interface KeepaliveLink extends SharedMemory {
  /** Call this when the session's `close` has been sent. If the thread has the session, it sends one, too. */
  close(): void
}
