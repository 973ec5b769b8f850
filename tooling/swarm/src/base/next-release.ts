import type { Packet } from '@holdfast/node/internal/machine'

/** A field that the next release may add to every message. */
const later = { since: 'the next release' }

/**
 * Returns the packet as a node of the next release would send it. Each message and record has more fields, and
 * there is a message of a new kind. Agreed values stay as they are, because all nodes must have the same ones.
 */
export function asNextRelease({ datagrams, link, ...rest }: Packet): Packet {
  const known = datagrams.map((datagram) => withMore(datagram))
  return {
    ...rest,
    datagrams: known.length === 0 ? known : [...known, { kind: 'from-the-next-release', later }],
    ...(link === undefined
      ? {}
      : {
          link: {
            ...link,
            messages: link.messages.map((item) => ({ ...item, message: withMore(item.message) })),
          },
        }),
  }
}

function withMore(message: unknown): object {
  const fields = message as { readonly records?: readonly object[] }
  const records = fields.records?.map((record) => ({ ...record, later }))
  return { ...fields, ...(records === undefined ? {} : { records }), later }
}
