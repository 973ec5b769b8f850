import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { stripVTControlCharacters } from 'node:util'

const PROMPT = '<prompt>'
/** What the shell says of a job in the background. The moment of that is a matter of chance. */
const JOB_NOTICE = /\[\d+\](?: \d+|[+\- ] +(?:Done|Terminated).*)\n/g

/** An interactive bash on a real terminal, so that Ctrl-Z, Ctrl-C and `fg` do what they do for a reader. */
export class Terminal {
  readonly #script
  readonly #ended: Promise<unknown>
  #output = ''
  #commands = 0

  constructor(cwd: string, environment: NodeJS.ProcessEnv) {
    const shell = `stty cols 80 rows 24 -echo; PS1='${PROMPT}' exec bash --norc --noediting -i`
    const env = { ...environment, SHELL: '/bin/sh', HISTFILE: '/dev/null', LC_ALL: 'C' }
    this.#script = spawn('script', ['-qc', shell, '/dev/null'], { cwd, env })
    this.#ended = once(this.#script, 'close')
    this.#script.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.#output += text
    })
  }

  /** The whole lines that commands have printed so far. */
  get screen(): string {
    const text = stripVTControlCharacters(this.#output).replaceAll('\r', '')
    return text
      .slice(0, text.lastIndexOf('\n') + 1)
      .replaceAll(PROMPT, '')
      .replace(JOB_NOTICE, '')
  }

  /** True when the shell has shown its prompt after the last command. */
  get isIdle(): boolean {
    return this.#output.split(PROMPT).length - 1 > this.#commands
  }

  run(command: string): void {
    this.#commands += 1
    this.press(`${command}\n`)
  }

  press(keys: string): void {
    this.#script.stdin.write(keys)
  }

  /** Hangs up, as closing the window does. The shell passes that on to its jobs. */
  async close(): Promise<void> {
    this.#script.kill('SIGKILL')
    await this.#ended
  }
}
