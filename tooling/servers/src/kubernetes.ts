/** A real kube-apiserver with RBAC and its own etcd. */
import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { request } from 'node:https'
import { isIPv6 } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import getPort from 'get-port'
import { startEtcd } from './etcd.ts'
import { ServerProcess } from './server-process.ts'

/** These must be on the PATH. */
export const KUBERNETES_PROGRAMS: readonly string[] = [
  'etcd',
  'kube-apiserver',
  'kubectl',
  'openssl',
]

const words = (line: string): string[] => line.trim().split(/\s+/)

export class KubernetesServer {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'holdfast-kubernetes-'))
  /** The path of an administrator's kubeconfig. */
  readonly kubeconfig: string = join(this.folder, 'kubeconfig')
  readonly url: string
  readonly etcdPort: number
  /** The variables that a pod gets. */
  readonly env: { KUBERNETES_SERVICE_HOST: string; KUBERNETES_SERVICE_PORT: string }
  readonly #token = randomUUID()
  /** No program may see the variables or the kubeconfig of this machine. */
  readonly #isolated = { cwd: this.folder, env: { PATH: process.env['PATH'], HOME: this.folder } }
  readonly #processes: Record<'etcd' | 'kube-apiserver', ServerProcess>

  /** `host` is a loopback address, or one in a network namespace of the test. */
  static async start(host = '127.0.0.1'): Promise<KubernetesServer> {
    const server = new KubernetesServer(host, await getPort(), await getPort())
    try {
      await server.resume()
      return server
    } catch (error) {
      await server.stop()
      throw error
    }
  }

  private constructor(host: string, port: number, etcdPort: number) {
    this.url = `https://${isIPv6(host) ? `[${host}]` : host}:${port}`
    this.etcdPort = etcdPort
    this.env = { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: String(port) }
    const etcd = `http://127.0.0.1:${etcdPort}`
    const flags = `--etcd-servers ${etcd} --bind-address ${host} --advertise-address ${host}
        --secure-port ${port} --endpoint-reconciler-type none --authorization-mode RBAC
        --tls-cert-file ca.crt --tls-private-key-file tls.key --token-auth-file users.csv
        --service-account-key-file ca.crt --service-account-signing-key-file tls.key
        --service-account-issuer ${this.url}
        --service-cluster-ip-range ${isIPv6(host) ? 'fd00:96::/112' : '10.96.0.0/16'}`
    const certify = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=kubernetes
      -keyout tls.key -out ca.crt -addext subjectAltName=IP:${host}`
    execFileSync('openssl', words(certify), { ...this.#isolated, stdio: 'ignore' })
    writeFileSync(join(this.folder, 'users.csv'), `${this.#token},admin,admin,system:masters\n`)
    const cluster = { server: this.url, 'certificate-authority': join(this.folder, 'ca.crt') }
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'admin', user: { token: this.#token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      'current-context': 'test',
    }
    writeFileSync(this.kubeconfig, JSON.stringify(config), { mode: 0o600 })
    this.#processes = {
      etcd: startEtcd({ ...this.#isolated, url: etcd }),
      'kube-apiserver': new ServerProcess(['kube-apiserver', ...words(flags)], this.#isolated),
    }
  }

  /** Runs kubectl as the administrator. A line is split at its spaces. */
  kubectl(line: string | readonly string[], input = ''): string {
    const args = [
      '--kubeconfig',
      this.kubeconfig,
      ...(typeof line === 'string' ? words(line) : line),
    ]
    return String(execFileSync('kubectl', args, { ...this.#isolated, input, stdio: 'pipe' })).trim()
  }

  /** A GET by the administrator. */
  get(path: string): Promise<string> {
    return this.#send('GET', path)
  }

  /** Unlike `kubectl`, it does not block the event loop. */
  async delete(path: string): Promise<void> {
    const { status, message } = JSON.parse(await this.#send('DELETE', path))
    if (status === 'Failure') throw new Error(message)
  }

  async #send(method: string, path: string): Promise<string> {
    const ca = readFileSync(join(this.folder, 'ca.crt'))
    const headers = { authorization: `Bearer ${this.#token}` }
    const options = { method, ca, headers, agent: false, signal: AbortSignal.timeout(30_000) }
    const [response] = await once(request(this.url + path, options).end(), 'response')
    return await text(response)
  }

  /** Writes what the kubelet mounts for an existing service account, with a new token. Resolves with the folder. */
  async writeServiceAccount(
    namespace: string,
    account: string,
    folder: string = join(this.folder, 'accounts', namespace, account),
  ): Promise<string> {
    await mkdir(folder, { recursive: true })
    writeFileSync(join(folder, 'token'), this.kubectl(`-n ${namespace} create token ${account}`))
    writeFileSync(join(folder, 'ca.crt'), readFileSync(join(this.folder, 'ca.crt')))
    writeFileSync(join(folder, 'namespace'), namespace)
    return folder
  }

  /** Signals the API server. */
  signal(signal: NodeJS.Signals): void {
    this.#processes['kube-apiserver'].signal(signal)
  }

  async kill(program: 'etcd' | 'kube-apiserver' = 'kube-apiserver'): Promise<void> {
    await this.#processes[program].kill()
  }

  /** Starts what does not run, and resolves when the API server is ready. */
  async resume(): Promise<void> {
    for (const server of Object.values(this.#processes)) server.start()
    await this.#processes['kube-apiserver'].until(async () => (await this.get('/readyz')) === 'ok')
  }

  /** Kills the API server, and starts it again at the same address. */
  async restart(): Promise<void> {
    await this.kill()
    await this.resume()
  }

  async stop(): Promise<void> {
    await this.kill()
    await this.kill('etcd')
    rmSync(this.folder, { recursive: true, force: true })
  }
}
