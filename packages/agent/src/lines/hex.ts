export function bytesOfHex(hex: string): Uint8Array {
  const byteAt = (_: unknown, at: number): number =>
    Number.parseInt(hex.slice(2 * at, 2 * at + 2), 16)
  return Uint8Array.from({ length: hex.length / 2 }, byteAt)
}

export function hexOfBytes(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}
