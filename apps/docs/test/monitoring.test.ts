// @module-tag slow
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createNode } from '@holdfast/node'
import { SpanStatusCode, trace } from '@opentelemetry/api'
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace-node'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import '../examples/opentelemetry.ts'
import { buildSite } from '../site/build.ts'

const deploy = new URL('../examples/deploy/', import.meta.url)

test('the example turns waits and holds into spans below the span of the caller', async () => {
  const exporter = new InMemorySpanExporter()
  const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] })
  provider.register()
  await using node = await createNode({ name: 'n1', listen: { port: 0 } })
  await using cluster = await node.connect({ name: 'billing' })
  const orders = cluster.lockspace('orders')
  const token = await trace.getTracer('shop').startActiveSpan('checkout', async (span) => {
    const granted = await orders.request('order/42', async (lock) => {
      await expect(orders.acquire('order/42', { mode: 'PR', timeoutMs: 10 })).rejects.toThrow()
      return String(lock.token)
    })
    const lock = await orders.acquire('stock')
    await cluster.revoke(`${lock.handle.session}#${lock.handle.number}`)
    await expect.poll(() => lock.held).toBe(false)
    span.end()
    return granted
  })
  await provider.forceFlush()
  const spans = exporter.getFinishedSpans()
  const order = { 'holdfast.lockspace': 'orders', 'holdfast.name': 'order/42' }
  const held = { ...order, 'holdfast.mode': 'EX', 'holdfast.token': token }
  const failed = (words) => ({
    code: SpanStatusCode.ERROR,
    message: expect.stringContaining(words),
  })
  expect(spans).toMatchObject([
    { name: 'holdfast wait', attributes: { ...held, 'holdfast.outcome': 'granted' } },
    {
      name: 'holdfast wait',
      attributes: { ...order, 'holdfast.mode': 'PR', 'holdfast.outcome': 'timed-out' },
      status: failed('not granted'),
    },
    { name: 'holdfast hold', attributes: held, status: { code: SpanStatusCode.UNSET } },
    { name: 'holdfast wait', attributes: { 'holdfast.name': 'stock' } },
    { name: 'holdfast hold', status: failed('lost: revoked') },
    { name: 'checkout' },
  ])
  const parents = spans.slice(0, -1).map((span) => span.parentSpanContext?.spanId)
  expect(new Set(parents)).toEqual(new Set([spans.at(-1)?.spanContext().spanId]))
})

test('the alert rules pass their tests', ({ skip }) => {
  const ran = spawnSync('promtool', ['test', 'rules', 'alerts.test.yaml'], { cwd: deploy })
  skip(ran.error !== undefined, 'promtool is not installed')
  expect(ran.status, `${ran.stdout}${ran.stderr}`).toBe(0)
})

test('each alert links to its own section of the manual', () => {
  const site = buildSite()
  const { groups } = parse(readFileSync(new URL('alerts.yaml', deploy), 'utf8'))
  const rules = groups.flatMap((group) => group.rules)
  expect(rules).not.toEqual([])
  for (const { alert, annotations } of rules) {
    const [page, anchor] = new URL(annotations.runbook_url).hash.slice(2).split('?id=')
    expect(anchor).toBe(alert.toLowerCase())
    expect(site.get(`${page}.md`)).toContain(`\n### ${alert}\n`)
  }
})

test('a node serves each metric and each value of a label that rules and dashboard name', async () => {
  await using node = await createNode({ name: 'n1', listen: { port: 0 }, http: {} })
  const served = await (await fetch(`${node.httpAddress}/metrics`)).text()
  const rules = ['alerts.yaml', 'dashboard.json']
    .map((file) => readFileSync(new URL(file, deploy), 'utf8'))
    .join()
  const series = [...rules.matchAll(/(holdfast_\w+)(?:\{(\w+)=~?"(.*?)"\})?/g)].flatMap(
    ([, name, label, values]) =>
      values?.split('|').map((one) => `${name}{${label}="${one}"`) ?? name,
  )
  expect(series.length).toBeGreaterThan(8)
  const isServed = (one) => served.includes(`\n${one}`) || served.includes(`# TYPE ${one} `)
  expect(series.filter((one) => !isServed(one))).toEqual([])
})
