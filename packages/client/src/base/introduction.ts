import { hostname } from 'node:os'
import { basename, dirname } from 'node:path'
import type { SessionCall } from '@holdfast/session'

/** The longest name of a program or host that a node accepts, in characters. */
const LENGTH_MAX = 64

/** The first call of a session, which identifies its program. */
export function introductionOf(
  name: string = programName(),
): Extract<SessionCall, { readonly kind: 'introduce' }> {
  const host = fitForNode(hostname())
  const { pid } = process
  return { kind: 'introduce', call: 0, name: fitForNode(name), ...(host && { host }), pid }
}

/** `billing` for `billing.js`, and for `billing/index.js` too. */
function programName(): string {
  const [, script = ''] = process.argv
  const file = basename(script).replace(/\.[cm]?[jt]s$/, '')
  return (file === 'index' ? basename(dirname(script)) : file) || 'node'
}

function fitForNode(text: string): string {
  return text
    .replace(/^\ufeff+/, '')
    .slice(0, LENGTH_MAX)
    .toWellFormed()
}
