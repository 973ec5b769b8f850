import { createMailbox } from '@holdfast/transport'
import { describe, expect, it } from 'vitest'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

function listen(log: string[], onFrame?: (text: string) => unknown) {
  return {
    onFrame(frame: Uint8Array) {
      const text = new TextDecoder().decode(frame)
      log.push(text)
      onFrame?.(text)
    },
    onWritable: () => void log.push('writable'),
    onClose: (reason: string) => void log.push(`close: ${reason}`),
  }
}

describe('a mailbox', () => {
  it('keeps events in order until somebody receives', () => {
    const mailbox = createMailbox(1_000)
    mailbox.frame(bytes('one'))
    mailbox.writable()
    mailbox.frame(bytes('two'))
    mailbox.close('over')
    const log: string[] = []
    mailbox.receive(listen(log))
    expect(log).toEqual(['one', 'writable', 'two', 'close: over'])
  })

  it('tells of the end once, and of nothing after it', () => {
    const mailbox = createMailbox(1_000)
    const log: string[] = []
    mailbox.receive(listen(log))
    mailbox.close('over')
    mailbox.close('again')
    mailbox.writable()
    expect(mailbox.frame(bytes('late'))).toBe(true)
    expect(log).toEqual(['close: over'])
  })

  it('keeps the order when a receiver causes further events', () => {
    const mailbox = createMailbox(1_000)
    mailbox.frame(bytes('one'))
    mailbox.frame(bytes('two'))
    const log: string[] = []
    mailbox.receive(
      listen(log, (text) => {
        if (text === 'one') mailbox.frame(bytes('three'))
      }),
    )
    expect(log).toEqual(['one', 'two', 'three'])
  })

  it('keeps frames and the end while it is paused, and tells that there is room again', () => {
    const mailbox = createMailbox(10)
    const log: string[] = []
    mailbox.receive(listen(log, (text) => text === 'two' && mailbox.pause()))
    mailbox.pause()
    for (const text of ['one', 'two', 'three']) expect(mailbox.frame(bytes(text))).toBe(true)
    mailbox.writable()
    mailbox.close('over')
    expect(log).toEqual(['writable'])
    mailbox.resume()
    expect(log).toEqual(['writable', 'one', 'two'])
    mailbox.resume()
    expect(log.slice(3)).toEqual(['three', 'close: over'])
  })

  it('keeps a bounded number of bytes, small frames counted as more', () => {
    const mailbox = createMailbox(1_000)
    const kept = Array.from({ length: 100 }, () => mailbox.frame(bytes('x')))
    expect(kept.filter((taken) => taken).length).toBe(15)
  })
})
