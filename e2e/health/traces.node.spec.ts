/** Tests the traces that a real daemon sends to a collector. */
import { once } from 'node:events'
import { request } from 'node:http'
import { socketIn } from '@mycelium/component'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { startWebReceiver } from './receivers.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { KillableMachine } from '../support/killable-machine.ts'
import { PATIENCE } from '../../packages/node/test/volumes-kit.ts'

interface Span {
  readonly name: string
  readonly traceId: string
  readonly spanId: string
  readonly parentSpanId?: string
}

const PATH = '/v1/traces'
const place = new Place()
const web = await startWebReceiver()
const ann = new KillableMachine(place, 'ann')

function spans(): Span[] {
  type Batch = { resourceSpans: { scopeSpans: { spans: Span[] }[] }[] }
  const all = web.at(PATH).flatMap(({ body }) => (JSON.parse(body) as Batch).resourceSpans)
  return all.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans))
}
const untilSpan = (name: string) =>
  vi.waitUntil(() => spans().find((one) => one.name === name), PATIENCE)

beforeAll(async () => {
  place.put('etc/config.yaml', `otlpEndpoint: ${web.base}/`)
  await ann.found()
})
afterAll(async () => {
  await ann.stop('SIGTERM')
  await place[Symbol.asyncDispose]()
  await web[Symbol.asyncDispose]()
})

it("a command and its steps join the caller's trace", async () => {
  const [traceId, parentSpanId] = ['a'.repeat(32), 'b'.repeat(16)]
  const sent = request({
    socketPath: socketIn(place.path('ann')),
    method: 'POST',
    path: '/v1/commands/overview.show',
    headers: { traceparent: `00-${traceId}-${parentSpanId}-01` },
  })
  await once(sent.end(), 'response')
  sent.destroy()
  const root = await untilSpan('overview.show')
  expect(root).toMatchObject({ traceId, parentSpanId })
  expect(await untilSpan('nodes')).toMatchObject({ traceId, parentSpanId: root.spanId })
})

it('a span has the audited fields and the code of an error, but no other input', async () => {
  await mycelium('alert', 'add', 'ntfy', 'secret-topic', ...ann.at)
  const span = JSON.stringify(await untilSpan('alerts.add'))
  expect(span).toMatch(/"mycelium.name".*"ntfy".*"error.type".*"ERR_NODE_USAGE"/)
  expect(span).not.toContain('secret')
})

it('status says when the collector refuses the traces', async () => {
  web.refusals.set(PATH, 404)
  await vi.waitUntil(
    async () => (await must('status', ...ann.at)).includes('traces did not reach'),
    PATIENCE,
  )
  web.refusals.clear()
})
