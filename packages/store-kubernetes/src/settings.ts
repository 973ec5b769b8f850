/** Finds the API server and the Secret, from the options and from what Kubernetes gives each pod. */
import { isIPv6 } from 'node:net'
import { resolve } from 'node:path'
import { StoreSetupError } from '@holdfast/store'
import { readNamespace } from './service-account.ts'

/** Where the record is. A pod needs none of these. */
export interface KubernetesOptions {
  /** The name of the Secret. Default `holdfast`. */
  readonly secret?: string | undefined
  /** The namespace of the Secret. Default: that of the pod. */
  readonly namespace?: string | undefined
  /** The API server, as `https://host:port`. Default: from `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`. */
  readonly server?: string | undefined
  /** The folder with `token`, `ca.crt` and `namespace`. Default `/var/run/secrets/kubernetes.io/serviceaccount`. */
  readonly serviceAccountDir?: string | undefined
}

export type Settings = Readonly<Record<keyof KubernetesOptions, string>>

const POD_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount'
const PARAMETERS = ['server', 'serviceAccountDir']
const OPTIONS = ['secret', 'namespace', ...PARAMETERS]
/** RFC 1123, as Kubernetes applies it to names. */
const LABEL = /^[a-z\d]([a-z\d-]*[a-z\d])?$/
const NAME_RULE = 'use lowercase letters, digits and inner hyphens'

/** Throws `StoreSetupError`. */
export function settingsOf(given: KubernetesOptions | string): Settings {
  const options = typeof given === 'string' ? readUrl(given) : checkOptions(given)
  const { secret = 'holdfast' } = options
  if (secret.length > 253 || !secret.split('.').every((part) => LABEL.test(part)))
    throw new StoreSetupError(`the name of the Secret is invalid: ${NAME_RULE}`)
  const server = originOf(options.server ?? serverOfPod())
  const serviceAccountDir = resolve(options.serviceAccountDir ?? POD_FOLDER)
  const namespace = options.namespace ?? readNamespace(serviceAccountDir)
  if (namespace.length > 63 || !LABEL.test(namespace))
    throw new StoreSetupError(`the namespace is invalid: ${NAME_RULE}`)
  return { secret, namespace, server, serviceAccountDir }
}

export function ticketSecretOf({ secret }: Settings): string {
  return `${secret}.tickets`
}

/** A misspelt option would silently lead to another Secret, and so to another cluster. */
function checkOptions(options: KubernetesOptions): KubernetesOptions {
  if (Object.prototype.toString.call(options) !== '[object Object]')
    throw new StoreSetupError('kubernetes() takes options, a URL as a string, or nothing')
  for (const [key, value] of Object.entries(options)) {
    if (!OPTIONS.includes(key))
      throw new StoreSetupError(`${key} is no option of kubernetes(): use ${OPTIONS.join(', ')}`)
    if (value !== undefined && (typeof value !== 'string' || value === ''))
      throw new StoreSetupError(`${key} must be a string that is not empty`)
  }
  return options
}

function readUrl(url: string): KubernetesOptions {
  const parts = /^kubernetes:(?:([^/?]+)\/)?([^/?]+)?(?:\?(.*))?$/.exec(url)
  if (parts === null)
    throw new StoreSetupError(
      'the URL must be kubernetes: or kubernetes:SECRET or kubernetes:NAMESPACE/SECRET',
    )
  const [, namespace, secret, query] = parts
  const parameters = Object.fromEntries(new URLSearchParams(query))
  if (Object.keys(parameters).some((key) => !PARAMETERS.includes(key)))
    throw new StoreSetupError(`the URL has an unknown parameter: use ${PARAMETERS.join(' or ')}`)
  return checkOptions({ ...parameters, namespace, secret })
}

function serverOfPod(): string {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env
  if (!(host && port))
    throw new StoreSetupError(
      'KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set: run this in a pod, or use another store, such as sqlite:FILE',
    )
  return `https://${isIPv6(host) ? `[${host}]` : host}:${port}`
}

function originOf(server: string): string {
  const url = URL.parse(server)
  if (url?.protocol === 'https:' && url.href === `${url.origin}/`) return url.origin
  throw new StoreSetupError('the address of the API server must be https://HOST:PORT')
}
