// Several processes, of which one plans the work. All know which one it is.
//
//     node leader.ts shop.db
import { setTimeout as delay } from 'node:timers/promises'
import { connect, LockLostError, onStopSignal, SessionClosedError } from 'holdfast'
import { leaderElection, type Term } from 'holdfast/recipes'
import { Database } from './database.ts'

const { HOLDFAST_ADDRESS = 'localhost', WORK_MS = '1000' } = process.env
const [file = 'shop.db'] = process.argv.slice(2)
const database = new Database(file)
const cluster = await connect(HOLDFAST_ADDRESS)
const election = leaderElection(cluster.lockspace('jobs'), 'planner')
onStopSignal(() => cluster.close())

// An error that no line below handles ends the process. Whatever started it starts it again.
await Promise.all([follow(), lead()]).catch((error) => {
  if (!SessionClosedError.is(error) || error.reason !== 'asked') throw error
})

/** A follower takes no order of a leader with a lower token than it has seen. */
async function follow(): Promise<void> {
  for await (const { about, token } of election.follow())
    console.log(`${about} leads, term ${token}`)
}

async function lead(): Promise<never> {
  for (;;) {
    try {
      await election.lead(`process ${process.pid}`, plan)
    } catch (error) {
      if (!LockLostError.is(error)) throw error
      console.log('the term of this process has ended')
    }
  }
}

async function plan(term: Term): Promise<never> {
  for (;;) {
    const next = Number(database.read('plan', term.token)) + 1
    console.log(`plans ${next}`)
    // Stands for the planning, which ends early when the term does.
    await delay(Number(WORK_MS), undefined, { signal: term.signal }).catch(() => undefined)
    term.assertLeading()
    term.signal.throwIfAborted()
    database.write('plan', String(next), term.token)
  }
}
