/** Compares two secrets in constant time, so that an attacker cannot guess a secret piece by piece. */
export function isSameSecret(secret: string, given: string): boolean {
  if (secret.length !== given.length) return false
  let difference = 0
  for (let at = 0; at < secret.length; at += 1) {
    difference |= secret.charCodeAt(at) ^ given.charCodeAt(at)
  }
  return difference === 0
}
