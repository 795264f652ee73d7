/** A program that loads a counter. Each client has one connection and one request in flight. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import { median, quantile } from '@mycelium/test-support/statistics'

/** The timeout for one response. */
const RESPONSE_MS_MAX = 60_000

export interface Address {
  readonly host: string
  readonly port: number
}

export interface Sample {
  readonly perSecond: number
  readonly medianMs: number
  readonly p99Ms: number
}

/** Returns a function that makes one request, and resolves with the count. */
function requesterOf(socket: Socket): () => Promise<number> {
  socket.setTimeout(RESPONSE_MS_MAX, () => socket.destroy(new Error('the counter is silent')))
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]()
  return async () => {
    socket.write('\n')
    const { value, done } = await lines.next()
    if (done) throw new Error('the counter has closed a connection')
    return Number(value.slice('count '.length))
  }
}

async function load(
  address: Address,
  init: { readonly clients: number; readonly ms: number },
): Promise<Sample> {
  const sockets = Array.from({ length: init.clients }, () => connect({ ...address, noDelay: true }))
  const requesters = sockets.map(requesterOf)
  // The first requests wait for their connections, so they are not measured.
  const before = Math.max(...(await Promise.all(requesters.map((request) => request()))))
  const waits: number[] = []
  const startedAt = performance.now()
  let highest = before
  const work = async (request: () => Promise<number>): Promise<void> => {
    while (performance.now() < startedAt + init.ms) {
      const sentAt = performance.now()
      highest = Math.max(await request(), highest)
      waits.push(performance.now() - sentAt)
    }
  }
  await Promise.all(requesters.map(work))
  const perSecond = (waits.length * 1_000) / (performance.now() - startedAt)
  await Promise.all(sockets.map((socket) => once(socket.end(), 'close')))
  if (highest - before !== waits.length)
    throw new Error(`${waits.length} requests have raised the count by ${highest - before}`)
  return { perSecond, medianMs: median(waits), p99Ms: quantile(waits, 0.99) }
}

const procedures = { load }
export type LoadProcedures = typeof procedures
serveProcedures(procedures)
