/** The flags of `node` for the thread of the connections. A thread inherits them, unless it gets its own. */
import type { WorkerOptions } from 'node:worker_threads'

/** These would run code of the program once more, or wait for a debugger of the thread's own. */
const UNWANTED =
  /^(-r|--require|--import|--(experimental-)?loader|--inspect-(brk|wait)|--(experimental-(default-)?)?config-file)(=|$)/
/** What the thread needs to find its modules and the nodes. Node.js refuses many other flags for a thread. */
const NEEDED =
  /^(-C|--conditions|--preserve-symlinks|--(experimental-)?strip-types|--dns-result-order|--(no-)?network-family-autoselection|--tls-m(in|ax)-v[\d.]+|--no-warnings)(=|$)/
/** With Yarn's Plug'n'Play, these files find all modules. */
const YARN = /^--(require|experimental-loader)=.*\.pnp\.(cjs|loader\.mjs)$/
/** The flags above whose value may be the next argument. */
const HAS_VALUE = /^(-C|--conditions|--dns-result-order|--require|--experimental-loader)$/

/** The flags and the environment for one of Holdfast's own worker threads. */
export function threadFlags({
  execArgv,
  env,
}: Pick<NodeJS.Process, 'execArgv' | 'env'>): Pick<WorkerOptions, 'execArgv' | 'env'> {
  const { NODE_OPTIONS = '', ...others } = env
  const args = [...splitArgs(NODE_OPTIONS), ...execArgv]
  const flags = args.map((arg, at) =>
    HAS_VALUE.test(arg) ? `${arg === '-C' ? '--conditions' : arg}=${args[at + 1]}` : arg,
  )
  if (flags.every((flag) => YARN.test(flag) || !UNWANTED.test(flag))) return {}
  return { execArgv: flags.filter((flag) => NEEDED.test(flag) || YARN.test(flag)), env: others }
}

/** Splits as Node.js does: at blanks outside of double quotes. Inside of them a backslash escapes. */
function splitArgs(options: string): readonly string[] {
  const args = options.match(/(?:"(?:\\.|[^"\\])*"|[^ "])+/g) ?? []
  return args.map((arg) =>
    arg.replace(/"((?:\\.|[^"\\])*)"/g, (_, quoted: string) => quoted.replace(/\\(.)/g, '$1')),
  )
}
