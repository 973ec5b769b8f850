/** Frames cross between threads as text, whose clone allocates no `ArrayBuffer` on either side. */

export function textOfFrame({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('latin1')
}

export function frameOfText(text: string): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.from(text, 'latin1')
  // The `slice` of a `Buffer` would not copy.
  return new Uint8Array(buffer, byteOffset, length)
}
