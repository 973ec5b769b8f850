/** Tells a wrong set-up from an outage, and gives the remedy. */
import { StoreSetupError } from '@holdfast/store'
import { lacksPermission, type Reply } from './reply.ts'
import { type Settings, ticketSecretOf } from './settings.ts'

const NO_API_SERVER = 'check the address of the API server'

/** Each conflict means that another write has succeeded, so this many can write at once. */
export const ATTEMPTS_MAX = 32

export function contentionError(): Error {
  return new Error('others keep changing the Secret: give this cluster its own')
}

export function unreadableTable(name: string, settings: Settings): string {
  return `the tickets and runOnce markers are in the Secret ${ticketSecretOf(settings)}, which this node may not read: add that name to its Role, or give them up by deleting the key record.${name} of the Secret ${settings.secret}`
}

export function connectionError(cause: Error): Error {
  if (/wrong version number|packet length too long/.test(cause.message))
    return new StoreSetupError(`the server has no TLS: ${NO_API_SERVER}`, { cause })
  if (!cause.message.includes('certificate')) return cause
  const advice = "check that ca.crt is the API server's authority"
  return new StoreSetupError(`${cause.message.split(';')[0]}: ${advice}`, { cause })
}

export function replyError(reply: Reply, settings: Settings): Error {
  const { status, body } = reply
  const message = String(body.message ?? 'no reason given')
  if (lacksPermission(reply)) return new StoreSetupError(missingRole(message, settings))
  // The kubelet renews an expired token, and a server that cannot verify one gives this status, too.
  if (status === 401)
    return new Error(
      'the API server rejects the token (401): if that lasts, check that the service account exists, and recreate the pod',
    )
  const problem = `the API server answers ${status}: ${message.slice(0, 250)}`
  if (status === 408 || status === 409 || status >= 500) return new Error(problem)
  if (status === 413 || message.includes('Too long'))
    return new StoreSetupError('the Secret would exceed 1 MiB: give each cluster its own Secret')
  if (body.kind === 'Status') return new StoreSetupError(problem)
  return new StoreSetupError(
    `${settings.server} answers ${status}, and not as Kubernetes does: ${NO_API_SERVER}`,
  )
}

function missingRole(message: string, settings: Settings): string {
  const { namespace, secret } = settings
  const verb = /cannot (\w+)/.exec(message)?.[1]
  const account = /"system:serviceaccount:([\w.:-]+)"/.exec(message)?.[1] ?? 'NAMESPACE:ACCOUNT'
  const create = `kubectl -n ${namespace} create`
  // A Role with the name of the Secret may exist already.
  const role = `${secret}-secret`
  // One line, which can be pasted from a log.
  return [
    `the service account may not ${verb} the Secret, and needs this Role:`,
    `${create} role ${role} --verb=get,patch,create --resource=secrets --resource-name=${secret}`,
    `--resource-name=${ticketSecretOf(settings)}`,
    `&& ${create} rolebinding ${role} --role=${role} --serviceaccount=${account}`,
  ].join(' ')
}
