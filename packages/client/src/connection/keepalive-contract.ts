/** The keepalive thread, as a session sees it. */
import type { Instant } from '@holdfast/primitives'
import type { RoutedOptions, SessionPort, SharedMemory } from '@holdfast/session/internal'

/** A thread that keeps a program's sessions alive, one after the other. */
export interface Keepalive {
  /** Call this when the event loop has called the client. */
  onTurn(): void
  /** `now` reads the session's clock. */
  watch(
    options: RoutedOptions,
    route: number,
    portOf: (connection: number) => SessionPort | undefined,
    now: () => Instant,
  ): KeepaliveLink
}

export interface KeepaliveLink extends SharedMemory {
  /** Call this when the session's `close` has been sent. If the thread has the session, it sends one, too. */
  close(): void
}
