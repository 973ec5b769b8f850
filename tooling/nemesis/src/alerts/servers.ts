/** The trial's Prometheus and etcd. Both run in the run's own namespaces, and end with them. */
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ServerProcess, startEtcd } from '@holdfast/servers'
import { prove } from '../faults/testbed.ts'
import { addressOf, LOOPBACK } from '../network/hosts.ts'
import { OWN_PORT } from './bridges.ts'

export const DEPLOY: string = join(import.meta.dirname, '../../../../apps/docs/examples/deploy')
/** For scrapes and rules, as the Prometheus Operator has it by default. */
export const INTERVAL_MS = 30_000
const PROMETHEUS = `${LOOPBACK}:9090`

export interface Series {
  readonly metric: Readonly<Record<string, string>>
  readonly values?: readonly (readonly [seconds: number, value: string])[]
}

export async function startPrometheus(root: string): Promise<void> {
  const config = `global: { scrape_interval: ${INTERVAL_MS}ms, evaluation_interval: ${INTERVAL_MS}ms }
rule_files: [${JSON.stringify(join(DEPLOY, 'alerts.yaml'))}]
scrape_configs: [{ job_name: holdfast, file_sd_configs: [{ files: [targets/*.json] }] }]`
  mkdirSync(join(root, 'targets'))
  writeFileSync(join(root, 'prometheus.yml'), config)
  const flags = [
    '--config.file=prometheus.yml',
    '--storage.tsdb.path=tsdb',
    `--web.listen-address=${PROMETHEUS}`,
  ]
  const server = new ServerProcess(['prometheus', ...flags], placeOf(root, 'prometheus'))
  await server.until(() => isOk(`http://${PROMETHEUS}/-/ready`))
}

export function setTargets(root: string, namespace: string, targets: readonly string[]): void {
  const file = join(root, 'targets', namespace)
  writeFileSync(file, JSON.stringify([{ targets, labels: { namespace } }]))
  renameSync(file, `${file}.json`)
}

export async function query(expression: string): Promise<readonly Series[]> {
  const body = new URLSearchParams({ query: expression })
  const response = await fetch(`http://${PROMETHEUS}/api/v1/query`, { method: 'POST', body })
  const { data, error } = (await response.json()) as { data: { result: Series[] }; error?: string }
  prove(response.ok, `Prometheus refuses ${expression}: ${error}`)
  return data.result
}

export class Etcd {
  readonly address: string
  readonly #folder: string
  #process: ServerProcess | undefined

  constructor(folder: string, port: number) {
    this.address = `${addressOf(OWN_PORT, 'peers')}:${port}`
    this.#folder = folder
  }

  async start(): Promise<void> {
    const url = `http://${this.address}`
    this.#process = startEtcd({ ...placeOf(this.#folder, 'etcd'), url })
    await this.#process.until(() => isOk(`${url}/health`))
  }

  kill(): void {
    this.#process?.signal('SIGKILL')
  }
}

const placeOf = (cwd: string, program: string) => ({
  cwd,
  env: { PATH: process.env['PATH'] },
  log: join(cwd, `${program}.log`),
})

const isOk = async (url: string): Promise<boolean> => (await get(url)).startsWith('200')

/** The status and then the text of a response; empty without one. */
export function get(url: string): Promise<string> {
  return fetch(url, { signal: AbortSignal.timeout(5_000) })
    .then(async (response) => `${response.status} ${await response.text()}`)
    .catch(() => '')
}
