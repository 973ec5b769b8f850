// A small client of the agent, and its puppet. The argument names one rule that it breaks.
import { spawn } from 'node:child_process'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'

const [flaw] = process.argv.slice(2)
const now = () => Math.floor(performance.now())
const say = (line) => process.stdout.write(`${line}\n`)

class Client {
  deadline = Number.NEGATIVE_INFINITY
  isClosed = false
  held = new Set()
  calls = new Map()
  numbers = 0

  constructor() {
    const path = process.env.HOLDFAST_AGENT
    const stdio = ['pipe', 'pipe', 'inherit']
    const child = path ? undefined : spawn('holdfast', ['agent'], { stdio, detached: true })
    this.output = child?.stdin ?? connect(path)
    this.output.on('error', () => this.close())
    createInterface({ input: child?.stdout ?? this.output })
      .on('line', (text) => this.take(JSON.parse(text)))
      .on('error', () => this.close())
      .on('close', () => this.close())
    this.ready = new Promise((resolve) => this.calls.set('hello', resolve))
    this.send({ kind: 'hello', version: 1, name: 'puppet', pid: process.pid, mayBlockMs: 60_000 })
  }

  send(line) {
    if (!this.isClosed) this.output.write(`${JSON.stringify(line)}\n`)
  }

  call(line) {
    this.numbers += 1
    if (this.isClosed) return { outcome: 'closed' }
    this.send({ ...line, call: this.numbers })
    return new Promise((resolve) => this.calls.set(this.numbers, resolve))
  }

  take(line) {
    this.check()
    if (this.isClosed) return
    if (line.kind === 'hello') this.onHello()
    else if (line.kind === 'pong') this.onPong(line)
    else if (line.kind === 'completion') this.onCompletion(line)
    else if (line.kind === 'lost') this.onLost(line)
    else if (line.kind === 'recall') this.send({ kind: 'heard', recall: line.recall })
    else if (line.kind === 'closed' || flaw === 'strict') this.close()
  }

  onHello() {
    const ping = () => this.send({ kind: 'ping', sent: now() })
    ping()
    this.timer = setInterval(ping, 250)
    this.calls.get('hello')()
  }

  onPong({ sent, trustMs }) {
    const deadline = (flaw === 'from-arrival' ? now() : sent) + trustMs
    this.deadline = flaw === 'max' ? Math.max(this.deadline, deadline) : deadline
    if (flaw !== 'only-timer') return
    clearTimeout(this.alarm)
    this.alarm = setTimeout(() => this.held.size > 0 && this.close(), deadline - now())
  }

  onCompletion(line) {
    if (line.outcome === 'granted') this.held.add(line.lock)
    this.calls.get(line.call)?.(line)
    this.calls.delete(line.call)
  }

  onLost({ lock }) {
    if (flaw === 'early-heard') setTimeout(() => this.held.delete(lock), 300)
    else this.held.delete(lock)
  }

  check() {
    if (flaw === 'no-deadline' || flaw === 'only-timer') return
    if (this.held.size > 0 && now() >= this.deadline) this.close()
  }

  trusts(lock) {
    this.check()
    return this.held.has(lock)
  }

  close() {
    this.isClosed = true
    this.held.clear()
    clearInterval(this.timer)
    for (const resolve of this.calls.values()) resolve({ outcome: 'closed' })
    this.output.destroy()
  }
}

let client
let locks = 0
const holdings = new Map()

async function lock(name) {
  if (client === undefined || client.isClosed) client = new Client()
  locks += 1
  const [own, number] = [client, locks]
  await own.ready
  const { outcome, token } = await own.call({ kind: 'request', lock: number, name })
  if (outcome !== 'granted') return say(`failed ${name} ${outcome}`)
  say(
    `granted ${name} ${{ 'no-token': '-', 'double-token': BigInt(Number(token)) }[flaw] ?? token}`,
  )
  const timer = setInterval(() => {
    const time = flaw === 'seconds' ? Date.now() / 1_000 : Date.now()
    if (own.trusts(number)) return say(`trusted ${name} ${time}`)
    if (flaw === 'dies') process.kill(process.pid, 'SIGKILL')
    clearInterval(timer)
    own.close()
    say(`lost ${name}`)
  }, 10)
  holdings.set(name, { own, number, timer })
}

async function unlock(name) {
  const { own, number, timer } = holdings.get(name)
  clearInterval(timer)
  own.held.delete(number)
  await own.call({ kind: 'unlock', lock: number })
  say(`unlocked ${name}`)
}

function fork() {
  const stdio = ['ignore', 'ignore', 'ignore', flaw === 'inherits' ? client.output : 'ignore']
  say(`forked ${spawn('sleep', ['60'], { stdio }).pid}`)
  // Node.js pauses a socket that it has given to a child.
  client.output.resume?.()
}

if (flaw !== 'no-burst') say('can burst')
createInterface({ input: process.stdin })
  .on('line', (line) => {
    const [order, name] = line.split(' ')
    void { lock, unlock, fork }[order](name)
  })
  .on('close', () => process.exit(0))
