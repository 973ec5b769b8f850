/**
 * `pg` computes each SCRAM login with Web Crypto, which waits in libuv's pool. All threads share that pool, and the
 * program may have filled it. But each thread has its own `subtle`, so the node's thread can compute these calls itself.
 */
import { createHash, createHmac, pbkdf2Sync, webcrypto } from 'node:crypto'

/** A call returns `undefined` for arguments that are left to Web Crypto. */
type Compute = (...args: never[]) => Buffer | undefined

const SHA_256 = 'SHA-256'

export function computeLoginsInThread(): void {
  const { subtle } = webcrypto
  const secrets = new WeakMap<webcrypto.CryptoKey, Buffer>()
  const importKey = subtle.importKey.bind(subtle)
  // Importing needs no pool, but the key does not give its bytes back.
  subtle.importKey = async (...args: unknown[]) => {
    const key: webcrypto.CryptoKey = await Reflect.apply(importKey, subtle, args)
    if (args[0] === 'raw') secrets.set(key, Buffer.copyBytesFrom(bytesOf(args[1] as Bytes)))
    return key
  }
  const replace = (name: 'digest' | 'sign' | 'deriveBits', compute: Compute): void => {
    const inPool = subtle[name]
    Reflect.set(subtle, name, async (...args: never[]) => {
      const result = compute(...args)
      return result ? new Uint8Array(result).buffer : await Reflect.apply(inPool, subtle, args)
    })
  }
  replace('digest', (hash: unknown, data: Bytes) =>
    typeof hash === 'string' && /^SHA-\d+$/.test(hash)
      ? createHash(hash).update(bytesOf(data)).digest()
      : undefined,
  )
  replace('sign', (name: unknown, key: webcrypto.CryptoKey, data: Bytes) => {
    const isHmac = name === 'HMAC' && Object(key.algorithm).hash?.name === SHA_256
    const secret = isHmac ? secrets.get(key) : undefined
    return secret && createHmac(SHA_256, secret).update(bytesOf(data)).digest()
  })
  replace('deriveBits', (how: webcrypto.Pbkdf2Params, key: webcrypto.CryptoKey, bits: number) => {
    const secret = how.name === 'PBKDF2' && how.hash === SHA_256 ? secrets.get(key) : undefined
    return secret && pbkdf2Sync(secret, bytesOf(how.salt), how.iterations, bits / 8, SHA_256)
  })
}

type Bytes = ArrayBuffer | ArrayBufferView

function bytesOf(data: Bytes): Uint8Array {
  return ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : new Uint8Array(data)
}
