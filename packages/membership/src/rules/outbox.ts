import type { Instant, NodeName } from '@holdfast/primitives'
import type { DurableRecord } from '../model/durable-record.ts'
import type { MembershipFact } from '../model/events.ts'
import { HELD_BACK_MAX } from '../model/limits.ts'
import type { Destination, MembershipMessage } from '../model/messages.ts'
import type { MembershipOutput } from '../model/outputs.ts'
import { createRecordWriter } from './record-writer.ts'

/**
 * Collects the state machine's outputs. A message that depends on a record is held back until that record is
 * on disk.
 */
export interface Outbox {
  emit(output: MembershipOutput): void
  observe(fact: MembershipFact): void
  send(to: Destination, message: MembershipMessage): void
  /** Sends the message once every record saved until now is on the disk. */
  sendWhenStored(to: Destination, message: MembershipMessage): void
  save(record: DurableRecord, now: Instant): void
  stored(write: number, now: Instant): void
  /** True while a saved record is not on the disk. */
  readonly isWriting: boolean
  /** When the write in flight began. */
  readonly writingSince: Instant | undefined
  /** The newest record that is certainly on the disk. */
  readonly onDisk: DurableRecord | undefined
  drain(): readonly MembershipOutput[]
  /** Messages of this node to itself, which need no network. */
  takeLoopback(): readonly MembershipMessage[]
  /** Drops the messages that wait, because this process has ended. */
  close(): void
}

interface HeldBack {
  /** The message waits until this number of records is stored. */
  readonly saved: number
  readonly to: Destination
  readonly message: MembershipMessage
}

/** `found` is the record that was on the disk at the start. */
export function createOutbox(self: NodeName, found: DurableRecord | undefined): Outbox {
  let outputs: MembershipOutput[] = []
  let loopback: MembershipMessage[] = []
  let heldBack: HeldBack[] = []

  const emit = (output: MembershipOutput): void => void outputs.push(output)
  const records = createRecordWriter(found, (write, record) =>
    emit({ kind: 'store', write, record }),
  )
  const send = (to: Destination, message: MembershipMessage): void => {
    if (to.node === self) loopback.push(message)
    else emit({ kind: 'send', to, message })
  }

  return {
    emit,
    observe: (fact) => emit({ kind: 'observed', fact }),
    send,
    sendWhenStored(to, message) {
      const { saved, stored } = records
      if (stored === saved) send(to, message)
      else if (heldBack.length < HELD_BACK_MAX) heldBack.push({ saved, to, message })
    },
    save: (record, now) => records.save(record, now),
    stored(write, now) {
      records.finish(write, now)
      const ready = heldBack.filter(({ saved }) => saved <= records.stored)
      heldBack = heldBack.filter(({ saved }) => saved > records.stored)
      for (const { to, message } of ready) send(to, message)
    },
    get isWriting() {
      return records.stored !== records.saved
    },
    get writingSince() {
      return records.writingSince
    },
    get onDisk() {
      return records.onDisk
    },
    drain() {
      const taken = outputs
      outputs = []
      return taken
    },
    takeLoopback() {
      const taken = loopback
      loopback = []
      return taken
    },
    close() {
      heldBack = []
      loopback = []
    },
  }
}
