// Import this file once. Each lock then makes a span for its wait, and one for the time that it is held.
//
//     npm install @opentelemetry/api
import { subscribe, tracingChannel } from 'node:diagnostics_channel'
import { type Attributes, type Span, SpanStatusCode, type Tracer, trace } from '@opentelemetry/api'
import type { AcquireTrace, LockTrace } from 'holdfast'

const tracer = (): Tracer => trace.getTracer('holdfast')
const spans = new WeakMap<object, Span>()

function attributesOf({ lockspace, name, mode, token }: AcquireTrace | LockTrace): Attributes {
  return {
    'holdfast.lockspace': lockspace,
    'holdfast.name': name,
    'holdfast.mode': mode,
    // A token is too large for a number.
    'holdfast.token': token?.toString(),
  }
}

const acquiring = tracingChannel<AcquireTrace>('holdfast:acquire')

acquiring.start.subscribe((message) => {
  spans.set(message as AcquireTrace, tracer().startSpan('holdfast wait'))
})

acquiring.asyncEnd.subscribe((message) => {
  const wait = message as AcquireTrace
  const attributes = attributesOf(wait)
  const span = spans.get(wait)?.setAttributes({ ...attributes, 'holdfast.outcome': wait.outcome })
  // The error of a busy lock names its holder.
  if (wait.error instanceof Error)
    span?.setStatus({ code: SpanStatusCode.ERROR, message: wait.error.message })
  span?.end()
  if (wait.lock?.held) spans.set(wait.lock, tracer().startSpan('holdfast hold', { attributes }))
})

subscribe('holdfast:release', (message) => spans.get((message as LockTrace).lock)?.end())

subscribe('holdfast:lost', (message) => {
  const { lock, reason } = message as LockTrace
  const status = { code: SpanStatusCode.ERROR, message: `lost: ${reason}` }
  spans.get(lock)?.setStatus(status).end()
})
