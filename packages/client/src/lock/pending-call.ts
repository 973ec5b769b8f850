/** A call on a lock, from when the program makes it until its completion. */
import type { CompletionEvent, LockCall } from '@holdfast/session/internal'
import type { LockCallOfProgram } from '../session/session.ts'
import type { Waiter } from '../session/task-reporter.ts'

type Listener = LockCallOfProgram['listener']

/** Gets the one completion of a call. */
export interface Settler {
  settle(completion: CompletionEvent, call: LockCall): void
}

/** The record of the lock, which learns of a completion before the caller does. */
interface Subject {
  onCompleted(pending: PendingCall, completion: CompletionEvent): void
}

/** A class, because after a burst V8 would allocate an object literal in the old generation. */
export class PendingCall implements LockCallOfProgram {
  declare readonly kind: 'call'
  declare readonly call: LockCall
  declare readonly listener: Listener
  declare waiter: Waiter | undefined
  declare isDown: boolean
  /** A field, so that a copy of the call has it, too. */
  declare onEnd: (this: PendingCall, completion: CompletionEvent) => void
  declare readonly subject: Subject
  declare readonly settler: Settler

  constructor(call: LockCall, subject: Subject, listener: Listener, settler: Settler) {
    this.kind = 'call'
    this.call = call
    this.listener = listener
    this.waiter = undefined
    this.isDown = false
    this.onEnd = onEnd
    this.subject = subject
    this.settler = settler
  }
}

function onEnd(this: PendingCall, completion: CompletionEvent): void {
  this.subject.onCompleted(this, completion)
}
